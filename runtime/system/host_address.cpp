#include "runtime/system/host_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <vector>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

struct Found {
  std::string address, interface;
  bool global = false;     // others may reach it
  bool has_subnet = true;  // it is not a /32
};

bool is_link_local(const in_addr& address) { return (ntohl(address.s_addr) >> 16) == 0xA9FE; }

// Those that containers use, ours and Docker's.
bool is_for_containers(const std::string& interface) {
  constexpr std::size_t kWithNetworkId = 15;
  return interface.starts_with("sk") || interface.starts_with("docker") ||
         (interface.starts_with("br-") && interface.size() == kWithNetworkId);
}

// By its driver's name: a bridge, a VPN, a VLAN and the like. /sys may be that of another network namespace.
bool is_virtual(const std::string& interface) {
  constexpr std::array<std::string_view, 11> kDrivers{
      "802.1Q VLAN Support", "bonding", "bridge", "dummy", "ipvlan",   "macvlan",
      "openvswitch",         "tun",     "veth",   "vxlan", "wireguard"};
  const UniqueFd socket{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ethtool_drvinfo info{};
  info.cmd = ETHTOOL_GDRVINFO;
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&info);
  if (::ioctl(socket.get(), SIOCETHTOOL, &request) != 0) return true;  // a tunnel without a driver
  return std::ranges::find(kDrivers, std::string_view{info.driver}) != kDrivers.end();
}

std::vector<Found> addresses() {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner{list, &freeifaddrs};
  std::vector<Found> found;
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    if (at->ifa_addr == nullptr || at->ifa_addr->sa_family != AF_INET) continue;
    char text[INET_ADDRSTRLEN];
    const in_addr& address = reinterpret_cast<const sockaddr_in*>(at->ifa_addr)->sin_addr;
    if (inet_ntop(AF_INET, &address, text, sizeof text) == nullptr) continue;
    const bool global = (at->ifa_flags & IFF_LOOPBACK) == 0 && (at->ifa_flags & IFF_UP) != 0 && !is_link_local(address);
    const auto* mask = reinterpret_cast<const sockaddr_in*>(at->ifa_netmask);
    found.push_back({text, at->ifa_name, global, mask == nullptr || mask->sin_addr.s_addr != INADDR_NONE});
  }
  return found;
}

bool is_ip(const std::string& text) {
  unsigned char bytes[16];
  return inet_pton(AF_INET, text.c_str(), bytes) == 1 || inet_pton(AF_INET6, text.c_str(), bytes) == 1;
}

Refusal cannot_choose(const Found& one, const Found& other) {
  const bool same = one.interface == other.interface;
  return {Errc::invalid,
          "could not choose an IP address to advertise since this system has multiple addresses on " +
              (same ? "interface " + one.interface + " (" + one.address + " and " + other.address + ")"
                    : "different interfaces (" + one.address + " on " + one.interface + " and " + other.address +
                          " on " + other.interface + ")"),
          Detail::no_advertise_address};
}

Refusal no_address(const std::string& typed, AddressFor purpose) {
  const std::string neither = "; '" + typed + "' is neither";
  switch (purpose) {
    case AddressFor::listening:
      return {Errc::invalid,
              "listen address must be an IP address or network interface (with optional port number)" + neither};
    case AddressFor::advertising:
      return {
          Errc::invalid,
          "advertise address must be a non-zero IP address or network interface (with optional port number)" + neither};
    case AddressFor::data_path:
      break;
  }
  return {Errc::invalid, "data path address must be a non-zero IP address or network interface" + neither};
}

}  // namespace

HostPort split_host_port(const std::string& typed) {
  const auto colon = typed.rfind(':');
  const bool has_port = colon != std::string::npos && (typed.find(':') == colon || typed[colon - 1] == ']');
  std::string host = has_port ? typed.substr(0, colon) : typed;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return {std::move(host), has_port ? typed.substr(colon + 1) : std::string{}};
}

std::string join_host_port(const std::string& host, const std::string& port) {
  return host.find(':') == std::string::npos ? host + ":" + port : "[" + host + "]:" + port;
}

Result<std::string> choose_address() {
  std::vector<Found> found = addresses();
  std::erase_if(found, [](const Found& one) { return !one.global || is_for_containers(one.interface); });
  if (found.empty()) return invalid("could not find the system's IP address", Detail::no_advertise_address);
  const auto is_on_virtual = [](const Found& one) { return is_virtual(one.interface); };
  if (!std::ranges::all_of(found, is_on_virtual)) std::erase_if(found, is_on_virtual);  // as in Docker
  if (found.size() > 1) return cannot_choose(found[0], found[1]);
  return found.front().address;
}

Result<std::string> resolve_address(const std::string& host, AddressFor purpose) {
  std::vector<Found> found = addresses();
  std::erase_if(found, [&host](const Found& one) { return one.interface != host; });
  if (found.size() > 1)
    return Refusal{Errc::invalid, "interface " + host + " has more than one IPv4 address (" + found[0].address +
                                      " and " + found[1].address + ")"};
  if (!found.empty()) return found.front().address;
  if (if_nametoindex(host.c_str()) != 0)
    return Refusal{Errc::invalid, "interface " + host + " has no usable IPv4 address"};
  const bool zero = host == "0.0.0.0" || host == "::";
  if (!is_ip(host) || (zero && purpose != AddressFor::listening)) return no_address(host, purpose);
  return host;
}

bool is_first_address(const std::string& address, const std::string& interface) {
  const UniqueFd socket{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  in_addr expected{};
  return socket && ::ioctl(socket.get(), SIOCGIFADDR, &request) == 0 &&
         inet_pton(AF_INET, address.c_str(), &expected) == 1 &&
         reinterpret_cast<const sockaddr_in*>(&request.ifr_addr)->sin_addr.s_addr == expected.s_addr;
}

std::optional<std::string> lasting_address(const std::string& interface) {
  std::vector<Found> found = addresses();
  std::erase_if(found,
                [&](const Found& one) { return one.interface != interface || one.address.starts_with("169.254."); });
  if (found.size() > 1) std::erase_if(found, [](const Found& one) { return !one.has_subnet; });
  if (found.size() != 1) return std::nullopt;
  return found.front().address;
}

std::string interface_of(const std::string& address) {
  const std::vector<Found> found = addresses();
  const auto at = std::find_if(found.begin(), found.end(), [&](const Found& one) { return one.address == address; });
  return at == found.end() ? std::string{} : at->interface;
}

}  // namespace skein
