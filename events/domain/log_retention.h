// The retention of the log: which of its oldest records may be dropped. Part of the cluster aggregate: Cluster.dropped.
//
//   the leader's proposal -> RecordsDropped
//
// Tags and reverts belong to the same aggregate, so none can be created for a moment while that is being dropped.
// Pure: any thread.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::log_retention {

struct Settings {
  std::int64_t age_ns = 0;  // 0: off
  std::int64_t bytes = 0;   // 0: off
  std::string archive;      // empty: off
  bool drops() const { return age_ns > 0 || bytes > 0; }
  bool operator==(const Settings&) const = default;
};
Settings settings_of(const Cluster& state);

// The oldest moment that has to stay readable. Records up to `index` may be dropped, because the state there is kept.
struct Hold {
  std::uint64_t index = 0;
  std::string by;  // for people: "the tag before-upgrade"
};
std::optional<Hold> oldest_hold(const Cluster& state);

// `planned_with`: the settings by which the leader has chosen and archived the records. Refused (conflict): they have
// changed since, the records do not follow those that were dropped before, or they are held.
Result<Decision> decide(const Cluster& state, const RecordsDropped& proposed, const Settings& planned_with);
void evolve(Cluster& state, const RecordsDropped& dropped);

// For a question about dropped records (not_found): names the first record that is kept, and the archive.
Refusal refusal(const Cluster& state);

}  // namespace skein::log_retention
