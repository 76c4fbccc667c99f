#include "netmesh/kernel/links.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/if_addr.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>

#include <array>
#include <string_view>
#include <vector>

#include "netmesh/kernel/attributes.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

// The alias of our macvlan and ipvlan links is this and the name of their parent.
constexpr std::string_view kChildAlias = "skein on ";

void read_port(nlattr* attribute, SeenLink& link) {
  std::array<nlattr*, IFLA_BRPORT_MAX + 1> port{};
  if (nla_parse_nested(port.data(), IFLA_BRPORT_MAX, attribute, nullptr) < 0) return;
  const auto is_set = [&](int type) { return port[type] != nullptr && nla_get_u8(port[type]) != 0; };
  link.forwarding = port[IFLA_BRPORT_STATE] != nullptr && nla_get_u8(port[IFLA_BRPORT_STATE]) == BR_STATE_FORWARDING;
  link.port = {is_set(IFLA_BRPORT_MODE), is_set(IFLA_BRPORT_UNICAST_FLOOD), is_set(IFLA_BRPORT_LEARNING)};
}

void read_vxlan(nlattr* attribute, SeenLink& link) {
  std::array<nlattr*, IFLA_VXLAN_MAX + 1> parts{};
  if (nla_parse_nested(parts.data(), IFLA_VXLAN_MAX, attribute, nullptr) < 0 || !parts[IFLA_VXLAN_ID]) return;
  const std::uint16_t port = parts[IFLA_VXLAN_PORT] ? ntohs(nla_get_u16(parts[IFLA_VXLAN_PORT])) : 0;
  link.vxlan = Vxlan{nla_get_u32(parts[IFLA_VXLAN_ID]), port, host_order(parts[IFLA_VXLAN_LOCAL])};
}

void read_kind(nlattr* info, SeenLink& link) {
  std::array<nlattr*, IFLA_INFO_MAX + 1> parts{};
  if (info == nullptr || nla_parse_nested(parts.data(), IFLA_INFO_MAX, info, nullptr) < 0) return;
  if (parts[IFLA_INFO_KIND] != nullptr) link.kind = nla_get_string(parts[IFLA_INFO_KIND]);
  if (link.kind == "vxlan" && parts[IFLA_INFO_DATA] != nullptr) read_vxlan(parts[IFLA_INFO_DATA], link);
  if (parts[IFLA_INFO_SLAVE_DATA] == nullptr || parts[IFLA_INFO_SLAVE_KIND] == nullptr) return;
  if (std::string{nla_get_string(parts[IFLA_INFO_SLAVE_KIND])} == "bridge")
    read_port(parts[IFLA_INFO_SLAVE_DATA], link);
}

void read_link(nlmsghdr* header, std::map<std::string, SeenLink>& links) {
  std::array<nlattr*, IFLA_MAX + 1> parts{};
  if (nlmsg_parse(header, sizeof(ifinfomsg), parts.data(), IFLA_MAX, nullptr) < 0 || !parts[IFLA_IFNAME]) return;
  const auto* info = static_cast<const ifinfomsg*>(nlmsg_data(header));
  SeenLink link;
  link.index = info->ifi_index;
  link.up = (info->ifi_flags & IFF_UP) != 0;
  link.peer_index = index_in(parts[IFLA_LINK]);
  link.master_index = index_in(parts[IFLA_MASTER]);
  link.mac = mac_text(parts[IFLA_ADDRESS]);
  link.mtu = static_cast<std::uint32_t>(index_in(parts[IFLA_MTU]));
  read_kind(parts[IFLA_LINKINFO], link);
  const std::string_view alias = parts[IFLA_IFALIAS] != nullptr ? nla_get_string(parts[IFLA_IFALIAS]) : "";
  if (alias.starts_with(kChildAlias)) link.parent = alias.substr(kChildAlias.size());
  links[nla_get_string(parts[IFLA_IFNAME])] = std::move(link);
}

