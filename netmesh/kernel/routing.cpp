#include "netmesh/kernel/routing.h"

#include <fmt/format.h>
#include <linux/fib_rules.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <array>
#include <map>
#include <type_traits>

#include "netmesh/kernel/attributes.h"

namespace skein::mesh {
namespace {

// Each question is a system call, and thousands of neighbours are on the same few links: asked once in a pass.
template <class Key, class Value>
class Asked {
 public:
  explicit Asked(std::function<Value(Key)> ask) : ask_{std::move(ask)} {}
  const Value& operator()(Key key) {
    const auto known = known_.find(key);
    return known != known_.end() ? known->second : known_.emplace(key, ask_(key)).first->second;
  }

 private:
  std::function<Value(Key)> ask_;
  std::map<std::remove_cvref_t<Key>, Value> known_;
};
using LinkNames = Asked<int, std::string>;
using LinkIndexes = Asked<const std::string&, Result<int>>;

// A bridge calls its ports' own MACs permanent, and those that it is told static.
bool is_configured(const ndmsg& entry, bool has_destination) {
  const bool permanent = (entry.ndm_state & NUD_PERMANENT) != 0;
  if (entry.ndm_family != AF_BRIDGE) return permanent;
  if ((entry.ndm_flags & NTF_SELF) != 0) return permanent && has_destination;
  return !permanent && (entry.ndm_state & NUD_NOARP) != 0;
}

void read_neighbour(nlmsghdr* header, LinkNames& names, Neighbours& neighbours) {
  std::array<nlattr*, NDA_MAX + 1> parts{};
  if (nlmsg_parse(header, sizeof(ndmsg), parts.data(), NDA_MAX, nullptr) < 0) return;
  const auto* seen = static_cast<const ndmsg*>(nlmsg_data(header));
  if (!is_configured(*seen, parts[NDA_DST] != nullptr)) return;
  const std::string& link = names(seen->ndm_ifindex);
  const std::string mac = mac_text(parts[NDA_LLADDR]);
  if (link.empty() || mac.empty()) return;
  if (seen->ndm_family == AF_BRIDGE) {
    neighbours.forwards[{link, mac}] = host_order(parts[NDA_DST]);
  } else {
    neighbours.macs[{link, address_text(parts[NDA_DST])}] = mac;
  }
}

Message neighbour_message(int type, int flags, int family, int index, const std::string& mac) {
  ndmsg info{};
  info.ndm_family = static_cast<unsigned char>(family);
  info.ndm_ifindex = index;
  info.ndm_state = NUD_PERMANENT;
  Message message{type, flags};
  message.header(info);
  message.put_bytes(NDA_LLADDR, mac_bytes(mac));
  return message;
}

Message forward_message(int type, int flags, int index, const std::string& mac, Ipv4 node) {
  Message message = neighbour_message(type, flags, AF_BRIDGE, index, mac);
  auto* info = static_cast<ndmsg*>(nlmsg_data(nlmsg_hdr(message.get())));
  if (node.none()) {
    info->ndm_flags = NTF_MASTER;
    info->ndm_state = NUD_NOARP;
  } else {
    info->ndm_flags = NTF_SELF;
    message.put_bytes(NDA_DST, network_order(node));
  }
  return message;
}

template <class Header>
Message dump_of(int type, const Header& header) {
  Message message{type, NLM_F_DUMP};
  message.header(header);
  return message;
}

}  // namespace

Result<Routing> Routing::open() {
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return netlink.refusal();
  return Routing{*std::move(netlink)};
}

Result<std::set<Route>> Routing::routes() {
  std::set<Route> routes;
  rtmsg ask{};
  ask.rtm_family = AF_INET;
  const auto read = netlink_.dump(dump_of(RTM_GETROUTE, ask), [&](nlmsghdr* header) {
    std::array<nlattr*, RTA_MAX + 1> parts{};
    if (nlmsg_parse(header, sizeof(rtmsg), parts.data(), RTA_MAX, nullptr) < 0) return;
    const auto* seen = static_cast<const rtmsg*>(nlmsg_data(header));
    if (seen->rtm_table == RT_TABLE_LOCAL || seen->rtm_type != RTN_UNICAST) return;
    const Subnet destination = Subnet::around(host_order(parts[RTA_DST]), seen->rtm_dst_len);
    routes.insert({destination, host_order(parts[RTA_GATEWAY]), netlink_.name_of(index_in(parts[RTA_OIF])),
                   seen->rtm_table, (seen->rtm_flags & RTNH_F_ONLINK) != 0,
                   seen->rtm_dst_len == 0 && seen->rtm_protocol != RTPROT_STATIC});
  });
  if (!read) return read.refusal();
  return routes;
}

Result<std::set<MarkRule>> Routing::mark_rules() {
  std::set<MarkRule> rules;
  fib_rule_hdr ask{};
  ask.family = AF_INET;
  const auto read = netlink_.dump(dump_of(RTM_GETRULE, ask), [&](nlmsghdr* header) {
    std::array<nlattr*, FRA_MAX + 1> parts{};
    if (nlmsg_parse(header, sizeof(fib_rule_hdr), parts.data(), FRA_MAX, nullptr) < 0 || !parts[FRA_FWMASK]) return;
    const auto* seen = static_cast<const fib_rule_hdr*>(nlmsg_data(header));
    const auto number = [&](int type) { return static_cast<std::uint32_t>(index_in(parts[type])); };
    rules.insert({number(FRA_PRIORITY), number(FRA_FWMARK), (seen->flags & FIB_RULE_INVERT) != 0, seen->table});
  });
  if (!read) return read.refusal();
  return rules;
}

Result<Neighbours> Routing::neighbours() {
  Neighbours neighbours;
  LinkNames names{[this](int index) { return netlink_.name_of(index); }};
  for (const int family : {AF_INET, AF_INET6, AF_BRIDGE}) {
    ndmsg ask{};
    ask.ndm_family = static_cast<unsigned char>(family);
    const auto read =
        netlink_.dump(dump_of(RTM_GETNEIGH, ask), [&](nlmsghdr* header) { read_neighbour(header, names, neighbours); });
    if (!read) return read.refusal();
  }
  return neighbours;
}

Result<void> Routing::add_route(const Route& route) {
  const auto index = netlink_.index_of(route.link);
  if (!index) return index.refusal();
  rtmsg info{};
  info.rtm_family = AF_INET;
  info.rtm_table = static_cast<unsigned char>(route.table);
  info.rtm_protocol = RTPROT_STATIC;
  info.rtm_scope = route.gateway.none() ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  info.rtm_type = RTN_UNICAST;
  info.rtm_dst_len = static_cast<unsigned char>(route.destination.prefix);
  if (route.onlink) info.rtm_flags = RTNH_F_ONLINK;
  Message message{RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE};
  message.header(info);
  if (!route.destination.none()) message.put_bytes(RTA_DST, network_order(route.destination.base));
  if (!route.gateway.none()) message.put_bytes(RTA_GATEWAY, network_order(route.gateway));
  message.put_u32(RTA_OIF, static_cast<std::uint32_t>(*index));
  return netlink_.request(message);
}

Result<void> Routing::add_mark_rule(const MarkRule& rule) {
  fib_rule_hdr info{};
  info.family = AF_INET;
  info.table = static_cast<unsigned char>(rule.table);
  info.action = FR_ACT_TO_TBL;
  if (rule.other) info.flags = FIB_RULE_INVERT;
  Message message{RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL};
  message.header(info);
  message.put_u32(FRA_PRIORITY, rule.priority).put_u32(FRA_FWMARK, rule.mark).put_u32(FRA_FWMASK, ~0U);
  return unless(Errc::already_exists, netlink_.request(message));
}

Result<void> Routing::each(const Neighbours& entries, int type, int flags) {
  LinkIndexes indexes{[this](const std::string& link) { return netlink_.index_of(link); }};
  const Errc fine = type == RTM_DELNEIGH ? Errc::not_found : Errc::already_exists;
  Result<void> all_done;  // a kernel without IPv6 still gets the other entries
  for (const auto& [key, mac] : entries.macs) {
    const Result<int>& index = indexes(key.first);
    if (!index && type == RTM_DELNEIGH) continue;  // went with its link
    if (!index) return index.refusal();
    Message message = neighbour_message(type, flags, is_v6(key.second) ? AF_INET6 : AF_INET, *index, mac);
    message.put_bytes(NDA_DST, network_order(key.second));
    if (auto done = unless(fine, netlink_.request(message)); !done) all_done = done;
  }
  for (const auto& [key, node] : entries.forwards) {
    const Result<int>& index = indexes(key.first);
    if (!index && type == RTM_DELNEIGH) continue;
    if (!index) return index.refusal();
    const Message message = forward_message(type, flags, *index, key.second, node);
    if (auto done = unless(fine, netlink_.request(message)); !done) return done;
  }
  return all_done;
}

Result<void> Routing::add(const Neighbours& entries) {
  return each(entries, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE);
}

Result<void> Routing::remove(const Neighbours& entries) { return each(entries, RTM_DELNEIGH, 0); }

}  // namespace skein::mesh
