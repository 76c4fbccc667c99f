#include "netmesh/kernel/tunnel_routes.h"

#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <array>

#include "actors/ports/tunnel_port.h"
#include "netmesh/kernel/attributes.h"

namespace skein::mesh {
namespace {

Message hop_message(int type, int flags, const TunnelHops::value_type& route) {
  const auto& [table, destination] = route.first;
  const TunnelHop& hop = route.second;
  rtmsg info{};
  info.rtm_family = AF_INET;
  info.rtm_dst_len = static_cast<unsigned char>(destination.prefix);
  info.rtm_protocol = RTPROT_KERNEL;
  info.rtm_scope = type == RTM_DELROUTE ? RT_SCOPE_NOWHERE : hop.link == 0 ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  info.rtm_type = hop.link == 0 ? RTN_UNREACHABLE : RTN_UNICAST;
  Message message{type, flags};
  message.header(info).put_u32(RTA_TABLE, table).put_bytes(RTA_DST, network_order(destination.base));
  if (type == RTM_DELROUTE || hop.link == 0) return message;
  message.put_u32(RTA_OIF, static_cast<std::uint32_t>(hop.link)).put_bytes(RTA_PREFSRC, network_order(hop.source));
  if (hop.mtu != 0) message.nest(RTA_METRICS, [&hop](Message& metrics) { metrics.put_u32(RTAX_MTU, hop.mtu); });
  return message;
}

// That of a relay comes first.
Message tunnel_rule_message(int type, int flags, std::uint32_t table) {
  fib_rule_hdr info{};
  info.family = AF_INET;
  info.action = FR_ACT_TO_TBL;
  info.dst_len = table == kRelayTable ? 16 : 8;
  Message message{type, flags};
  message.header(info).put_u32(FRA_TABLE, table).put_u32(FRA_PRIORITY, table == kRelayTable ? 2376 : 2377);
  message.put_bytes(FRA_DST, network_order(Ipv4{tunnel_address(0, 0)})).put_u8(FRA_PROTOCOL, RTPROT_KERNEL);
  return message;
}

}  // namespace

Result<TunnelRoutes> TunnelRoutes::open() {
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return netlink.refusal();
  return TunnelRoutes{*std::move(netlink)};
}

Result<TunnelHops> TunnelRoutes::read() {
  TunnelHops hops;
  rtmsg ask{};
  ask.rtm_family = AF_INET;
  Message all{RTM_GETROUTE, NLM_F_DUMP};
  const auto dumped = netlink_.dump(all.header(ask), [&hops](nlmsghdr* header) {
    std::array<nlattr*, RTA_MAX + 1> parts{};
    if (nlmsg_parse(header, sizeof(rtmsg), parts.data(), RTA_MAX, nullptr) < 0) return;
    const auto* seen = static_cast<const rtmsg*>(nlmsg_data(header));
    const auto table = static_cast<std::uint32_t>(index_in(parts[RTA_TABLE]));
    const Subnet destination = Subnet::around(host_order(parts[RTA_DST]), seen->rtm_dst_len);
    const bool is_in_pool = Subnet::around(Ipv4{tunnel_address(0, 0)}, 8).contains(destination.base);
    if ((table != kTunnelTable && table != kRelayTable) || !is_in_pool || (seen->rtm_flags & RTM_F_CLONED) != 0) return;
    std::array<nlattr*, RTAX_MAX + 1> metrics{};
    if (parts[RTA_METRICS] != nullptr) nla_parse_nested(metrics.data(), RTAX_MAX, parts[RTA_METRICS], nullptr);
    hops[{table, destination}] = {index_in(parts[RTA_OIF]), host_order(parts[RTA_PREFSRC]),
                                  static_cast<std::uint32_t>(index_in(metrics[RTAX_MTU]))};
  });
  if (!dumped) return dumped.refusal();
  return hops;
}

Result<void> TunnelRoutes::make(const TunnelHops& wanted, TunnelHops& have) {
  Result<void> all_done;
  for (const auto& route : wanted) {
    if (const auto there = have.find(route.first); there != have.end() && there->second == route.second) continue;
    if (const auto done = netlink_.request(hop_message(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, route)))
      have[route.first] = route.second;
    else
      all_done = done;
  }
  std::erase_if(have, [&](const TunnelHops::value_type& route) {
    if (wanted.contains(route.first)) return false;
    const auto done = unless(Errc::not_found, netlink_.request(hop_message(RTM_DELROUTE, 0, route)));
    if (!done) all_done = done;
    return static_cast<bool>(done);
  });
  return all_done;
}

Result<void> TunnelRoutes::add_rules(const std::string& relay_link) {
  constexpr int kFlags = NLM_F_CREATE | NLM_F_EXCL;
  auto added = unless(Errc::already_exists, netlink_.request(tunnel_rule_message(RTM_NEWRULE, kFlags, kTunnelTable)));
  if (!added) return added;
  if (relay_link.empty())
    return unless(Errc::not_found, netlink_.request(tunnel_rule_message(RTM_DELRULE, 0, kRelayTable)));
  Message relayed = tunnel_rule_message(RTM_NEWRULE, kFlags, kRelayTable);
  return unless(Errc::already_exists, netlink_.request(relayed.put(FRA_IIFNAME, relay_link)));
}

Result<void> TunnelRoutes::remove_rules() {
  for (const std::uint32_t table : {kRelayTable, kTunnelTable})
    if (auto done = unless(Errc::not_found, netlink_.request(tunnel_rule_message(RTM_DELRULE, 0, table))); !done)
      return done;
  return {};
}

}  // namespace skein::mesh
