#include "netmesh/plan/rules/tunnel_rules.h"

#include <string>
#include <vector>

#include "actors/ports/tunnel_port.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/expressions.h"

namespace skein::mesh {
namespace tunnel_rules {
namespace {

using namespace nft_json;  // NOLINT: this file writes rules

json by_tunnel(const char* key, const char* op = "==") {
  return match(meta(key), std::string{kTunnelLinkPrefix} + "*", op);
}
json to_pool(const char* op = "==") {
  return match(field("ip", "daddr"), prefix(Subnet::around(Ipv4{tunnel_address(0, 0)}, 8)), op);
}
json to_udp(std::uint16_t port) { return match(field("udp", "dport"), port); }

void put_first(std::vector<std::string>& chain, const std::vector<std::string>& rules) {
  chain.insert(chain.begin(), rules.begin(), rules.end());
}

void keep_pool_inside(RuleSet& rules) {
  add_base_chain(rules, "leaving", "filter", "output", 0);
  rules.chains["leaving"] = {
      rule(to_pool(), by_tunnel("oifname", "!="), match(meta("oifname"), "lo", "!="), verdict("drop"))};
  put_first(rules.chains["guard"],
            {rule(to_pool(), by_tunnel("iifname", "!="), match(meta("iifname"), "lo", "!="), verdict("drop")),
             rule(by_tunnel("iifname"), to_pool("!="), verdict("drop"))});
}

// Each flow of a task is a flow of VXLAN, too, so tracking those would fill the table of a relay.
void admit_from_tunnel(RuleSet& rules, const DataPath& data_path) {
  constexpr int kIcmpProtocol = 1;
  std::vector<std::string>& admitted = rules.chains["from_tunnel"];
  for (const std::uint16_t port : {data_path.plain_port, data_path.encrypted_port, kProbePort}) {
    rules.chains["guard"].push_back(rule(by_tunnel("iifname"), to_udp(port), verdict("notrack")));
    admitted.push_back(rule(to_udp(port), verdict("accept")));
  }
  for (const int port : {2377, 2378})  // images and volumes
    admitted.push_back(rule(match(field("tcp", "dport"), port), verdict("accept")));
  admitted.push_back(rule(match(ct("state"), {"established", "related"}, "in"), verdict("accept")));
  admitted.push_back(rule(match(meta("l4proto"), kIcmpProtocol), verdict("accept")));
  admitted.push_back(rule(verdict("drop")));
  put_first(rules.chains["input"], {rule(by_tunnel("iifname"), go_to("from_tunnel"))});
  put_first(rules.chains["prerouting"], {rule(by_tunnel("iifname"), verdict("accept"))});  // no published ports
  put_first(rules.chains["forward"], {rule(by_tunnel("iifname"), by_tunnel("oifname"), verdict("accept")),
                                      rule(by_tunnel("iifname"), verdict("drop"))});
}

void drop_strangers(RuleSet& rules, const OverlayEnds& ends, const DataPath& data_path) {
  const json number = {{"payload", {{"base", "th"}, {"offset", 96}, {"len", 24}}}};
  add_set(rules, "trusted", "ipv4_addr");
  for (const Ipv4 node : ends.trusted) rules.elements["trusted"][quoted_word(node.text())];
  rules.chains["clear_plain"] = {rule(match(field("ip", "saddr"), "@trusted"), verdict("accept"))};
  rules.chains["clear_encrypted"];
  for (const std::uint32_t vni : data_path.plain)
    rules.chains["clear_plain"].push_back(rule(match(number, vni), verdict("drop")));
  for (const std::uint32_t vni : data_path.encrypted)
    rules.chains["clear_encrypted"].push_back(rule(match(number, vni), verdict("drop")));
  rules.chains["input"].push_back(rule(to_udp(data_path.plain_port), go_to("clear_plain")));
  rules.chains["input"].push_back(rule(to_udp(data_path.encrypted_port), go_to("clear_encrypted")));
}

}  // namespace
}  // namespace tunnel_rules

void add_tunnel_rules(RuleSet& rules, const OverlayEnds& ends, const DataPath& data_path) {
  if (!ends.is_decided && ends.tunnel_address.none()) return;
  tunnel_rules::keep_pool_inside(rules);
  tunnel_rules::admit_from_tunnel(rules, data_path);
  if (ends.is_decided) tunnel_rules::drop_strangers(rules, ends, data_path);
}

}  // namespace skein::mesh
