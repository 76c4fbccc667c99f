// The port to which the proxy of a route connects: the task's port XOR a mask of its service, which the task's rules
// undo. So an outdated proxy finds a closed port at a task of another service that has got the address since.
// Nodes of all releases must compute the same numbers.
#pragma once
#include <cstdint>
#include <string_view>

#include "events/base/fnv.h"

namespace skein {

// Never 0.
constexpr std::uint16_t route_port_mask(std::string_view service_id) {
  return static_cast<std::uint16_t>(1 + fnv1a(service_id) % UINT16_MAX);
}

// A port that equals the mask would give 0, so it stays.
constexpr std::uint32_t masked_port(std::uint32_t port, std::uint16_t mask) {
  return port == mask ? port : port ^ mask;
}

}  // namespace skein
