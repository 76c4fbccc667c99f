// Which records the leader proposes to drop next (docs/dev/design/retention.md). Pure; any thread.
#pragma once
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "events/proto/state.pb.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

// Only tests use other numbers.
struct RetentionRules {
  std::uint64_t span = kSegmentRecords;  // records that are archived and dropped together; a power of two
  std::uint64_t spans_at_once = 32;      // bounds how long a step occupies the disk's second thread
  std::uint64_t spans_per_state = 64;    // so often a file of the archive has a state
  std::uint64_t kept_min = 10'000;       // records
  std::chrono::seconds look{10};         // how often the leader looks, and how long settings must be unchanged
  std::chrono::seconds patience{300};    // a step that takes longer is reported
};

struct LogMeasure {
  std::uint64_t last = 0;        // committed
  std::uint64_t last_aged = 0;   // the newest record that is older than log.keep-age
  std::uint64_t used_bytes = 0;  // as LogStatus has them
};

struct DropPlan {
  std::uint64_t last = 0;    // to drop; that of Cluster.dropped if nothing is to be done
  std::string_view setting;  // that asks for it
  std::string held_by;       // what keeps records that the setting would drop; empty: nothing
};

DropPlan plan_drop(const Cluster& cluster, const LogMeasure& log, const RetentionRules& rules);

}  // namespace skein
