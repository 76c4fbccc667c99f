// The jobs of a VolumeReplica on its pool, of which one runs at a time.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/volume/replica.h"
#include "events/domain/volume.h"

namespace skein::plan {
namespace {

using PoolJobKind = PoolJob::Kind;
constexpr int kRoundsKept = 2;
constexpr int kReceivesBeforeMakingRoom = 2;  // that have failed in a row

void name_after(const VolumeSnapshot& requested, HeldSnapshot& snapshot) {
  snapshot.set_name(volume::snapshot_name(requested));
  snapshot.set_number(requested.number());
  snapshot.set_is_protected(volume::is_protected(requested));
}

// Of a snapshot that the order does not list. A copy can receive one before the order that lists it.
bool is_given_up(const ClusterVolume& volume, const HeldSnapshot& snapshot) {
  return snapshot.is_protected() ? volume::is_dropped(volume, snapshot.name())
                                 : snapshot.number() <= volume.last_snapshot();
}

}  // namespace

const HeldSnapshot* VolumeReplica::held(const std::string& name) const {
  const auto found = std::ranges::find(contents_.snapshots, name, &HeldSnapshot::name);
  return found == contents_.snapshots.end() ? nullptr : &*found;
}

// The first that this node is to take of its writable data.
const VolumeSnapshot* VolumeReplica::pending_snapshot(bool ends_epoch) const {
  for (const VolumeSnapshot& snapshot : volume().snapshots()) {
    if (snapshot.at_ns() != 0 || snapshot.node_id() != me_ || snapshot.epoch() != contents_.live_epoch) continue;
    if (volume::ends_epoch(snapshot) != ends_epoch || failed_snapshots_.contains(snapshot.number())) continue;
    if (held(volume::snapshot_name(snapshot)) == nullptr) return &snapshot;
  }
  return nullptr;
}

PoolJob VolumeReplica::job_of(PoolJobKind kind) const {
  PoolJob job;
  job.kind = kind;
  job.pool = pool_;
  job.epoch = kind == PoolJobKind::retire ? contents_.live_epoch : epoch_;
  return job;
}

// The newest snapshot is never dropped, so no name is used twice.
PoolJob VolumeReplica::round_job() const {
  PoolJob job = job_of(PoolJobKind::snapshot);
  job.only_if_changed = newest() != nullptr && newest()->epoch() == epoch_;
  job.snapshot.set_name(fmt::format("r{}-{}", epoch_, job.only_if_changed ? newest()->sequence() + 1 : 1));
  return job;
}

// ---- which job is next ---------------------------------------------------------------------------------------------

std::optional<PoolJob> VolumeReplica::next_pool_job(ReplicaTime& time) {
  const bool has_only_note = !has_order_ && is_known_ && !needs_look_ && !contents_.exists && may_have_note_;
  if (order_.discard() || (has_only_note && ignored_epoch_ == 0)) {
    const bool may_begin = !must_kill_ && !saving_ && sends_.empty();
    if (!retry_of(PoolJobKind::discard).is_due(!is_discarded_, time) || !may_begin) return std::nullopt;
    return job_of(PoolJobKind::discard);
  }
  retry_of(PoolJobKind::discard) = {};
  if (needs_look_) {
    if (!retry_of(PoolJobKind::look).is_due(true, time)) return std::nullopt;
    needs_look_ = false;
    return job_of(PoolJobKind::look);
  }
  if (!has_order_) {
    pool_retries_ = {};
    return std::nullopt;
  }
  if (std::optional<PoolJob> job = next_opening_job(time)) return job;
  if (std::optional<PoolJob> job = next_snapshot_job(time)) return job;

  PoolJob job = job_of(PoolJobKind::drop);
  job.names = unneeded_snapshots();
  if (!retry_of(PoolJobKind::drop).is_due(!job.names.empty(), time)) return std::nullopt;
  // From here on they are neither sent nor named to the owner.
  std::erase_if(contents_.snapshots, [&](const HeldSnapshot& snapshot) {
    return std::ranges::find(job.names, snapshot.name()) != job.names.end();
  });
  return job;
}

bool VolumeReplica::keeps_live() const {
  return owns() && volume().opening().reason() == VolumeOpening::FAILED_OVER && has_old_data() &&
         pending_snapshot(true) == nullptr;
}

bool VolumeReplica::may_take_over(ReplicaTime& time) const {
  return silence_.watched().empty() || order_.former_stopped() || silence_.outlasts_lease(time) ||
         time.reached(epoch_ns_ + volume::kSilentPeriods * options_.period_ns());
}

// Ends the data of an earlier epoch, and begins that of this one.
std::optional<PoolJob> VolumeReplica::next_opening_job(ReplicaTime& time) {
  const bool must_retire = has_old_data() && !keeps_live();
  const bool must_activate = owns() && volume().has_opening() && contents_.live_epoch != epoch_ && !must_retire;
  const bool retires = retry_of(PoolJobKind::retire).is_due(must_retire, time);
  const bool activates = retry_of(PoolJobKind::activate).is_due(must_activate, time);
  if (!retires && !activates) return std::nullopt;
  must_kill_ = must_kill_ || (has_old_data() && !users_are_killed_);
  if (must_kill_) return std::nullopt;

  PoolJob job = job_of(retires ? PoolJobKind::retire : PoolJobKind::activate);
  if (retires) {
    if (const VolumeSnapshot* const snapshot = pending_snapshot(true)) {
      name_after(*snapshot, job.snapshot);
      job.is_dated_by_data = snapshot->kind() == VolumeSnapshot::LEFT_BEHIND;  // its node may have been away for days
    }
    return job;
  }
  if (volume().opening().reason() != VolumeOpening::FAILED_OVER) {
    job.source = volume().opening().source();
    job.node_id = me_;
    job.home_index = order_.home_index();
    if (job.source.backup().empty()) return job;
    if (!fetch_) return std::nullopt;
    job.fetch = *fetch_;
    return job;
  }
  job.keeps_live = keeps_live();
  if ((!job.keeps_live && newest() == nullptr) || !may_take_over(time)) return std::nullopt;
  if (!job.keeps_live) job.source.set_snapshot(newest()->name());
  return job;
}

// The period is shorter than the interval by the time that a round takes, so that a copy is at most one interval old.
std::int64_t VolumeReplica::next_round_ns() const {
  const std::int64_t usual_ns = round_ns_ + std::max(options_.interval_ns - round_took_ns_, options_.interval_ns / 2);
  if (links_.empty()) return usual_ns;
  if (newest() == nullptr || newest()->epoch() != epoch_) return kReplicaLongAgo;
  if (!is_moving(VolumeMove::COPYING) || !move_.is_checked || move_.is_in_round || !move_.error.empty())
    return usual_ns;
  return move_.is_copied ? std::min(usual_ns, round_ns_ + kShortRoundNs) : kReplicaLongAgo;
}

std::optional<PoolJob> VolumeReplica::next_snapshot_job(ReplicaTime& time) {
  JobRetry& retry = retry_of(PoolJobKind::snapshot);
  if (!is_open() || links_.empty()) retry = {};
  if (!is_open() || volume().removing()) return std::nullopt;
  if (const VolumeSnapshot* const snapshot = pending_snapshot(false)) {
    purpose_ = Purpose::requested;
    PoolJob job = job_of(PoolJobKind::snapshot);
    name_after(*snapshot, job.snapshot);
    return job;
  }
  if (seal_retry_.is_due(must_seal() && !is_sealed_, time)) {
    purpose_ = Purpose::seal;
    PoolJob job = round_job();
    job.needs_unused = !writes_have_stopped_;
    return job;
  }
  if (move_.is_unused) return std::nullopt;
  if (is_moving(VolumeMove::STOPPING) && order_.idle() && move_.error.empty()) {
    if (!time.reached(move_.last_snapshot.at_ns)) return std::nullopt;
    purpose_ = Purpose::last;
    PoolJob job = round_job();
    job.needs_unused = true;
    return job;
  }
  if (!time.reached(std::max(next_round_ns(), retry.at_ns))) return std::nullopt;
  round_ns_ = time.now_ns;
  if (links_.empty()) return job_of(PoolJobKind::look);
  purpose_ = Purpose::round;
  return round_job();
}

// Until they have a snapshot of this epoch, owner and copies keep their rounds: any may be the one that both have.
std::vector<std::string> VolumeReplica::unneeded_snapshots() const {
  const bool tasks_wait = volume().has_opening() || volume().move().phase() == VolumeMove::STOPPING;
  if (newest() == nullptr || tasks_wait) return {};
  std::set<std::string> needed{newest()->name(), volume().move().restores().snapshot(), move_.delivered};
  for (const auto& [ticket, offer] : sends_) needed.insert({offer.snapshot().name(), offer.parent()});
  for (const auto& entry : links_) {
    const CopyLink& link = entry.second;
    if (link.ready_ns() == kReplicaLongAgo) needed.insert(began_with_.begin(), began_with_.end());
    const auto common = std::find_if(contents_.snapshots.rbegin(), contents_.snapshots.rend(),
                                     [&](const HeldSnapshot& snapshot) { return link.has(snapshot.name()); });
    if (common != contents_.snapshots.rend()) needed.insert(common->name());
  }
  std::vector<std::string> names;
  const bool keeps_all_rounds = newest()->epoch() != epoch_ && (owns() || is_copy());
  // An older round may fill the space that the next snapshot needs.
  const bool makes_room = is_copy() && failed_receives_ >= kReceivesBeforeMakingRoom;
  if (makes_room) needed.insert(offered_parent_);
  int rounds = 0;
  for (auto one = contents_.snapshots.rbegin(); one != contents_.snapshots.rend(); ++one) {
    const bool is_kept = one->number() == 0 ? !makes_room && (++rounds <= kRoundsKept || keeps_all_rounds)
                                            : listed_.contains(one->name()) || !is_given_up(volume(), *one);
    if (!is_kept && !needed.contains(one->name())) names.push_back(one->name());
  }
  return names;
}

// ---- results -------------------------------------------------------------------------------------------------------

void VolumeReplica::pool_job_ended(Result<PoolContents> result, std::int64_t now_ns) {
  const PoolJob job = *std::exchange(pool_job_, std::nullopt);
  if (!result) return pool_job_failed(job, result.refusal(), now_ns);
  retry_of(job.kind) = {};
  const std::string newest_before = newest() != nullptr ? newest()->name() : "";
  // The time of a copy stays constant while the volume is idle, and advances when that ends.
  if (newest() != nullptr && !result->snapshots.empty() && result->snapshots.back().name() != newest_before) {
    for (auto& [node_id, link] : links_)
      if (link.has(newest_before)) link.has_data_until(data_at_ns(*newest()));
  }
  set_contents(std::move(*result), now_ns);

  if (job.kind == PoolJobKind::discard) {
    is_discarded_ = order_.discard();
    may_have_note_ = needs_look_ = false;
    saved_.reset();
    save_retry_ = {};
    pool_retries_ = {};
  }
  if (job.keeps_live && job.epoch == epoch_) kept_live_at_ns_ = job_wall_ns_;
  if (job.kind == PoolJobKind::look || job.kind == PoolJobKind::snapshot) compared(job, newest_before, now_ns);
}

void VolumeReplica::pool_job_failed(const PoolJob& job, const Refusal& why, std::int64_t now_ns) {
  const bool is_mounted = why.code == Errc::conflict && job.needs_unused;
  needs_look_ = needs_look_ || !is_mounted;
  users_are_killed_ = false;
  if (job.kind == PoolJobKind::discard) must_kill_ = must_kill_ || (order_.discard() && why.code == Errc::conflict);
  if (purpose_ == Purpose::requested) {
    if (volume::find_snapshot(volume(), job.snapshot.number())) failed_snapshots_[job.snapshot.number()] = why.text;
  } else if (purpose_ == Purpose::seal) {
    seal_retry_.failed(why.text, now_ns);
  } else if (purpose_ == Purpose::last) {
    move_.last_snapshot.failed(why.text, now_ns, is_mounted ? kQuickRetryNs : kSecondNs);
    const bool gives_up = is_mounted ? now_ns - move_.last_snapshot.first_ns >= kMoveWaitNs
                                     : ++move_.failed_snapshots >= kMoveFailuresMax;
    if (gives_up) move_.error = why.text;
  } else {
    retry_of(job.kind).failed(why.text, now_ns);
    if (purpose_ == Purpose::round && move_.index != 0 && ++move_.failed_snapshots >= kMoveFailuresMax)
      move_.error = why.text;
  }
}

// The job has compared the writable data with the newest snapshot, or made them equal.
void VolumeReplica::compared(const PoolJob& job, const std::string& newest_before, std::int64_t now_ns) {
  const bool is_new = newest() != nullptr && newest()->name() != newest_before;
  if (contents_.live_changed)
    changed_at_ns_ = job_wall_ns_;
  else if (newest() != nullptr)
    changed_at_ns_ = newest()->changed_at_ns();
  if (newest() == nullptr || newest()->epoch() != contents_.live_epoch) return;

  const bool took_changes =
      job.kind == PoolJobKind::snapshot && is_new && newest()->changed_at_ns() == newest()->at_ns();
  is_unchanged_ = !contents_.live_changed && !took_changes;
  if (job.kind == PoolJobKind::snapshot || !contents_.live_changed) {
    current_at_ns_ = {{newest()->name(), job_wall_ns_}};
    std::erase_if(compared_ns_, [&](const auto& entry) { return held(entry.first) == nullptr; });
    compared_ns_[newest()->name()] = job_ns_;
  }
  if (job.kind != PoolJobKind::snapshot) return;
  if (purpose_ == Purpose::seal) {
    is_sealed_ = true;
    for (auto& [node_id, link] : links_) link.retry_now();
  }
  move_.failed_snapshots = 0;
  if (purpose_ == Purpose::round) {
    round_snapshot_ = is_new ? newest()->name() : "";
    if (is_new) round_took_ns_ = now_ns - round_ns_;
    if (is_moving(VolumeMove::COPYING) && move_.is_checked && !std::exchange(move_.is_in_round, true)) {
      move_.round_ns = round_ns_;
      move_.round_sequence = newest()->sequence();
    }
  }
  move_.is_unused = move_.is_unused || purpose_ == Purpose::last;
}

void VolumeReplica::set_contents(PoolContents contents, std::int64_t now_ns) {
  contents_ = std::move(contents);
  if (!std::exchange(is_known_, true) || !is_open() || links_.empty()) {
    began_with_.clear();
    for (const HeldSnapshot& snapshot : contents_.snapshots) began_with_.insert(snapshot.name());
  }
  const std::uint64_t epoch = std::max(contents_.live_epoch, newest() != nullptr ? newest()->epoch() : 0);
  if (epoch <= epoch_) return;
  if (has_order_) ignored_epoch_ = epoch_ + 1;
  epoch_ = epoch;
  drop_order(now_ns);
}

void VolumeReplica::report_pool(VolumeReport& report) const {
  if (!is_known_) return;
  report.set_known(true);
  report.set_live_epoch(contents_.live_epoch);
  for (const HeldSnapshot& snapshot : contents_.snapshots)
    if (snapshot.number() != 0) *report.add_snapshots() = snapshot;
  report.set_used_bytes(contents_.used_bytes);
  report.set_data_bytes(contents_.data_bytes);
  report.set_pool_bytes(contents_.pool_bytes);
  report.set_short_of_space(contents_.short_of_space);

  const bool may_change = needs_look_ || (pool_job_ && pool_job_->kind != PoolJobKind::snapshot);
  for (const VolumeSnapshot& snapshot : volume().snapshots()) {
    if (snapshot.at_ns() != 0 || snapshot.node_id() != me_ || held(volume::snapshot_name(snapshot))) continue;
    const auto failed = failed_snapshots_.find(snapshot.number());
    const bool has_no_data = snapshot.epoch() < epoch_ && snapshot.epoch() != contents_.live_epoch && !may_change;
    if (failed == failed_snapshots_.end() && !has_no_data) continue;
    report.set_failed_snapshot(snapshot.number());
    report.set_error(has_no_data ? "the node does not have the data of that time" : failed->second);
    return;
  }
}

}  // namespace skein::plan