void read_address(nlmsghdr* header, std::map<int, std::set<std::string>>& addresses) {
  std::array<nlattr*, IFA_MAX + 1> parts{};
  if (nlmsg_parse(header, sizeof(ifaddrmsg), parts.data(), IFA_MAX, nullptr) < 0) return;
  const auto* info = static_cast<const ifaddrmsg*>(nlmsg_data(header));
  if (info->ifa_family == AF_INET6 && info->ifa_scope == RT_SCOPE_LINK) return;  // the kernel's own affair
  const nlattr* local = parts[IFA_LOCAL] != nullptr ? parts[IFA_LOCAL] : parts[IFA_ADDRESS];
  const std::string cidr = fmt::format("{}/{}", address_text(local), info->ifa_prefixlen);
  addresses[static_cast<int>(info->ifa_index)].insert(cidr);
}

Message link_message(int type, int flags, int index = 0, bool up = false) {
  ifinfomsg info{};
  info.ifi_family = AF_UNSPEC;
  info.ifi_index = index;
  if (up) info.ifi_flags = info.ifi_change = IFF_UP;
  Message message{type, flags};
  message.header(info);
  return message;
}

// Nobody else can have one of our IPv6 addresses: the kernel need not look first, and the address is good at once.
Message address_message(int type, int flags, int index, const std::string& cidr) {
  const auto slash = cidr.find('/');
  CHECK(slash != std::string::npos, "an address without prefix length");
  const std::string address = cidr.substr(0, slash);
  ifaddrmsg info{};
  info.ifa_family = is_v6(address) ? AF_INET6 : AF_INET;
  info.ifa_flags = is_v6(address) ? IFA_F_NODAD : 0;
  info.ifa_prefixlen = static_cast<unsigned char>(std::stoul(cidr.substr(slash + 1)));
  info.ifa_index = static_cast<unsigned>(index);
  Message message{type, flags};
  message.header(info);
  message.put_bytes(IFA_LOCAL, network_order(address)).put_bytes(IFA_ADDRESS, network_order(address));
  return message;
}

}  // namespace

Result<Links> Links::open() {
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return netlink.refusal();
  return Links{*std::move(netlink)};
}

