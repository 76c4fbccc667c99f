// JumpWatch: finds the jumps forward of the cluster's time by comparing it with the monotonic clock. Jumps that follow
// each other within a day add up. Pure: readings of the clocks are handed in.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "actors/plan/node/cluster_time.h"
#include "events/base/clock_jump.h"

namespace skein::plan {

class JumpWatch {
 public:
  explicit JumpWatch(ClockReading start) : trusted_offset_ns_{start.offset_ns()}, latest_{start} {}

  // True if the time has jumped, in either direction.
  bool note(ClockReading now) {
    if (std::abs(now.offset_ns() - latest_.offset_ns()) <= kClockTolerance_ns) return false;
    if (now.steady_ns - latest_.steady_ns >= kClockCorrectionTime_ns) trusted_offset_ns_ = latest_.offset_ns();
    trusted_offset_ns_ = std::min(trusted_offset_ns_, now.offset_ns());
    latest_ = now;
    return true;
  }
  ClockJump jump() const { return {latest_.offset_ns() - trusted_offset_ns_, latest_.wall_ns}; }

 private:
  std::int64_t trusted_offset_ns_;  // from before the jumps
  ClockReading latest_;             // the first reading after the last jump
};

}  // namespace skein::plan
