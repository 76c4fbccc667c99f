// StallWatch: whether a service that has not converged still gets on. Its restart policy may never give a task up, and
// the scheduler never does. Pure; time is handed in.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "tools/skein/format/progress.h"

namespace skein::cli {

struct Stall {
  enum class Kind : std::uint8_t { none, waits_for_service, stalled };
  Kind kind = Kind::none;
  std::string why = {};
  std::int64_t failed_at_ns = 0;  // of the last task that has failed; 0: none has, and no other service can help
};

class StallWatch {
 public:
  Stall look(const Seen& seen, WallTime now);

 private:
  Stall look_at_failures(const Seen& seen);

  // The ids and times of early ends, by slot and node. The history of tasks may be too short for them.
  std::map<std::pair<std::uint64_t, std::string>, std::map<std::string, std::int64_t>> failures_;
  std::optional<WallTime> unplaced_since_;
  std::int64_t first_look_ns_ = 0;  // by the cluster's clock
};

// The error of an up-to-date task that has failed soon after its start, and after that time; empty: there is none.
std::string early_failure_since(const Seen& seen, std::int64_t since_ns);
// The error of the newest task that has failed with this spec version or a later one; empty: there is none.
std::string newest_failure(const Seen& seen, std::uint64_t spec_version);

}  // namespace skein::cli