Result<std::map<std::string, SeenLink>> Links::links() {
  std::map<std::string, SeenLink> links;
  Message all = link_message(RTM_GETLINK, NLM_F_DUMP);
  all.put_u32(IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
  const auto dumped = netlink_.dump(all, [&](nlmsghdr* h) { read_link(h, links); });
  if (!dumped) return dumped.refusal();
  std::map<int, std::set<std::string>> addresses;
  ifaddrmsg info{};
  info.ifa_family = AF_UNSPEC;
  Message ask{RTM_GETADDR, NLM_F_DUMP};
  ask.header(info);
  const auto read = netlink_.dump(ask, [&](nlmsghdr* h) { read_address(h, addresses); });
  if (!read) return read.refusal();
  std::map<int, std::string> names;
  for (const auto& [name, link] : links) names[link.index] = name;
  for (auto& [name, link] : links) {
    link.addresses = addresses[link.index];
    if (link.master_index != 0) link.master = names[link.master_index];
  }
  return links;
}

Result<bool> Links::is_forwarding(const std::string& name) {
  std::map<std::string, SeenLink> links;
  Message one = link_message(RTM_GETLINK, 0);
  one.put(IFLA_IFNAME, name).put_u32(IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
  if (auto asked = netlink_.ask(one, [&](nlmsghdr* h) { read_link(h, links); }); !asked) return asked.refusal();
  return links[name].forwarding;
}

Result<void> Links::make_bridge(const std::string& name, const std::string& mac) {
  Message message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  if (!mac.empty()) message.put_bytes(IFLA_ADDRESS, mac_bytes(mac));
  message.put(IFLA_IFNAME, name).nest(IFLA_LINKINFO, [](Message& m) { m.put(IFLA_INFO_KIND, "bridge"); });
  return unless(Errc::already_exists, netlink_.request(message));
}

Result<void> Links::make_plain(const std::string& name, const char* kind) {
  Message message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.put(IFLA_IFNAME, name).nest(IFLA_LINKINFO, [kind](Message& m) { m.put(IFLA_INFO_KIND, kind); });
  return unless(Errc::already_exists, netlink_.request(message));
}

// The kernel keeps sending from the namespace of this socket, wherever the device is made.
Result<void> Links::make_vxlan(const std::string& name, const Vxlan& vxlan, int netns) {
  Message message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.put(IFLA_IFNAME, name).put_u32(IFLA_NET_NS_FD, static_cast<std::uint32_t>(netns));
  const std::uint16_t port = htons(vxlan.port);
  message.nest(IFLA_LINKINFO, [&](Message& m) {
    m.put(IFLA_INFO_KIND, "vxlan");
    m.nest(IFLA_INFO_DATA, [&](Message& data) {
      data.put_u32(IFLA_VXLAN_ID, vxlan.vni).put_bytes(IFLA_VXLAN_LOCAL, network_order(vxlan.local));
      data.put_bytes(IFLA_VXLAN_PORT, {reinterpret_cast<const char*>(&port), sizeof port});
      data.put_u8(IFLA_VXLAN_LEARNING, 0).put_u8(IFLA_VXLAN_PROXY, 1);
    });
  });
  return unless(Errc::already_exists, netlink_.request(message));
}

// By default, the kernel registers queues for all possible processors, and then removes all but one.
Result<void> Links::make_veth(const VethPair& pair) {
  Message message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.put(IFLA_IFNAME, pair.outside).put(IFLA_IFALIAS, pair.alias);
  message.put_u32(IFLA_NUM_TX_QUEUES, 1).put_u32(IFLA_NUM_RX_QUEUES, 1);
  const auto peer = [&](Message& m) {
    m.header(ifinfomsg{});
    m.put(IFLA_IFNAME, pair.inside).put_bytes(IFLA_ADDRESS, mac_bytes(pair.inside_mac));
    m.put_u32(IFLA_NET_NS_FD, static_cast<std::uint32_t>(pair.inside_netns));
    m.put_u32(IFLA_NUM_TX_QUEUES, 1).put_u32(IFLA_NUM_RX_QUEUES, 1);
  };
  message.nest(IFLA_LINKINFO, [&](Message& m) {
    m.put(IFLA_INFO_KIND, "veth");
    m.nest(IFLA_INFO_DATA, [&](Message& data) { data.nest(VETH_INFO_PEER, peer); });
  });
  return netlink_.request(message);
}

Result<void> Links::make_child(const std::string& name, const Link& link, int netns) {
  const auto parent = index_of(link.parent);
  if (!parent) return parent.refusal();
  Message message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.put(IFLA_IFNAME, name).put_u32(IFLA_LINK, static_cast<std::uint32_t>(*parent));
  message.put_u32(IFLA_NET_NS_FD, static_cast<std::uint32_t>(netns));
  message.nest(IFLA_LINKINFO, [&](Message& m) {
    m.put(IFLA_INFO_KIND, link.kind);
    m.nest(IFLA_INFO_DATA, [&](Message& data) {
      if (link.kind == "macvlan") data.put_u32(IFLA_MACVLAN_MODE, link.mode);
      const auto mode = static_cast<std::uint16_t>(link.mode);
      if (link.kind == "ipvlan") data.put_bytes(IFLA_IPVLAN_MODE, {reinterpret_cast<const char*>(&mode), sizeof mode});
    });
  });
  return unless(Errc::already_exists, netlink_.request(message));
}

Result<void> Links::remove(const std::string& name) {
  Message message = link_message(RTM_DELLINK, 0);
  message.put(IFLA_IFNAME, name);
  return unless(Errc::not_found, netlink_.request(message));
}

Result<void> Links::remove_all(const std::vector<std::string>& names) {
  if (names.size() == 1) return remove(names[0]);
  for (const std::string& name : names) {
    Message mark = link_message(RTM_NEWLINK, 0);
    mark.put(IFLA_IFNAME, name).put_u32(IFLA_GROUP, kDoomedGroup);
    if (auto marked = unless(Errc::not_found, netlink_.request(mark)); !marked) return marked;
  }
  Message message = link_message(RTM_DELLINK, 0);
  message.put_u32(IFLA_GROUP, kDoomedGroup);
  return unless(Errc::not_found, netlink_.request(message));
}

Result<void> Links::set_up(const std::string& name) {
  Message message = link_message(RTM_NEWLINK, 0, 0, true);
  message.put(IFLA_IFNAME, name);
  return netlink_.request(message);
}

Result<void> Links::set_mac(const std::string& name, const std::string& mac) {
  Message message = link_message(RTM_NEWLINK, 0);
  message.put(IFLA_IFNAME, name).put_bytes(IFLA_ADDRESS, mac_bytes(mac));
  return netlink_.request(message);
}

// Joining first: a port's mode belongs to the port, which exists only as part of a bridge.
Result<void> Links::dress(const std::string& name, const Link& link) {
  if (link.vxlan) {  // the kernel refuses this together with an MTU
    Message source = link_message(RTM_NEWLINK, 0);
    source.put(IFLA_IFNAME, name).nest(IFLA_LINKINFO, [&](Message& m) {
      m.put(IFLA_INFO_KIND, "vxlan");
      m.nest(IFLA_INFO_DATA,
             [&](Message& data) { data.put_bytes(IFLA_VXLAN_LOCAL, network_order(link.vxlan->local)); });
    });
    if (auto changed = netlink_.request(source); !changed) return changed;
  }
  Message join = link_message(RTM_NEWLINK, 0);
  join.put(IFLA_IFNAME, name);
  if (!link.parent.empty()) join.put(IFLA_IFALIAS, std::string{kChildAlias} + link.parent);
  if (link.mtu != 0) join.put_u32(IFLA_MTU, link.mtu);
  if (!link.mac.empty()) join.put_bytes(IFLA_ADDRESS, mac_bytes(link.mac));
  if (!link.master.empty()) {
    const auto bridge = index_of(link.master);
    if (!bridge) return bridge.refusal();
    join.put_u32(IFLA_MASTER, static_cast<std::uint32_t>(*bridge));
  }
  const bool has_changes = !link.parent.empty() || link.mtu != 0 || !link.mac.empty() || !link.master.empty();
  if (auto joined = has_changes ? netlink_.request(join) : Result<void>{}; !joined) return joined;
  Message raise = link_message(RTM_NEWLINK, 0, 0, true);
  raise.put(IFLA_IFNAME, name);
  if (!link.master.empty()) {
    raise.nest(IFLA_LINKINFO, [&](Message& m) {
      m.put(IFLA_INFO_SLAVE_KIND, "bridge");
      m.nest(IFLA_INFO_SLAVE_DATA, [&](Message& data) {
        data.put_u8(IFLA_BRPORT_MODE, link.port.hairpin ? 1 : 0);
        data.put_u8(IFLA_BRPORT_UNICAST_FLOOD, link.port.flood ? 1 : 0);
        data.put_u8(IFLA_BRPORT_LEARNING, link.port.learning ? 1 : 0);
      });
    });
  }
  return netlink_.request(raise);
}

Result<void> Links::add_address(int index, const std::string& cidr) {
  Message message = address_message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, index, cidr);
  const auto slash = cidr.find('/');
  if (const auto v4 = Ipv4::parse(cidr.substr(0, slash)); v4 && !cidr.ends_with("/32")) {
    const auto prefix = static_cast<unsigned>(std::stoul(cidr.substr(slash + 1)));
    message.put_bytes(IFA_BROADCAST, network_order(Subnet::around(*v4, prefix).broadcast()));
  }
  return unless(Errc::already_exists, netlink_.request(message));
}

Result<void> Links::remove_address(int index, const std::string& cidr) {
  return unless(Errc::not_found, netlink_.request(address_message(RTM_DELADDR, 0, index, cidr)));
}

}  // namespace skein::mesh
