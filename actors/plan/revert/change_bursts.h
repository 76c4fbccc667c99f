// Bursts: the commands that one `docker stack deploy`, `stack rm` or other call of a client has made.
//
// The log does not say where one call ends, so this is a heuristic. A new burst begins after a pause of kBurstPauseNs;
// with another user, program, node, reason or revert; where the order of a deployment or a removal is broken; and at
// the longest pause between two changes of the same object. Pure: any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "actors/plan/revert/revert_state.h"
#include "events/base/clock.h"
#include "events/proto/record.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kBurstPauseNs = 10 * kSecondNs;

// A command of a user for a service, network, secret or config.
struct UserCommand {
  std::uint64_t index = 0;
  std::int64_t at_ns = 0;
  Origin origin = {};
  ObjectName object = {};
  bool removes = false;
  bool has_effect = true;  // false: it has set the same spec again
};

// Whether `later`, the next change after `earlier`, begins a new burst, as far as these two tell.
bool begins_burst(const UserCommand& earlier, const UserCommand& later);

// `changes`: in the order of the log. The bursts point into it.
std::vector<std::span<const UserCommand>> bursts_of(std::span<const UserCommand> changes);

}  // namespace skein::plan
