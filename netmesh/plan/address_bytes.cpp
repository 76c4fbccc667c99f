#include "netmesh/plan/address_bytes.h"

#include <arpa/inet.h>

namespace skein::mesh {

std::string network_order(Ipv4 address) {
  const std::uint32_t raw = htonl(address.value);
  return {reinterpret_cast<const char*>(&raw), sizeof raw};
}

bool is_v6(const std::string& address) { return address.find(':') != std::string::npos; }

std::string network_order(const std::string& address) {
  std::string bytes(is_v6(address) ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  CHECK(::inet_pton(is_v6(address) ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) == 1, "not an address");
  return bytes;
}

std::string format_mac(const std::array<std::uint8_t, 6>& octets) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string text(3 * octets.size() - 1, ':');
  for (std::size_t at = 0; at < octets.size(); ++at) {
    text[3 * at] = kDigits[octets[at] >> 4U];
    text[3 * at + 1] = kDigits[octets[at] & 15U];
  }
  return text;
}

}  // namespace skein::mesh
