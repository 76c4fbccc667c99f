#include "netmesh/plan/transport_problem.h"

#include <fmt/format.h>

namespace skein::mesh {

std::string transport_problem(const Overlay& overlay, bool with_ipv6, Ipv4 translated) {
  const std::string& name = overlay.network->spec().name();
  // ESP covers the checksum of UDP, which NAT would have to correct.
  if (overlay.uses_ipsec && !translated.none())
    return fmt::format("network {}: encrypted overlays do not work through NAT, and no link of this node has {}", name,
                       translated.text());
  if (!with_ipv6 || overlay.mtu >= kLeastIpv6Mtu) return {};
  return fmt::format(
      "network {}: its tasks have an MTU of {}, and IPv6 needs {}; create it without IPv6, or with a larger "
      "com.docker.network.driver.mtu",
      name, overlay.mtu, kLeastIpv6Mtu);
}

}  // namespace skein::mesh
