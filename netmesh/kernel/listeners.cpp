#include "netmesh/kernel/listeners.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "netmesh/kernel/sctp_listeners.h"

namespace skein::mesh {
namespace {

Message question(int family, PortConfig::Protocol protocol) {
  inet_diag_req_v2 ask{};
  ask.sdiag_family = static_cast<unsigned char>(family);
  ask.sdiag_protocol = protocol == PortConfig::UDP ? IPPROTO_UDP : IPPROTO_TCP;
  // The kernel shows an unconnected UDP socket in state "close".
  ask.idiag_states = 1U << (protocol == PortConfig::UDP ? TCP_CLOSE : TCP_LISTEN);
  Message message{SOCK_DIAG_BY_FAMILY, NLM_F_DUMP};
  message.header(ask);
  return message;
}

// Whether a socket of IPv6 takes no IPv4.
bool is_ipv6_only(nlmsghdr* header) {
  const nlattr* flag = nlmsg_find_attr(header, sizeof(inet_diag_msg), INET_DIAG_SKV6ONLY);
  return flag != nullptr && nla_get_u8(flag) != 0;
}

// "::" listens on IPv4, too, unless it was told not to: that is written as no address.
std::string listening_address(int family, nlmsghdr* header) {
  const auto* const socket = static_cast<const inet_diag_msg*>(nlmsg_data(header));
  const auto& words = socket->id.idiag_src;
  const bool is_mapped = family == AF_INET6 && words[0] == 0 && words[1] == 0 && ntohl(words[2]) == 0xffff;
  if (is_mapped) family = AF_INET;
  char text[INET6_ADDRSTRLEN];
  ::inet_ntop(family, is_mapped ? &words[3] : &words[0], text, sizeof text);
  const bool is_both = family == AF_INET6 && std::string{text} == kAllIpv6 && !is_ipv6_only(header);
  return is_both ? std::string{} : text;
}

}  // namespace

Result<Listeners> Listeners::open() {
  auto netlink = Netlink::open(NETLINK_SOCK_DIAG);
  if (!netlink) return netlink.refusal();
  return Listeners{*std::move(netlink)};
}

Result<std::set<PortKey>> Listeners::read() {
  std::set<PortKey> held = sctp_listeners();
  for (const auto protocol : {PortConfig::TCP, PortConfig::UDP}) {
    for (const int family : {AF_INET, AF_INET6}) {
      const auto listed = netlink_.dump(question(family, protocol), [&](nlmsghdr* header) {
        const auto* socket = static_cast<const inet_diag_msg*>(nlmsg_data(header));
        if (left_out_.contains(socket->idiag_inode)) return;
        held.insert({protocol, ntohs(socket->id.idiag_sport), listening_address(family, header)});
      });
      if (!listed) return listed.refusal();
    }
  }
  return held;
}

}  // namespace skein::mesh
