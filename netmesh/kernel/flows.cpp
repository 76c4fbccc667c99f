#include "netmesh/kernel/flows.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include <array>
#include <string>
#include <vector>

#include "netmesh/kernel/sysctl.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {
namespace {

struct Tuple {
  Ipv4 source;
  Ipv4 destination;
  std::string source6;  // empty in a flow of IPv4
  std::string destination6;
  int protocol = 0;
  std::uint16_t destination_port = 0;
};

// What the kernel needs to find one entry again, as it told us.
struct Entry {
  std::string original;
  std::string id;
  std::string zone;
};

std::string bytes_of(const nlattr* attribute) {
  if (attribute == nullptr) return {};
  return {static_cast<const char*>(nla_data(attribute)), static_cast<std::size_t>(nla_len(attribute))};
}

Ipv4 address_of_attribute(const nlattr* attribute) { return attribute ? Ipv4{ntohl(nla_get_u32(attribute))} : Ipv4{}; }

std::string address6_of_attribute(const nlattr* attribute) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (attribute != nullptr) ::inet_ntop(AF_INET6, nla_data(attribute), text.data(), text.size());
  return text.data();
}

Tuple tuple_in(nlattr* attribute) {
  Tuple tuple;
  std::array<nlattr*, CTA_TUPLE_MAX + 1> parts{};
  std::array<nlattr*, CTA_IP_MAX + 1> ip{};
  std::array<nlattr*, CTA_PROTO_MAX + 1> proto{};
  if (attribute == nullptr || nla_parse_nested(parts.data(), CTA_TUPLE_MAX, attribute, nullptr) < 0) return tuple;
  if (parts[CTA_TUPLE_IP] && nla_parse_nested(ip.data(), CTA_IP_MAX, parts[CTA_TUPLE_IP], nullptr) == 0) {
    tuple.source = address_of_attribute(ip[CTA_IP_V4_SRC]);
    tuple.destination = address_of_attribute(ip[CTA_IP_V4_DST]);
    tuple.source6 = address6_of_attribute(ip[CTA_IP_V6_SRC]);
    tuple.destination6 = address6_of_attribute(ip[CTA_IP_V6_DST]);
  }
  if (parts[CTA_TUPLE_PROTO] && nla_parse_nested(proto.data(), CTA_PROTO_MAX, parts[CTA_TUPLE_PROTO], nullptr) == 0) {
    if (proto[CTA_PROTO_NUM]) tuple.protocol = nla_get_u8(proto[CTA_PROTO_NUM]);
    if (proto[CTA_PROTO_DST_PORT]) tuple.destination_port = ntohs(nla_get_u16(proto[CTA_PROTO_DST_PORT]));
  }
  return tuple;
}

bool is_chosen(const Tuple& original, const Tuple& reply, const FlowChoice& choice) {
  if (!original.destination6.empty()) {
    const auto vip = choice.remaining.find(original.destination6);
    return vip != choice.remaining.end() && !vip->second.contains(reply.source6);
  }
  if (choice.tasks.contains(original.source) || choice.tasks.contains(reply.source)) return true;
  if (choice.targets.contains(reply.source)) return true;
  if (original.protocol != protocol_number(PortConfig::UDP)) return false;
  const auto port = choice.ports.find({PortConfig::UDP, original.destination_port});
  return port != choice.ports.end() && (reply.source == original.destination || reply.source == port->second);
}

Message flow_message(std::uint8_t family, int type, int flags) {
  nfgenmsg header{};
  header.nfgen_family = family;
  header.version = NFNETLINK_V0;
  Message message{(NFNL_SUBSYS_CTNETLINK << 8) | type, flags};
  message.header(header);
  return message;
}

Message deletion(std::uint8_t family, const Entry& entry) {
  Message message = flow_message(family, IPCTNL_MSG_CT_DELETE, 0);
  message.put_bytes(CTA_TUPLE_ORIG | NLA_F_NESTED, entry.original);
  if (!entry.id.empty()) message.put_bytes(CTA_ID, entry.id);
  if (!entry.zone.empty()) message.put_bytes(CTA_ZONE, entry.zone);
  return message;
}

// The kernel skips empty buckets for this. Before Linux 6.12 it refuses the incomplete tuple, and deletes nothing.
Message filtered_deletion(Ipv4 target) {
  constexpr std::uint32_t kMatchSource = 1;  // CTA_FILTER_F_CTA_IP_SRC, which no public header has
  Message message = flow_message(AF_INET, IPCTNL_MSG_CT_DELETE, 0);
  message.nest(CTA_TUPLE_REPLY | NLA_F_NESTED, [&](Message& tuple) {
    tuple.nest(CTA_TUPLE_IP | NLA_F_NESTED, [&](Message& ip) { ip.put_u32(CTA_IP_V4_SRC, htonl(target.value)); });
  });
  message.nest(CTA_FILTER | NLA_F_NESTED,
               [](Message& filter) { filter.put_u32(CTA_FILTER_REPLY_FLAGS, kMatchSource); });
  return message;
}

}  // namespace

Result<Flows> Flows::open() {
  auto netlink = Netlink::open(NETLINK_NETFILTER);
  if (!netlink) return netlink.refusal();
  return Flows{*std::move(netlink)};
}

// A filter has one address. In a full table, two filtered deletions take longer than one listing.
Result<void> Flows::forget(const FlowChoice& choice) {
  if (const auto count = read_sysctl("net.netfilter.nf_conntrack_count"); count && *count == "0") return {};
  const bool fits_filter = choice.targets.size() == 1 && choice.tasks.empty() && choice.ports.empty();
  if (!fits_filter || !netlink_.request(filtered_deletion(*choice.targets.begin())))
    if (auto done = forget(AF_INET, choice); !done) return done;
  return choice.remaining.empty() ? Result<void>{} : forget(AF_INET6, choice);
}

Result<void> Flows::forget(std::uint8_t family, const FlowChoice& choice) {
  std::vector<Entry> entries;
  const auto listed = netlink_.dump(flow_message(family, IPCTNL_MSG_CT_GET, NLM_F_DUMP), [&](nlmsghdr* header) {
    std::array<nlattr*, CTA_MAX + 1> parts{};
    if (nlmsg_parse(header, sizeof(nfgenmsg), parts.data(), CTA_MAX, nullptr) < 0) return;
    if (!is_chosen(tuple_in(parts[CTA_TUPLE_ORIG]), tuple_in(parts[CTA_TUPLE_REPLY]), choice)) return;
    entries.push_back({bytes_of(parts[CTA_TUPLE_ORIG]), bytes_of(parts[CTA_ID]), bytes_of(parts[CTA_ZONE])});
  });
  if (!listed) return listed;
  for (const Entry& entry : entries) {
    const auto deleted = netlink_.request(deletion(family, entry));
    if (!deleted && deleted.refusal().code != Errc::not_found) return deleted;
  }
  return {};
}

}  // namespace skein::mesh
