#include "netmesh/kernel/ipvs.h"

#include <arpa/inet.h>
#include <linux/genetlink.h>
#include <linux/ip_vs.h>

#include <array>
#include <string>

#include "netmesh/kernel/attributes.h"

namespace skein::mesh {
namespace {

constexpr std::size_t kAddressBytes = 16;  // room for IPv6

std::string padded(Ipv4 address) {
  std::string bytes = network_order(address);
  bytes.resize(kAddressBytes);
  return bytes;
}

Ipv4 padded_address(const nlattr* attribute) {
  if (attribute == nullptr || nla_len(attribute) < 4) return {};
  std::uint32_t raw = 0;
  std::copy_n(static_cast<const char*>(nla_data(attribute)), sizeof raw, reinterpret_cast<char*>(&raw));
  return {ntohl(raw)};
}

std::uint32_t number(const nlattr* attribute) { return attribute == nullptr ? 0 : nla_get_u32(attribute); }
std::uint16_t port_in(const nlattr* attribute) { return attribute == nullptr ? 0 : ntohs(nla_get_u16(attribute)); }

PortConfig::Protocol protocol_of(std::uint16_t number) {
  for (const auto protocol : {PortConfig::UDP, PortConfig::SCTP}) {
    if (protocol_number(protocol) == number) return protocol;
  }
  return PortConfig::TCP;
}

void put_service(Message& message, const VirtualService& service, bool whole) {
  message.nest(IPVS_CMD_ATTR_SERVICE, [&](Message& m) {
    m.put_u16(IPVS_SVC_ATTR_AF, AF_INET);
    if (service.mark != 0) {
      m.put_u32(IPVS_SVC_ATTR_FWMARK, service.mark);
    } else {
      m.put_u16(IPVS_SVC_ATTR_PROTOCOL, static_cast<std::uint16_t>(protocol_number(service.port.protocol)));
      m.put_bytes(IPVS_SVC_ATTR_ADDR, padded(service.address));
      m.put_u16(IPVS_SVC_ATTR_PORT, htons(service.port.number));
    }
    if (!whole) return;
    const ip_vs_flags flags{0, ~0U};
    m.put(IPVS_SVC_ATTR_SCHED_NAME, "rr");
    m.put_bytes(IPVS_SVC_ATTR_FLAGS, {reinterpret_cast<const char*>(&flags), sizeof flags});
    m.put_u32(IPVS_SVC_ATTR_TIMEOUT, 0).put_u32(IPVS_SVC_ATTR_NETMASK, ~0U);
  });
}

void put_backend(Message& message, const Backend& backend, std::uint32_t weight) {
  message.nest(IPVS_CMD_ATTR_DEST, [&](Message& m) {
    m.put_u16(IPVS_DEST_ATTR_ADDR_FAMILY, AF_INET).put_bytes(IPVS_DEST_ATTR_ADDR, padded(backend.address));
    m.put_u16(IPVS_DEST_ATTR_PORT, htons(backend.port));
    m.put_u32(IPVS_DEST_ATTR_FWD_METHOD, IP_VS_CONN_F_MASQ).put_u32(IPVS_DEST_ATTR_WEIGHT, weight);
    m.put_u32(IPVS_DEST_ATTR_U_THRESH, 0).put_u32(IPVS_DEST_ATTR_L_THRESH, 0);
  });
}

// The attributes of the one object in an answer.
template <std::size_t Size>
std::array<nlattr*, Size> parts_of(nlmsghdr* header, int kind) {
  std::array<nlattr*, Size> parts{};
  std::array<nlattr*, IPVS_CMD_ATTR_MAX + 1> top{};
  if (nlmsg_parse(header, sizeof(genlmsghdr), top.data(), IPVS_CMD_ATTR_MAX, nullptr) == 0 && top[kind] != nullptr) {
    nla_parse_nested(parts.data(), Size - 1, top[kind], nullptr);
  }
  return parts;
}

}  // namespace

Result<Ipvs> Ipvs::open() {
  auto netlink = Netlink::open(NETLINK_GENERIC);
  if (!netlink) return netlink.refusal();
  const auto family = netlink->family("IPVS");
  if (!family) return family.refusal();
  return Ipvs{*std::move(netlink), *family};
}

Message Ipvs::message(int command, int flags) const {
  Message message{family_, flags};
  genlmsghdr header{};
  header.cmd = static_cast<unsigned char>(command);
  header.version = IPVS_GENL_VERSION;
  message.header(header);
  return message;
}

Result<std::set<VirtualService>> Ipvs::list() {
  std::set<VirtualService> found;
  const auto listed = netlink_.dump(message(IPVS_CMD_GET_SERVICE, NLM_F_DUMP), [&](nlmsghdr* header) {
    const auto parts = parts_of<IPVS_SVC_ATTR_MAX + 1>(header, IPVS_CMD_ATTR_SERVICE);
    if (const std::uint32_t mark = number(parts[IPVS_SVC_ATTR_FWMARK]); mark != 0) {
      found.insert({mark, {}, {}});
    } else if (parts[IPVS_SVC_ATTR_PROTOCOL] != nullptr) {
      const PortKey port{protocol_of(nla_get_u16(parts[IPVS_SVC_ATTR_PROTOCOL])), port_in(parts[IPVS_SVC_ATTR_PORT])};
      found.insert({0, padded_address(parts[IPVS_SVC_ATTR_ADDR]), port});
    }
  });
  if (!listed) return listed.refusal();
  return found;
}

Result<VirtualServices> Ipvs::read() {
  const auto found = list();
  if (!found) return found.refusal();
  VirtualServices services;
  for (const VirtualService& service : *found) {
    auto backends = read_backends(service);
    if (!backends) return backends.refusal();
    services[service] = *std::move(backends);
  }
  return services;
}

Result<Weights> Ipvs::read_backends(const VirtualService& service) {
  Weights weights;
  Message ask = message(IPVS_CMD_GET_DEST, NLM_F_DUMP);
  put_service(ask, service, false);
  const auto listed = netlink_.dump(ask, [&](nlmsghdr* header) {
    const auto parts = parts_of<IPVS_DEST_ATTR_MAX + 1>(header, IPVS_CMD_ATTR_DEST);
    const Backend backend{padded_address(parts[IPVS_DEST_ATTR_ADDR]), port_in(parts[IPVS_DEST_ATTR_PORT])};
    weights[backend] = number(parts[IPVS_DEST_ATTR_WEIGHT]);
  });
  if (!listed) return listed.refusal();
  return weights;
}

Result<void> Ipvs::edit(const VirtualServices& fresh, const std::set<VirtualService>& gone) {
  const auto seen = list();
  if (!seen) return seen.refusal();
  for (const VirtualService& service : gone) {
    if (!seen->contains(service)) continue;
    Message drop = message(IPVS_CMD_DEL_SERVICE, 0);
    put_service(drop, service, false);
    if (auto dropped = netlink_.request(drop); !dropped) return dropped;
  }
  for (const auto& [service, weights] : fresh) {
    if (!seen->contains(service)) {
      Message add = message(IPVS_CMD_NEW_SERVICE, 0);
      put_service(add, service, true);
      if (auto added = netlink_.request(add); !added) return added;
    }
    const auto have = read_backends(service);
    if (!have) return have.refusal();
    if (auto adapted = adapt(service, weights, *have); !adapted) return adapted;
  }
  return {};
}

Result<void> Ipvs::adapt(const VirtualService& service, const Weights& wanted, const Weights& seen) {
  const auto notify = [&](int command, const Backend& backend, std::uint32_t weight) {
    Message message = this->message(command, 0);
    put_service(message, service, false);
    put_backend(message, backend, weight);
    return netlink_.request(message);
  };
  for (const auto& [backend, weight] : seen) {
    if (wanted.contains(backend)) continue;
    if (auto done = notify(IPVS_CMD_DEL_DEST, backend, 0); !done) return done;
  }
  for (const auto& [backend, weight] : wanted) {
    const auto have = seen.find(backend);
    if (have != seen.end() && have->second == weight) continue;
    if (auto done = notify(have == seen.end() ? IPVS_CMD_NEW_DEST : IPVS_CMD_SET_DEST, backend, weight); !done)
      return done;
  }
  return {};
}

Balancer probe_balancer() { return Ipvs::open() ? Balancer::ipvs : Balancer::nftables; }

}  // namespace skein::mesh
