// Time for the machines that keep volumes on a node: the present with the next deadline, and retries. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "events/base/clock.h"

namespace skein::plan {

inline constexpr std::int64_t kReplicaNever = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t kReplicaLongAgo = std::numeric_limits<std::int64_t>::min() / 2;
inline constexpr std::int64_t kQuickRetryNs = 100'000'000;
// The tasks of a move may stop after a round as short as this, or after so many rounds.
inline constexpr std::int64_t kShortRoundNs = kSecondNs;
inline constexpr int kMoveRoundsMax = 4;
// Of the attempts to send a snapshot that fail in a row, each third is of the whole snapshot.
inline constexpr int kSendsPerWholeSend = 3;
// A move fails after so many failures in a row, or when it has waited for so long.
inline constexpr int kMoveFailuresMax = 3;
inline constexpr std::int64_t kMoveWaitNs = 30 * kSecondNs;

struct ReplicaTime {
  std::int64_t now_ns = 0;  // steady
  std::int64_t wall_ns = 0;
  std::int64_t next_ns = kReplicaNever;  // the earliest time that reached() has denied: the machine needs a step then

  bool reached(std::int64_t at_ns) {
    if (now_ns >= at_ns) return true;
    next_ns = std::min(next_ns, at_ns);
    return false;
  }
};

// The failures in a row of one kind of job.
struct JobRetry {
  int failures = 0;
  std::int64_t first_ns = 0;
  std::int64_t at_ns = kReplicaLongAgo;  // of the next attempt
  std::string error;

  void failed(std::string why, std::int64_t now_ns, std::int64_t wait_max_ns = 30 * kSecondNs) {
    if (failures == 0) first_ns = now_ns;
    at_ns = now_ns + std::min(kQuickRetryNs << std::min(failures, 16), wait_max_ns);
    ++failures;
    error = std::move(why);
  }
  // Forgets the failures of a job that is not needed.
  bool is_due(bool is_needed, ReplicaTime& time) {
    if (!is_needed) *this = {};
    return is_needed && time.reached(at_ns);
  }
};

}  // namespace skein::plan
