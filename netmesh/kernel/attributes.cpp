#include "netmesh/kernel/attributes.h"

#include <arpa/inet.h>

#include <array>
#include <cstdio>

namespace skein::mesh {

std::string mac_bytes(const std::string& text) {
  std::array<unsigned, 6> b{};
  const int read = std::sscanf(text.c_str(), "%x:%x:%x:%x:%x:%x", &b[0], &b[1], &b[2], &b[3], &b[4], &b[5]);
  CHECK(read == 6, "malformed MAC");
  std::string bytes;
  for (const unsigned octet : b) bytes.push_back(static_cast<char>(octet));
  return bytes;
}

std::string mac_text(const nlattr* attribute) {
  if (attribute == nullptr || nla_len(attribute) != 6) return {};
  const auto* b = static_cast<const unsigned char*>(nla_data(attribute));
  return format_mac({b[0], b[1], b[2], b[3], b[4], b[5]});
}

Ipv4 host_order(const nlattr* attribute) {
  return attribute == nullptr || nla_len(attribute) != 4 ? Ipv4{} : Ipv4{ntohl(nla_get_u32(attribute))};
}

std::string address_text(const nlattr* attribute) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (attribute == nullptr) return {};
  if (nla_len(attribute) != sizeof(in6_addr)) return host_order(attribute).text();  // inet_ntop is much slower
  return ::inet_ntop(AF_INET6, nla_data(attribute), text.data(), text.size()) == nullptr ? "" : text.data();
}

int index_in(const nlattr* attribute) { return attribute == nullptr ? 0 : static_cast<int>(nla_get_u32(attribute)); }

}  // namespace skein::mesh
