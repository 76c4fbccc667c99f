// AgeClock: the time by which records count as old. It is the cluster's time without its recent jumps forward, so that
// a wrong clock can be corrected before records are dropped. Pure: readings of the clocks are handed in.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "actors/plan/node/cluster_time.h"

namespace skein {

class AgeClock {
 public:
  // `start` has the time of the log's last record: a manager cannot tell the time that it was off from a jump.
  explicit AgeClock(plan::ClockReading start) : offset_ns_{start.offset_ns()}, latest_{start} {}

  // A jump counts when it has lasted for `age_ns`, or for a day.
  WallTime advance(plan::ClockReading now, std::int64_t age_ns) {
    if (std::abs(now.offset_ns() - latest_.offset_ns()) > plan::kClockTolerance_ns) latest_ = now;
    if (now.offset_ns() < offset_ns_ || now.steady_ns - latest_.steady_ns >= std::min(age_ns, kDelayMax_ns))
      offset_ns_ = now.offset_ns();
    return {now.steady_ns + offset_ns_};
  }

 private:
  static constexpr std::int64_t kDelayMax_ns = 86'400 * kSecondNs;

  std::int64_t offset_ns_;     // this clock minus the monotonic one
  plan::ClockReading latest_;  // the first reading after the last jump
};

}  // namespace skein
