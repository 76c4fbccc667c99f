#include "netmesh/plan/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "events/base/fnv.h"
#include "netmesh/plan/address_bytes.h"

namespace skein::mesh {
namespace {

constexpr char kOverlaySpacePrefix[] = "net-";

std::string mac(std::uint8_t second, Ipv4 address) {
  const auto octet = [&](unsigned shift) { return static_cast<std::uint8_t>(address.value >> shift); };
  return format_mac({0x02, second, octet(24), octet(16), octet(8), octet(0)});
}

}  // namespace

std::string overlay_space(const std::string& network_id) { return kOverlaySpacePrefix + network_id; }

bool is_overlay_space(std::string_view space) { return space.starts_with(kOverlaySpacePrefix); }

std::string leg_name(std::size_t number) { return fmt::format("eth{}", number); }

std::string task_link_name(const std::string& space) {
  const std::size_t skip = is_overlay_space(space) ? std::string_view{kOverlaySpacePrefix}.size() : 0;
  return kTaskLinkPrefix + space.substr(skip, 12);
}

// FNV-1a: the same in every build, for links outlive the daemon.
std::string node_leg_name(const std::string& space, const std::string& network_id, bool isolated) {
  const std::uint64_t hash = fnv1a(space + "/" + network_id);
  return fmt::format("{}{:012x}", isolated ? kTaskLinkPrefix : kNodeLegPrefix, hash >> 16U);
}

bool is_our_link_name(std::string_view link) {
  return link == kBridgeLink || link == kOverlayBridge || link == kOverlayVxlan || link.starts_with(kTaskLinkPrefix) ||
         link.starts_with(kNodeLegPrefix);
}

bool is_usable_task_id(const TaskId& task) {
  const auto usable = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
  };
  return !task.empty() && task.str().size() <= 64 && std::all_of(task.str().begin(), task.str().end(), usable);
}

std::string mac_of(Ipv4 address) { return mac(0x42, address); }

Ipv4 address_of(const std::string& mac) {
  std::uint32_t value = 0;
  if (!mac.starts_with("02:42:") || mac.size() != 17) return {};
  for (std::size_t at = 6; at < mac.size(); at += 3) {
    std::uint32_t octet = 0;
    std::from_chars(mac.data() + at, mac.data() + at + 2, octet, 16);
    value = value << 8U | octet;
  }
  return {value};
}

std::string router_mac(Ipv4 node) { return mac(0x43, node); }

}  // namespace skein::mesh
