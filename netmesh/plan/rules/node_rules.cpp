#include "netmesh/plan/rules/node_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/expressions.h"

namespace skein::mesh {
namespace {

// A namespace's worth of words, for this file of rules.
using namespace nft_json;  // NOLINT

json into(const BridgeNetwork& bridge) { return match(meta("oifname"), bridge.link); }
json from(const BridgeNetwork& bridge) { return match(meta("iifname"), bridge.link); }
json was_translated() { return match(ct("status"), "dnat", "in"); }
Subnet loopback() { return Subnet::around(Ipv4{127U << 24U}, 8); }

void add_frame(RuleSet& rules) {
  add_base_chain(rules, "guard", "filter", "prerouting", -300);
  add_base_chain(rules, "prerouting", "nat", "prerouting", -100);
  add_base_chain(rules, "hairpin", "filter", "prerouting", -90);
  add_base_chain(rules, "output", "nat", "output", -100);
  add_base_chain(rules, "input", "filter", "input", 0);
  add_base_chain(rules, "forward", "filter", "forward", 0);
  add_base_chain(rules, "postrouting", "nat", "postrouting", 100);
}

// route_localnet is on for the bridge, so that 127.0.0.1:<published> works; the guard keeps tasks from using it the
// other way, to reach what listens on the node's loopback (CVE-2020-8558) or to send from it. A VXLAN device takes a
// frame from anybody: by the data path's ports a task could put frames on networks that it is not on, here and, under
// this node's address, elsewhere.
void add_guard(RuleSet& rules, const BridgeNetwork& bridge, const std::vector<std::uint16_t>& data_path) {
  auto& guard = rules.chains["guard"];
  guard.push_back(rule(from(bridge), match(field("ip", "daddr"), prefix(loopback())), verdict("drop")));
  guard.push_back(rule(from(bridge), match(field("ip", "saddr"), prefix(loopback())), verdict("drop")));
  for (const std::uint16_t port : data_path)
    guard.push_back(rule(from(bridge), match(field("udp", "dport"), port), verdict("drop")));
}

// Just behind the translation: tells the bridge which flows between two tasks a published port asked for.
void add_hairpin(RuleSet& rules, const BridgeNetwork& bridge) {
  rules.chains["hairpin"].push_back(rule(from(bridge), match(field("ip", "daddr"), prefix(bridge.subnet)),
                                         was_translated(), set(meta("mark"), kHairpinMark)));
}

json port_lookup() { return judged(port_fields(), "@published"); }

// Translation comes before the kernel's check of addresses, so a neighbour that routes 127.0.0.1 or a bridge's address
// through this node would reach the ports that are published there. `accept` leaves a packet untranslated.
void add_lookups(RuleSet& rules, const std::vector<BridgeNetwork>& bridges) {
  auto& prerouting = rules.chains["prerouting"];
  prerouting.push_back(rule(match(field("ip", "daddr"), prefix(loopback())), verdict("accept")));
  for (const BridgeNetwork& bridge : bridges) prerouting.push_back(rule(from(bridge), to_this_space(), port_lookup()));
  for (const BridgeNetwork& bridge : bridges)
    prerouting.push_back(rule(match(field("ip", "daddr"), bridge.gateway.text()), verdict("accept")));
  prerouting.push_back(rule(to_this_space(), port_lookup()));
  rules.chains["output"] = {prerouting.back()};
  rules.chains["input"] = {rule(match(ct("state"), "new", "in"), match(port_fields(), "@refused"), go_to("refuse"))};
  add_refusing_chain(rules, "refuse");
}

// Neighbours' packets pass here only where bridged ones are filtered (br_netfilter).
void add_internal(RuleSet& rules, const BridgeNetwork& bridge) {
  auto& forward = rules.chains["forward"];
  if (!bridge.isolated) forward.push_back(rule(from(bridge), into(bridge), verdict("accept")));
  forward.push_back(rule(from(bridge), verdict("drop")));
  forward.push_back(rule(into(bridge), verdict("drop")));
}

// Into the bridge go answers and what a published port sent there; neither unpublished ports nor other networks'
// packets, and neighbours' only where they may reach each other.
void add_forward(RuleSet& rules, const BridgeNetwork& bridge) {
  auto& forward = rules.chains["forward"];
  if (!bridge.isolated) forward.push_back(rule(from(bridge), into(bridge), verdict("accept")));
  // The node's uplink may have a smaller MTU than the bridge, and the ICMP message about that is often filtered.
  for (const json& way : {from(bridge), into(bridge)}) forward.push_back(rule(way, is_syn(), segments_fit_route()));
  forward.push_back(rule(into(bridge), match(ct("state"), {"established", "related"}, "in"), verdict("accept")));
  forward.push_back(rule(into(bridge), was_translated(), verdict("accept")));
  forward.push_back(rule(into(bridge), verdict("drop")));
}

// The client's address is kept except where the answer could not find its way back: from loopback, and between tasks of
// this bridge (they must meet at the gateway).
void add_postrouting(RuleSet& rules, const BridgeNetwork& bridge) {
  const json from_subnet = match(field("ip", "saddr"), prefix(bridge.subnet));
  const json to_subnet = match(field("ip", "daddr"), prefix(bridge.subnet));
  const json from_loopback = match(field("ip", "saddr"), prefix(loopback()));
  const json outward = match(meta("oifname"), bridge.link, "!=");
  auto& postrouting = rules.chains["postrouting"];
  postrouting.push_back(rule(into(bridge), was_translated(), from_loopback, verdict("masquerade")));
  postrouting.push_back(rule(into(bridge), was_translated(), from_subnet, to_subnet, verdict("masquerade")));
  if (bridge.masquerade && !bridge.internal) postrouting.push_back(rule(outward, from_subnet, verdict("masquerade")));
}

}  // namespace

std::string port_chain(const PortKey& port) { return fmt::format("{}_{}", protocol_name(port.protocol), port.number); }

void add_published_ports(RuleSet& rules, const BackendsByPort& ports) {
  const json key = {"inet_proto", "inet_service"};
  add_map(rules, "published", key, "verdict");
  add_set(rules, "refused", key);
  std::map<std::pair<int, std::string>, JsonText> conditions;  // by protocol and address
  for (const auto& [port, targets] : ports) {
    if (!has_ipv4(port)) continue;
    if (targets.empty()) {
      if (!is_on_one_address(port)) rules.elements["refused"][key_of(port)];
      continue;
    }
    rules.elements["published"][key_of(port)] = go_to(port_chain(port)).dump();
    // The protocol is said again because a translation of ports asks for one.
    JsonText& condition = conditions[{port.protocol, port.address}];
    if (condition.text.empty()) {
      condition.text = match(meta("l4proto"), protocol_number(port.protocol)).dump();
      if (is_on_one_address(port)) condition.text += "," + match(field("ip", "daddr"), port.address).dump();
    }
    rules.chains[port_chain(port)].push_back(rule(condition, translation(targets)));
  }
}

bool has_port_number(const RuleSet& rules, const PortKey& port) {
  return std::ranges::any_of(std::array{"published", "refused"}, [&rules, key = key_of(port)](const char* set) {
    const auto elements = rules.elements.find(set);
    return elements != rules.elements.end() && elements->second.contains(key);
  });
}

RuleSet node_rules(const std::vector<BridgeNetwork>& bridges, const BackendsByPort& ports,
                   const std::vector<std::uint16_t>& data_path) {
  RuleSet rules;
  add_frame(rules);
  add_published_ports(rules, ports);
  add_lookups(rules, bridges);
  for (const BridgeNetwork& bridge : bridges)
    if (bridge.internal) add_internal(rules, bridge);
  for (const BridgeNetwork& bridge : bridges) {
    add_guard(rules, bridge, data_path);
    add_hairpin(rules, bridge);
    if (!bridge.internal) add_forward(rules, bridge);
    add_postrouting(rules, bridge);
  }
  return rules;
}

// A client in the address's own subnet may arrive by another link, if the node has two there.
void keep_ports_on_their_links(RuleSet& rules, const std::vector<BridgeNetwork>& bridges, const BackendsByPort& ports,
                               const std::map<std::string, Subnet>& uplinks) {
  const json by_other_link = match({{"fib", {{"result", "type"}, {"flags", {"daddr", "iif"}}}}}, "local", "!=");
  auto& prerouting = rules.chains["prerouting"];
  for (const auto& [port, targets] : ports) {
    const auto uplink = uplinks.find(port.address);
    const auto has_it = [&address = port.address](const BridgeNetwork& one) { return one.gateway.text() == address; };
    if (uplink == uplinks.end() || std::any_of(bridges.begin(), bridges.end(), has_it)) continue;
    const Subnet& subnet = uplink->second;
    const json neighbours = subnet.prefix == 32 ? json(subnet.base.text()) : prefix(subnet);
    const json number = field(protocol_name(port.protocol).c_str(), "dport");
    prerouting.insert(std::prev(prerouting.end()),
                      rule(match(field("ip", "daddr"), port.address), match(number, port.number),
                           match(field("ip", "saddr"), neighbours, "!="), by_other_link, verdict("accept")));
  }
}

void drop_late_answers(RuleSet& rules, Ipv4 entry) {
  auto& forward = rules.chains["forward"];
  forward.insert(forward.begin(), rule(match(meta("l4proto"), protocol_number(PortConfig::UDP)),
                                       match(field("ip", "saddr"), entry.text()), match(ct("state"), "new", "in"),
                                       match(meta("iifname"), kBridgeLink), verdict("drop")));
}

// Packets into a bridge have been judged by the rules before.
void drop_transit(RuleSet& rules, const std::vector<BridgeNetwork>& bridges) {
  auto& forward = rules.chains["forward"];
  for (const BridgeNetwork& bridge : bridges) forward.push_back(rule(from(bridge), verdict("accept")));
  const std::string demo = std::string{kDemoLinkPrefix} + "*";
  forward.push_back(rule(match(meta("iifname"), demo), verdict("accept")));
  forward.push_back(
      rule(match(meta("oifname"), demo), match(ct("state"), {"established", "related"}, "in"), verdict("accept")));
  forward.push_back(rule(verdict("drop")));
}

RuleSet node_rules6(const std::vector<BridgeNetwork>& bridges) {
  RuleSet rules;
  if (std::all_of(bridges.begin(), bridges.end(), [](const BridgeNetwork& one) { return one.six.empty(); }))
    return rules;
  add_base_chain(rules, "forward", "filter", "forward", 0);
  for (const BridgeNetwork& bridge : bridges)
    if (!bridge.six.empty() && bridge.internal) add_internal(rules, bridge);
  for (const BridgeNetwork& bridge : bridges)
    if (!bridge.six.empty() && !bridge.internal) add_forward(rules, bridge);
  return rules;
}

RuleSet isolation_rules() {
  RuleSet rules;
  add_base_chain(rules, "forward", "filter", "forward", 0);
  const json from_task = match(meta("iifname"), std::string{kTaskLinkPrefix} + "*");
  rules.chains["forward"] = {rule(from_task, match(meta("mark"), kHairpinMark), verdict("accept")),
                             rule(from_task, verdict("drop"))};
  return rules;
}

}  // namespace skein::mesh
