// ClockJump: a jump forward of the cluster's time. Whatever deletes data because of its age counts the jump only after
// a delay, so that a wrong clock can be corrected first (docs/dev/design/time.md). Pure.
#pragma once
#include <algorithm>
#include <cstdint>

#include "events/base/clock.h"

namespace skein {

inline constexpr std::int64_t kClockCorrectionTime_ns = 86'400 * kSecondNs;

// How long a jump must last before it counts towards a lifetime.
constexpr std::int64_t jump_delay_ns(std::int64_t lifetime_ns) {
  return std::min(lifetime_ns, kClockCorrectionTime_ns);
}

struct ClockJump {
  std::int64_t by_ns = 0;
  std::int64_t to_ns = 0;  // the time right after it

  // When a lifetime ends that has begun at `since_ns`, before or after the jump.
  std::int64_t expiry_ns(std::int64_t since_ns, std::int64_t lifetime_ns) const {
    const std::int64_t end_ns = since_ns + lifetime_ns;
    return end_ns + std::clamp<std::int64_t>(to_ns + jump_delay_ns(lifetime_ns) - end_ns, 0, by_ns);
  }
  // The same for a search by date: what has begun `lifetime_ns` before the result has expired at `now`.
  WallTime counted(WallTime now, std::int64_t lifetime_ns) const {
    return {now.ns < to_ns + jump_delay_ns(lifetime_ns) ? now.ns - by_ns : now.ns};
  }
};

}  // namespace skein
