#include "actors/manager/snapshot_schedule.h"

#include <algorithm>

#include "events/views/view.h"

namespace skein {

SnapshotSchedule::Facts SnapshotSchedule::facts_of(const View& view) {
  const ClusterPtr cluster = view.cluster();
  return {view.index(), cluster ? cluster->spec().snapshot_interval() : 0,
          (view.task_count() + view.snapshot_items()) / 2};
}

SnapshotSchedule::Step SnapshotSchedule::folded(const Facts& facts) { return decide(facts, false); }

SnapshotSchedule::Step SnapshotSchedule::period_ended(const Facts& facts) {
  waits_ = false;
  return decide(facts, facts.index.value() < period_began_at_.value() + kBusyRecords);
}

SnapshotSchedule::Step SnapshotSchedule::decide(const Facts& facts, bool is_quiet) {
  const std::uint64_t records = facts.index.value() - saved_at_.value();
  if (records < std::max(facts.interval > 0 ? facts.interval : kDefaultInterval, facts.weight)) return Step::none;
  if (is_quiet || facts.weight < kLargeWeight || records >= kMostRecordsPerWeight * facts.weight) {
    saved_at_ = facts.index;
    return Step::save;
  }
  if (waits_) return Step::none;
  waits_ = true;
  period_began_at_ = facts.index;
  return Step::wait;
}

}  // namespace skein
