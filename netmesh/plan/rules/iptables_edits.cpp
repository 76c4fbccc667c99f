#include "netmesh/plan/rules/iptables_edits.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

using IptablesRules = std::vector<std::string>;

constexpr char kOwnJump[] = "-j SKEIN-FORWARD";
constexpr char kUserJump[] = "-j DOCKER-USER";

// iptables-restore gives other characters a meaning.
bool is_plain_name(const std::string& link) {
  return link.find_first_of("\"'\\+!#") == std::string::npos && !link.starts_with('-');
}

IptablesRules own_rules(const WantedFilter& wanted) {
  IptablesRules rules;
  const auto accept = [&rules](const std::string& link) {
    rules.push_back(fmt::format("-i {} -j ACCEPT", link));
    rules.push_back(fmt::format("-o {} -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT", link));
  };
  for (const std::string& bridge : wanted.bridges)
    if (is_plain_name(bridge)) accept(bridge);
  accept(std::string{kDemoLinkPrefix} + "+");
  if (wanted.has_tunnel) rules.push_back(fmt::format("-i {0}+ -o {0}+ -j ACCEPT", kTunnelLinkPrefix));
  if (wanted.accepts_bridged) rules.emplace_back("-m physdev --physdev-is-bridged -j ACCEPT");
  return rules;
}

// Whether the rule drops, rejects or logs every packet.
bool is_catch_all(const std::string& rule) {
  std::size_t target = 0;
  if (const std::string comment = "-m comment --comment "; rule.starts_with(comment)) {
    const bool is_quoted = rule[comment.size()] == '"';
    target = rule.find(is_quoted ? "\" " : " ", comment.size() + 1);
    if (target == std::string::npos) return false;
    target += is_quoted ? 2 : 1;
  }
  const std::string jump = rule.substr(target) + " ";
  return jump.starts_with("-j DROP ") || jump.starts_with("-j REJECT ") || jump.starts_with("-j LOG ");
}

// How many of the other rules come before the jump to SKEIN-FORWARD. ufw logs and rejects in its last chains.
std::size_t own_position(const IptablesRules& others) {
  auto end = std::find(others.begin(), others.end(), "-j ufw-after-logging-forward");
  while (end != others.begin() && is_catch_all(*std::prev(end))) --end;
  return static_cast<std::size_t>(end - others.begin());
}

std::string jump_edits(IptablesRules rules, bool with_user_chain) {
  std::string edits;
  if (with_user_chain && std::find(rules.begin(), rules.end(), kUserJump) == rules.end()) {
    edits += fmt::format("-I FORWARD 1 {}\n", kUserJump);
    rules.emplace(rules.begin(), kUserJump);
  }
  IptablesRules others = rules;
  const std::size_t jumps = std::erase(others, kOwnJump);
  const std::size_t position = own_position(others);
  if (jumps == 1 && rules[position] == kOwnJump) return edits;
  for (std::size_t i = 0; i < jumps; ++i) edits += fmt::format("-D FORWARD {}\n", kOwnJump);
  if (position == others.size()) return edits + fmt::format("-A FORWARD {}\n", kOwnJump);
  return edits + fmt::format("-I FORWARD {} {}\n", position + 1, kOwnJump);
}

std::string tunnel_input_edit(const std::string& listing, bool has_tunnel) {
  const std::string rule = fmt::format("-i {}+ -j ACCEPT", kTunnelLinkPrefix);
  if (std::ranges::contains(rules_in(listing, "INPUT"), rule) == has_tunnel) return {};
  return fmt::format("{} {}\n", has_tunnel ? "-I INPUT 1" : "-D INPUT", rule);
}

std::string chain_removal(const std::string& listing, const char* chain) {
  if (!has_chain(listing, chain)) return {};
  std::string edits;
  for (const char* from : {"FORWARD", kUserChain})
    for (const std::string& rule : rules_in(listing, from))
      if (rule == fmt::format("-j {}", chain)) edits += fmt::format("-D {} {}\n", from, rule);
  return edits + fmt::format("-F {0}\n-X {0}\n", chain);
}

}  // namespace

bool has_chain(const std::string& listing, const char* chain) {
  return listing.find(fmt::format("\n-N {}\n", chain)) != std::string::npos;
}

IptablesRules rules_in(const std::string& listing, const char* chain) {
  const std::string start = fmt::format("-A {} ", chain);
  IptablesRules rules;
  std::istringstream lines{listing};
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(start)) rules.push_back(line.substr(start.size()));
  return rules;
}

std::string transaction(const std::string& edits) { return edits.empty() ? "" : "*filter\n" + edits + "COMMIT\n"; }

bool has_user_chain(const std::string& listing) { return has_chain(listing, kUserChain); }

std::string filter_edits(const std::string& listing, const WantedFilter& wanted) {
  std::string edits;
  if (wanted.sets_drop_policy && !has_drop_policy(listing)) edits += ":FORWARD DROP [0:0]\n";
  if (const IptablesRules rules = own_rules(wanted); rules != rules_in(listing, kOwnChain)) {
    edits += fmt::format(":{} - [0:0]\n", kOwnChain);  // creates or empties it
    for (const std::string& rule : rules) edits += fmt::format("-A {} {}\n", kOwnChain, rule);
  }
  edits += tunnel_input_edit(listing, wanted.has_tunnel);
  const bool is_there = has_user_chain(listing);
  if (!is_there && wanted.creates_user_chain) edits += fmt::format("-N {}\n", kUserChain);
  return transaction(edits + jump_edits(rules_in(listing, "FORWARD"), is_there || wanted.creates_user_chain));
}

std::string filter_removal(const std::string& listing) {
  const bool keeps_user_chain = !rules_in(listing, kUserChain).empty() || has_chain(listing, "DOCKER");
  return transaction(tunnel_input_edit(listing, false) + chain_removal(listing, kOwnChain) +
                     (keeps_user_chain ? "" : chain_removal(listing, kUserChain)));
}

std::string accept_policy_edit() { return transaction(":FORWARD ACCEPT [0:0]\n"); }

bool has_own_chain(const std::string& listing) { return has_chain(listing, kOwnChain); }

bool has_drop_policy(const std::string& listing) { return listing.find("-P FORWARD DROP\n") != std::string::npos; }

bool has_foreign_rules(const std::string& listing) {
  IptablesRules rules = rules_in(listing, "FORWARD");
  std::erase(rules, kOwnJump);
  std::erase(rules, kUserJump);
  return !rules.empty() || !rules_in(listing, kUserChain).empty();
}

}  // namespace skein::mesh
