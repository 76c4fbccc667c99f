// What the node and the leader must agree on about a node's shutdown (docs/dev/design/sessions.md). Pure.
#pragma once
#include <algorithm>
#include <cstdint>

#include "events/base/clock.h"
#include "events/domain/reasons.h"
#include "events/proto/state.pb.h"

namespace skein::node {

// Messages of the node's status.
inline constexpr const char* kNodeShutsDown = "node is shutting down";         // it is disconnected
inline constexpr const char* kNodeWasShuttingDown = "node was shutting down";  // it is down; its tasks may still stop
inline constexpr const char* kNodeHasShutDown = "node has shut down";          // it is down, and its machine is silent

inline bool is_shutting_down(const NodeStatus& status) {
  return status.state() == NodeStatus::DISCONNECTED && reasons::of(status) == NodeStatus::SHUTS_DOWN;
}

// From the node's notice until its daemon stops. A round of network changes reaches all nodes within 1.5 s.
inline constexpr std::int64_t kShutdownNotice_ns = 2 * kSecondNs;
// A daemon that needs longer to stop is ended as by a crash.
inline constexpr std::int64_t kDaemonStopMax_ns = 5 * kSecondNs;
// From the end of the session until all containers have got their stop signals.
inline constexpr std::int64_t kStopSignalsSent_ns = kDaemonStopMax_ns + 3 * kSecondNs;
// systemd powers off by force after 30 minutes.
inline constexpr std::int64_t kShutdownGraceMax_ns = 900 * kSecondNs;

// How long a container may take after its stop signal. A negative grace period has no end of its own.
inline std::int64_t shutdown_grace_ns(const ContainerSpec& spec, std::int64_t max_ns = kShutdownGraceMax_ns) {
  const std::int64_t own_ns = spec.has_stop_grace_ns() ? spec.stop_grace_ns() : 10 * kSecondNs;
  return own_ns < 0 ? max_ns : std::min(own_ns, max_ns);
}

}  // namespace skein::node
