#include "netmesh/kernel/nft.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <nftables/libnftables.h>

#include <nlohmann/json.hpp>

#include "netmesh/kernel/low_descriptors.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

using nlohmann::json;

// libnftables lists a translation to "address . port" without saying so, but wants to be told: add what it leaves out.
std::string for_input(const std::string& rule) {
  if (rule.find(R"("family")") == std::string::npos) return rule;
  json expression = json::parse(rule);
  for (json& statement : expression) {
    if (!statement.contains("dnat")) continue;
    json& dnat = statement["dnat"];
    if (dnat.contains("family")) dnat["type_flags"] = "concat";
  }
  return expression.dump();
}

// Writes edits as libnftables commands for the table of one family. Their rules and elements are JSON already, and
// are not parsed again.
class Commands {
 public:
  explicit Commands(const std::string& family) : family_{family} {}

  std::string text() const { return fmt::format(R"({{"nftables":[{}]}})", fmt::join(commands_, ",")); }

  void table(const char* verb) { add(verb, "table", fmt::format(R"("name":"{}")", kTable)); }

  void append(const RuleEdit& edit) {
    switch (edit.kind) {
      case RuleEditKind::drop_table:
        return table("delete");
      case RuleEditKind::add_table:
        return table("add");
      case RuleEditKind::add_frame:
        return frame(edit);
      case RuleEditKind::add_chain:
        return object("add", "chain", member("name", edit.name));
      case RuleEditKind::fill_chain:
        return fill(edit);
      case RuleEditKind::add_element:
        return element("add", edit);
      case RuleEditKind::drop_element:
        return element("delete", edit);
      case RuleEditKind::drop_chain:
        return object("delete", "chain", member("name", edit.name));
    }
  }

 private:
  static std::string member(const std::string& key, const json& value) {
    return fmt::format(R"("{}":{})", key, value.dump());
  }

  void add(const char* verb, const std::string& kind, const std::string& members) {
    commands_.push_back(fmt::format(R"({{"{}":{{"{}":{{"family":"{}",{}}}}}}})", verb, kind, family_, members));
  }

  void object(const char* verb, const std::string& kind, const std::string& members) {
    add(verb, kind, fmt::format(R"("table":"{}",{})", kTable, members));
  }

  void element(const char* verb, const RuleEdit& edit) {
    const std::string element = edit.value.empty() ? edit.key : fmt::format("[{},{}]", edit.key, edit.value);
    object(verb, "element", fmt::format(R"({},"elem":[{}])", member("name", edit.name), element));
  }

  void fill(const RuleEdit& edit) {
    object("flush", "chain", member("name", edit.name));
    for (const std::string& rule : edit.rules) {
      object("add", "rule", member("chain", edit.name) + R"(,"expr":)" + for_input(rule));
    }
  }

  void frame(const RuleEdit& edit) {
    const json definition = json::parse(edit.definition);
    for (const auto& [kind, fields] : definition.items()) {
      std::string members = member("name", edit.name);
      for (const auto& [key, value] : fields.items()) members += "," + member(key, value);
      object("add", kind, members);
    }
  }

  const std::string& family_;
  std::vector<std::string> commands_;
};

// What tells one definition from another; handles and names are not part of it.
std::string definition(const std::string& kind, json fields) {
  for (const char* key : {"family", "table", "name", "handle", "elem"}) fields.erase(key);
  return json{{kind, fields}}.dump();
}

// A map's elements are pairs; a set's keys are never arrays.
void read_elements(const json& fields, std::map<std::string, std::string>& elements) {
  for (const json& element : fields.value("elem", json::array())) {
    if (element.is_array()) {
      elements[element.at(0).dump()] = element.at(1).dump();
    } else {
      elements[element.dump()];
    }
  }
}

void read_object(const std::string& kind, const json& fields, RuleSet& rules) {
  if (kind == "metainfo" || kind == "table") return;
  if (kind == "rule") {
    rules.chains[fields.at("chain").get<std::string>()].push_back(fields.at("expr").dump());
    return;
  }
  const std::string name = fields.at("name").get<std::string>();
  if (kind == "chain") rules.chains[name];
  if (kind != "chain" || fields.contains("hook")) rules.frame[name] = definition(kind, fields);
  if (fields.contains("elem")) read_elements(fields, rules.elements[name]);
}

}  // namespace

std::uint32_t nftables_generation(Netlink& netfilter) {
  std::uint32_t generation = 0;
  Message question{NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN, 0};
  question.header(nfgenmsg{});
  const auto asked = netfilter.ask(question, [&generation](nlmsghdr* answer) {
    if (nlattr* id = nlmsg_find_attr(answer, sizeof(nfgenmsg), NFTA_GEN_ID)) generation = ntohl(nla_get_u32(id));
  });
  return asked ? generation : 0;
}

void Nft::Free::operator()(nft_ctx* context) const { free_nft_context(context); }

Result<Nft> Nft::open(std::string family) {
  const Result<nft_ctx*> opened = new_nft_context();
  if (!opened) return opened.refusal();
  nft_ctx* const context = *opened;
  Nft nft{context, std::move(family)};
  nft_ctx_output_set_flags(context, NFT_CTX_OUTPUT_JSON | NFT_CTX_OUTPUT_NUMERIC_PROTO);
  if (nft_ctx_buffer_output(context) != 0 || nft_ctx_buffer_error(context) != 0) {
    return Refusal{Errc::fault, "libnftables: cannot create buffers"};
  }
  return nft;
}

Result<std::string> Nft::run(const std::string& command) {
  const int error = nft_run_cmd_from_buffer(context_.get(), command.c_str());
  std::string output = nft_ctx_get_output_buffer(context_.get());
  const std::string complaint = nft_ctx_get_error_buffer(context_.get());
  if (error == 0) return output;
  const bool absent = complaint.find("No such file or directory") != std::string::npos;
  return Refusal{absent ? Errc::not_found : Errc::fault, "nftables: " + complaint.substr(0, complaint.find('\n'))};
}

Result<RuleSet> Nft::read() {
  Commands ask{family_};
  ask.table("list");
  const auto listed = run(ask.text());
  if (!listed && listed.refusal().code == Errc::not_found) return RuleSet{};
  if (!listed) return listed.refusal();
  RuleSet rules;
  try {
    const json answer = json::parse(*listed);
    for (const json& object : answer.at("nftables")) {
      for (const auto& [kind, fields] : object.items()) read_object(kind, fields, rules);
    }
  } catch (const json::exception& e) {
    return Refusal{Errc::fault, fmt::format("nftables: unexpected listing: {}", e.what())};
  }
  return rules;
}

Result<void> Nft::write(const std::vector<RuleEdit>& edits) {
  Commands commands{family_};
  for (const RuleEdit& edit : edits) commands.append(edit);
  const auto done = run(commands.text());
  if (!done) return done.refusal();
  return {};
}

Result<void> Nft::drop() {
  Commands commands{family_};
  commands.table("delete");
  const auto done = run(commands.text());
  if (!done && done.refusal().code != Errc::not_found) return done.refusal();
  return {};
}

}  // namespace skein::mesh
