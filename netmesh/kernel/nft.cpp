#include "netmesh/kernel/nft.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <spdlog/spdlog.h>

#include <nlohmann/json.hpp>

#include "netmesh/kernel/in_namespace.h"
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

Result<Nft> Nft::open(std::string family) {
  Result<NftSession> session = NftSession::open();
  if (!session) return session.refusal();
  return Nft{*std::move(session), std::move(family)};
}

Result<RuleSet> Nft::read() {
  Commands ask{family_};
  ask.table("list");
  const auto has_crashed = [](const Result<std::string>& run) {
    return !run && run.refusal().code == Errc::unavailable;
  };
  auto listed = session_.run(ask.text());
  if (has_crashed(listed)) listed = session_.run(ask.text());
  if (has_crashed(listed) && drop()) {  // as after a newer nft has restored the saved rules of the node
    spdlog::warn("mesh: libnftables cannot read its table, writing it again family={}", family_);
    return RuleSet{};
  }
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
  const auto done = session_.run(commands.text());
  if (!done) return done.refusal();
  return {};
}

// Without the library, which would read the table first.
Result<void> Nft::drop() {
  const nfgenmsg of_batch{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)};
  static const std::map<std::string, std::uint8_t> kNumbers{
      {kIpFamily, NFPROTO_IPV4}, {kIp6Family, NFPROTO_IPV6}, {kBridgeFamily, NFPROTO_BRIDGE}};
  const nfgenmsg of_table{kNumbers.at(family_), NFNETLINK_V0, 0};
  Message begin{NFNL_MSG_BATCH_BEGIN, 0}, end{NFNL_MSG_BATCH_END, 0};
  Message deletion{NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_DELTABLE, NLM_F_ACK};
  begin.header(of_batch);
  deletion.header(of_table).put(NFTA_TABLE_NAME, std::string{kTable});
  end.header(of_batch);
  return in_namespace(session_.netns_path(), [&]() -> Result<void> {
    Result<Netlink> netfilter = Netlink::open(NETLINK_NETFILTER);
    if (!netfilter) return netfilter.refusal();
    return unless(Errc::not_found, netfilter->transact({&begin, &deletion, &end}));
  });
}

}  // namespace skein::mesh
