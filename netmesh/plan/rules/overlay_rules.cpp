#include "netmesh/plan/rules/overlay_rules.h"

#include <arpa/inet.h>

#include <algorithm>
#include <iterator>

#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/expressions.h"

namespace skein::mesh {
namespace {

using namespace nft_json;  // NOLINT: this file writes rules

constexpr int kIcmp = 1;

json from_router() { return match(frame_bits(48, 16), kRouterMacStart); }
json is_reply() { return match(ct("direction"), "reply"); }
json is_original() { return match(ct("direction"), "original"); }
json restored_mark() { return set(meta("mark"), ct("mark")); }

std::string vip_chain(const std::string& vip) {
  std::string name = "vip_" + vip;
  std::replace_if(
      name.begin(), name.end(), [](char c) { return c == '.' || c == ':'; }, '_');
  return name;
}

void add_dns(RuleSet& rules) {
  for (const char* protocol : {"udp", "tcp"}) {
    rules.chains["output"].push_back(rule(match(field("ip", "daddr"), kDnsAddress), match(field(protocol, "dport"), 53),
                                          translation({{*Ipv4::parse(kDnsAddress), kDnsPort}})));
  }
}

// IPVS knows TCP, UDP and SCTP; an echo request is left to conntrack even there.
void add_vip_look_up(RuleSet& rules, Balancer balancer) {
  const json target = field("ip", "daddr");
  const json look_up = judged(target, "@vips");
  rules.chains["output"].push_back(balancer == Balancer::ipvs ? rule(match(meta("l4proto"), kIcmp), look_up)
                                                              : rule(look_up));
}

void add_vips(RuleSet& rules, const SandboxRules& wanted, Balancer balancer) {
  for (const auto& [vip, backends] : wanted.vips) {
    const std::string address = vip.text(), key = quoted_word(address), chain = vip_chain(address);
    if (backends.empty()) {
      rules.elements["refused"][key];
      continue;
    }
    rules.elements["vips"][key] = go_to(chain).dump();
    rules.chains[chain] = {rule(translation(backends))};
    if (balancer == Balancer::ipvs) rules.elements["marks"][key] = std::to_string(vip.value);
  }
}

// A client of a published port can also have an address in the ingress network's subnet. The TTL distinguishes the two:
// a proxy's packets pass one router at most.
void add_route_ports(RuleSet& rules, const SandboxRules& wanted) {
  const json port = field("tcp", "dport");
  rules.chains["prerouting"].push_back(rule(match(meta("iifname"), wanted.ingress_link), from_router(),
                                            match(field("ip", "saddr"), prefix(wanted.entry_nodes)),
                                            match(field("ip", "ttl"), kProxyTtl - 1, ">="), go_to("from_proxy")));
  const json own = {{"addr", wanted.ingress_address.text()}, {"port", {{"^", {port, wanted.route_port_mask}}}}};
  rules.chains["from_proxy"] = {rule(match(port, wanted.route_port_mask, "!="), json{{"dnat", own}})};
}

// What other nodes and this one send to a published port has its number still: only the task knows which port of its
// own is behind it, for while a service is updated they may differ. A UDP or SCTP server that listens on every address
// answers from the one by which it would reach the client: there its packets are sent, or conntrack would not know the
// answers.
void add_own_ports(RuleSet& rules, const SandboxRules& wanted) {
  add_base_chain(rules, "prerouting", "nat", "prerouting", -100);
  if (!wanted.entry_nodes.none()) add_route_ports(rules, wanted);
  for (const auto& [port, own] : wanted.published) {
    const bool by_egress = port.protocol != PortConfig::TCP && !wanted.outward_address.none();
    const json by_ingress = match(meta("iifname"), wanted.ingress_link);
    const json to_port = match(field(protocol_name(port.protocol).c_str(), "dport"), port.number);
    auto& prerouting = rules.chains["prerouting"];
    if (by_egress)  // the client's own network may have the same subnet as an overlay
      for (const auto& [subnet, source] : wanted.overlay_sources)
        prerouting.push_back(rule(by_ingress, from_router(), match(field("ip", "saddr"), prefix(subnet)), to_port,
                                  translation({{source, own}})));
    prerouting.push_back(rule(by_ingress, from_router(), to_port,
                              translation({{by_egress ? wanted.outward_address : wanted.ingress_address, own}})));
  }
}

void add_way_back(RuleSet& rules, const std::string& ingress_link) {
  add_base_chain(rules, "arriving", "filter", "prerouting", -150);
  add_base_chain(rules, "answering", "route", "output", -150);
  rules.chains["arriving"] = {
      rule(is_original(), match(meta("iifname"), ingress_link), from_router(), set(ct("mark"), kByIngressMark))};
  rules.chains["answering"] = {rule(is_reply(), restored_mark())};
}

void add_ingress_filter(RuleSet& rules, const SandboxRules& wanted) {
  add_set(rules, "open", {"inet_proto", "inet_service"});
  for (const auto& [port, own] : wanted.published) rules.elements["open"][key_of({port.protocol, own})];
  add_base_chain(rules, "entering", "filter", "input", 0);
  const json by_ingress = match(meta("iifname"), wanted.ingress_link);
  rules.chains["entering"] = {rule(by_ingress, match(ct("state"), {"established", "related"}, "in"), verdict("accept")),
                              rule(by_ingress, match(port_fields(), "@open"), verdict("accept")),
                              rule(by_ingress, verdict("drop"))};
  if (wanted.entry_nodes.none()) return;
  auto& entering = rules.chains["entering"];
  entering.insert(
      std::prev(entering.end()),
      rule(by_ingress, from_router(), match(field("ip", "saddr"), prefix(wanted.entry_nodes)), verdict("accept")));
}

// IPVS balances what is marked with a virtual IP. It leaves a packet that it turned back to this very task on its old
// way, out; a changed mark makes the kernel find the way anew.
void add_marks(RuleSet& rules) {
  add_map(rules, "marks", "ipv4_addr", "mark");
  add_base_chain(rules, "marking", "filter", "output", -140);
  add_base_chain(rules, "returning", "route", "output", -90);
  rules.chains["marking"] = {rule(set(meta("mark"), looked_up(field("ip", "daddr"), "@marks")))};
  rules.chains["returning"] = {rule(to_this_space(), match(meta("mark"), 0, "!="), set(meta("mark"), 0))};
}

// The byte order is that of earlier releases, whose connections outlast an upgrade.
std::uint32_t as_mark(Ipv4 node) { return htonl(node.value); }

SandboxRules without_equal_vips(const SandboxRules& rules, const SandboxRules& other) {
  SandboxRules rest{static_cast<const SandboxLinks&>(rules), {}};
  std::ranges::set_difference(rules.vips, other.vips, std::inserter(rest.vips, rest.vips.end()));
  return rest;
}

}  // namespace

RuleSet sandbox_rules(const SandboxRules& wanted, Balancer balancer) {
  RuleSet rules;
  add_map(rules, "vips", "ipv4_addr", "verdict");
  add_set(rules, "refused", "ipv4_addr");
  add_base_chain(rules, "output", "nat", "output", -100);
  add_base_chain(rules, "leaving", "filter", "output", 0);
  add_dns(rules);
  add_vip_look_up(rules, balancer);
  add_vips(rules, wanted, balancer);
  rules.chains["leaving"] = {rule(match(field("ip", "daddr"), "@refused"), go_to("refuse"))};
  for (const Subnet& subnet : wanted.disconnected)
    rules.chains["leaving"].push_back(rule(is_original(), match(field("ip", "saddr"), wanted.outward_address.text()),
                                           match(field("ip", "daddr"), prefix(subnet)), go_to("refuse")));
  add_refusing_chain(rules, "refuse");
  if (!wanted.ingress_link.empty()) {
    add_ingress_filter(rules, wanted);
    add_way_back(rules, wanted.ingress_link);
    add_own_ports(rules, wanted);
  }
  if (balancer == Balancer::ipvs) add_marks(rules);
  return rules;
}

// A table with another frame is built again, with all its virtual IPs.
std::vector<RuleEdit> sandbox_edits(const SandboxRules& wanted, const SandboxRules& before, Balancer balancer) {
  if (wanted == before) return {};
  if (static_cast<const SandboxLinks&>(wanted) == static_cast<const SandboxLinks&>(before)) {
    RuleSet to, from;
    add_vips(to, without_equal_vips(wanted, before), balancer);
    add_vips(from, without_equal_vips(before, wanted), balancer);
    return rule_edits(to, from);
  }
  const RuleSet to = sandbox_rules(without_equal_vips(wanted, before), balancer);
  const RuleSet from = sandbox_rules(without_equal_vips(before, wanted), balancer);
  return to.frame == from.frame ? rule_edits(to, from) : rule_edits(sandbox_rules(wanted, balancer), from);
}

RuleSet sandbox_rules6(const std::map<std::string, std::vector<std::string>>& vips) {
  RuleSet rules;
  if (vips.empty()) return rules;
  add_map(rules, "vips", "ipv6_addr", "verdict");
  add_set(rules, "refused", "ipv6_addr");
  add_base_chain(rules, "output", "nat", "output", -100);
  add_base_chain(rules, "leaving", "filter", "output", 0);
  const json target = field("ip6", "daddr");
  rules.chains["output"] = {rule(judged(target, "@vips"))};
  rules.chains["leaving"] = {rule(match(target, "@refused"), go_to("refuse"))};
  add_refusing_chain(rules, "refuse", "icmpv6");
  for (const auto& [vip, backends] : vips) {
    const std::string key = quoted_word(vip);
    if (backends.empty()) {
      rules.elements["refused"][key];
      continue;
    }
    rules.elements["vips"][key] = go_to(vip_chain(vip)).dump();
    rules.chains[vip_chain(vip)] = {rule(translation6(backends))};
  }
  return rules;
}

RuleSet ingress_rules(const std::vector<Ipv4>& nodes, Balancer balancer) {
  RuleSet rules;
  // A map, because versions of nftables differ in the byte order with which they copy bits of a frame into a mark.
  add_map(rules, "routers", "ether_addr", "mark");
  for (const Ipv4 node : nodes)
    rules.elements["routers"][quoted_word(router_mac(node))] = std::to_string(as_mark(node));
  const json sender = looked_up(field("ether", "saddr"), "@routers");
  add_base_chain(rules, "marking", "filter", "prerouting", -150);
  add_base_chain(rules, "prerouting", "nat", "prerouting", -100);
  add_base_chain(rules, "forward", "filter", "forward", 0);
  const json from_node = match(meta("iifname"), kIngressLink);
  const json from_overlay = match(meta("iifname"), kOverlayBridge);
  rules.chains["marking"] = {rule(is_original(), from_node, set(ct("mark"), kByThisNodeMark)),
                             rule(is_original(), from_overlay, set(ct("mark"), sender)),
                             rule(is_reply(), restored_mark())};
  if (balancer == Balancer::nftables) {
    add_published_ports(rules, {});
    rules.chains["prerouting"] = {rule(from_node, judged(port_fields(), "@published"))};
  }
  // The overlay's frames are shorter than the client's network may know.
  rules.chains["forward"] = {rule(is_syn(), segments_fit_route())};
  return rules;
}

void separate_entry_nodes(RuleSet& rules, Balancer balancer) {
  const json zone = {{"ct", {{"key", "zone"}, {"dir", "original"}}}};
  const json of_sender = {
      {"jhash", {{"expr", field("ether", "saddr")}, {"mod", UINT16_MAX}, {"offset", 1}, {"seed", 1}}}};
  add_base_chain(rules, kZonesChain, "filter", "prerouting", -300);
  rules.chains[kZonesChain] = {rule(match(meta("iifname"), kOverlayBridge), set(zone, of_sender))};
  if (balancer != Balancer::ipvs) return;
  // IPVS has no zones, and would translate answers for other nodes that look like those of its own connections. They
  // pass its hook, at priority 100, with another source address.
  constexpr const char* kNoTask = "169.254.0.2";
  const json source = field("ip", "saddr");
  add_base_chain(rules, "before_ipvs", "filter", "forward", 90);
  add_base_chain(rules, "after_ipvs", "filter", "forward", 110);
  rules.chains["before_ipvs"] = {rule(is_reply(), match(ct("mark"), kByThisNodeMark, "!="),
                                      match(ct("state"), "established", "in"), set(source, kNoTask))};
  rules.chains["after_ipvs"] = {
      rule(is_reply(), match(source, kNoTask), set(source, {{"ct", {{"key", "ip saddr"}, {"dir", "reply"}}}}))};
}

RuleSet ingress_frame_rules(const std::vector<Ipv4>& nodes) {
  RuleSet rules;
  add_map(rules, "routers", "mark", "ether_addr");
  add_base_chain(rules, "forward", "filter", "forward", 0);
  rules.chains["forward"] = {rule(match(meta("protocol"), "ip6"), verdict("drop"))};
  add_base_chain(rules, "output", "filter", "output", 0);
  const json target = field("ether", "daddr");
  rules.chains["output"] = {rule(match(target, router_mac({})), set(target, looked_up(meta("mark"), "@routers")))};
  for (const Ipv4 node : nodes)
    rules.elements["routers"][std::to_string(as_mark(node))] = quoted_word(router_mac(node));
  return rules;
}

// A task accepts what a router sends from the network's own subnet. So no task may use a router's MAC address, or begin
// a connection through the router.
void guard_routes(RuleSet& rules, RuleSet& frame_rules) {
  const json from_task = match(meta("iifname"), std::string{kTaskLinkPrefix} + "*");
  add_base_chain(frame_rules, "prerouting", "filter", "prerouting", 0);
  // A range, because versions of nftables list a mask differently in this family.
  const json routers = {{"range", {router_mac({}), router_mac(Ipv4{UINT32_MAX})}}};
  frame_rules.chains["prerouting"] = {rule(from_task, match(field("ether", "saddr"), routers), verdict("drop"))};
  rules.chains["marking"].push_back(
      rule(is_original(), match(meta("iifname"), kOverlayBridge), match(frame_bits(48, 16), kRouterMacStart, "!="),
           match({{"fib", {{"result", "type"}, {"flags", {"daddr"}}}}}, "local", "!="), verdict("drop")));
}

}  // namespace skein::mesh
