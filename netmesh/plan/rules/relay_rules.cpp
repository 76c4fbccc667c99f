#include "netmesh/plan/rules/relay_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <iomanip>
#include <sstream>
#include <string_view>

#include "netmesh/plan/rules/iptables_edits.h"

namespace skein::mesh {
namespace {

constexpr const char* kRelayChain = "SKEIN-RELAY";
constexpr const char* kRelayPortsChain = "SKEIN-RELAY-PORTS";
constexpr const char* kRelayJump = "-m conntrack --ctstate NEW -j SKEIN-RELAY-PORTS";
constexpr int kUserChainDepthMax = 8;

struct RuleOption {
  bool is_negated = false;
  std::string name;
  std::vector<std::string> values;
  std::string value() const { return values.empty() ? "" : values.back(); }
};

std::vector<RuleOption> options_of_rule(const std::string& rule) {
  std::vector<RuleOption> options;
  std::istringstream words{rule};
  bool is_negated = false;
  for (std::string word; words >> std::quoted(word);) {
    const bool is_comment = !options.empty() && options.back().name == "--comment" && options.back().values.empty();
    if (!is_comment && word == "!")
      is_negated = true;
    else if (!is_comment && word.starts_with('-'))
      options.push_back({std::exchange(is_negated, false), word, {}});
    else if (!options.empty())
      options.back().values.push_back(word);
  }
  return options;
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

// What a rule says about the first packet of an IPv6 client.
struct RelayRule {
  std::string matches;      // those that ip6tables can judge
  bool may_match = true;    // false: it is about other packets
  bool has_doubts = false;  // it has further matches, such as the container's port
  std::string target;
};

void add_match(RelayRule& rule, const RuleOption& option, const std::vector<std::string>& bridges) {
  const std::string &name = option.name, value = option.value();
  const std::string text = fmt::format("{}{} {} ", option.is_negated ? "! " : "", name, value);
  const auto holds = [&](bool for_the_client) { rule.may_match &= for_the_client != option.is_negated; };
  const bool names_client =
      is_one_of(name, {"-s", "--src-range", "--ctorigsrc"}) || (name == "--match-set" && value == "src");
  const bool is_limit = is_one_of(name, {"--connlimit-above", "--hashlimit-above", "--hitcount"});  // closes no port
  if (names_client || is_limit || (name == "-p" && value == "icmp")) {
    holds(false);
  } else if (is_one_of(name, {"-i", "-p"})) {
    rule.matches += text;
  } else if (is_one_of(name, {"--ctorigdstport", "--ctdir"}) || (name == "--ctstate" && !value.contains("NAT"))) {
    if (name == "--ctdir") return holds(value == "ORIGINAL");
    rule.matches += "-m conntrack " + text;
  } else if (name == "-o" && !option.is_negated) {
    holds(value.ends_with('+') || std::ranges::contains(bridges, value));
    rule.has_doubts = true;
  } else if (name == "-d" && !option.is_negated) {
    holds(value.starts_with("10.") || value.starts_with("172.") || value.starts_with("192.168."));
    rule.has_doubts = true;
  } else if (!is_one_of(name, {"-m", "--comment"})) {
    rule.has_doubts = true;
  }
}

RelayRule for_ipv6_client(const std::string& text, const std::vector<std::string>& bridges) {
  RelayRule rule;
  for (const RuleOption& option : options_of_rule(text)) {
    if (is_one_of(option.name, {"-j", "-g"})) {
      rule.target = option.value();
      break;
    }
    add_match(rule, option, bridges);
  }
  return rule;
}

// A chain counts as dropping if any of its rules may.
bool may_drop(const std::string& listing, const std::string& target, const std::vector<std::string>& bridges,
              int depth) {
  if (is_one_of(target, {"DROP", "REJECT"}) || depth > kUserChainDepthMax) return true;
  return std::ranges::any_of(rules_in(listing, target.c_str()), [&](const std::string& text) {
    const RelayRule rule = for_ipv6_client(text, bridges);
    return rule.may_match && may_drop(listing, rule.target, bridges, depth + 1);
  });
}

}  // namespace

std::vector<std::string> rules_for_ipv6_clients(const std::string& listing, const std::vector<std::string>& bridges) {
  std::vector<std::string> rules;
  for (const std::string& text : rules_in(listing, kUserChain)) {
    const RelayRule rule = for_ipv6_client(text, bridges);
    if (!rule.may_match) continue;
    if (may_drop(listing, rule.target, bridges, 0))
      rules.push_back(rule.matches + "-j DROP");
    else if (!rule.has_doubts && is_one_of(rule.target, {"ACCEPT", "RETURN", kOwnChain}))
      rules.push_back(rule.matches + "-j RETURN");
  }
  while (!rules.empty() && rules.back().ends_with("-j RETURN")) rules.pop_back();
  return rules;
}

bool has_relay_rules(const std::string& listing) { return has_chain(listing, kRelayPortsChain); }

std::string relay_edits(const std::string& listing, const std::vector<std::string>& rules,
                        const BackendsByPort& ports) {
  if (ports.empty()) return relay_removal(listing);
  const std::string user_chain = has_user_chain(listing) ? "" : fmt::format("-N {}\n", kUserChain);
  std::string edits = user_chain + fmt::format(":{0} - [0:0]\n:{1} - [0:0]\n-A {0} -i lo -j RETURN\n-A {0} -j {2}\n",
                                               kRelayChain, kRelayPortsChain, kUserChain);
  for (const std::string& rule : rules) edits += fmt::format("-A {} {}\n", kRelayChain, rule);
  for (const auto& [port, targets] : ports)
    edits += fmt::format("-A {} {}-p {} --dport {} -j {}\n", kRelayPortsChain,
                         is_on_one_address(port) ? "-d " + port.address + " " : "", protocol_name(port.protocol),
                         port.number, kRelayChain);
  if (!std::ranges::contains(rules_in(listing, "INPUT"), kRelayJump))
    edits += fmt::format("-I INPUT 1 {}\n", kRelayJump);
  return transaction(edits);
}

std::string relay_removal(const std::string& listing) {
  if (!has_relay_rules(listing)) return {};
  const bool has_jump = std::ranges::contains(rules_in(listing, "INPUT"), kRelayJump);
  return transaction((has_jump ? fmt::format("-D INPUT {}\n", kRelayJump) : "") +
                     fmt::format("-F {0}\n-F {1}\n-X {0}\n-X {1}\n", kRelayPortsChain, kRelayChain));
}

}  // namespace skein::mesh
