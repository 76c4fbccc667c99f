#include "actors/plan/volume/replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "events/domain/stamp.h"
#include "events/domain/volume.h"

namespace skein::plan {

// ---- orders --------------------------------------------------------------------------------------------------------

// A note without a revision has only the volume's name and epoch: its order has ended.
void VolumeReplica::resume(const VolumeNote& note, std::int64_t now_ns) {
  saved_ = note;
  may_have_note_ = true;
  epoch_ = note.order().volume().epoch();
  epoch_ns_ = now_ns;
  is_frozen_ = note.frozen();
  freeze_ns_ = now_ns;
  if (note.order().volume().revision() == 0) return;
  standby_index_ = note.standby_index();
  standing_.resume(note);
  apply(note.order(), is_frozen_ ? CopyLink::Start::resumed_frozen : CopyLink::Start::resumed, now_ns);
}

void VolumeReplica::set_order(const VolumeOrder& order, std::optional<BackupOrder> fetch, std::int64_t now_ns) {
  ignored_epoch_ = order.volume().epoch() < epoch_ ? order.volume().epoch() + 1 : 0;
  if (ignored_epoch_ != 0) return;
  fetch_ = std::move(fetch);
  if (order.volume().epoch() > epoch_) {
    must_kill_ = must_kill_ || is_open() || (owns() && !is_known_);
    users_are_killed_ = is_unchanged_ = is_sealed_ = false;
    epoch_ = order.volume().epoch();
    standby_index_ = 0;
    kept_live_at_ns_ = 0;
    failed_receives_ = 0;
    round_ns_ = kReplicaLongAgo;
    pool_retries_ = {};
    links_.clear();
    has_order_ = false;
  }
  if (!has_order_) epoch_ns_ = now_ns;
  apply(order, CopyLink::Start::ordered, now_ns);
}

void VolumeReplica::end_order(std::int64_t now_ns) {
  ignored_epoch_ = 0;
  if (has_order_) drop_order(now_ns);
}

void VolumeReplica::drop_order(std::int64_t now_ns) {
  has_order_ = false;
  order_.Clear();
  fetch_.reset();
  listed_.clear();
  failed_snapshots_.clear();
  standby_index_ = 0;
  standing_.forget_data();
  note_may_differ_ = true;
  follow_copies(CopyLink::Start::ordered, now_ns);
  silence_.watch({}, 0, now_ns);
}

void VolumeReplica::apply(VolumeOrder order, CopyLink::Start start, std::int64_t now_ns) {
  has_order_ = note_may_differ_ = true;
  order_ = std::move(order);
  is_discarded_ = is_discarded_ && order_.discard();
  options_ = volume::options_of(volume());
  needs_look_ = needs_look_ || pool_.size_bytes != options_.size_bytes;
  pool_ = {volume().id(), volume().spec().name(), options_.size_bytes};
  listed_.clear();
  for (const VolumeSnapshot& snapshot : volume().snapshots())
    listed_[volume::snapshot_name(snapshot)] = snapshot.kind();
  std::erase_if(failed_snapshots_, [&](const auto& failed) { return !volume::find_snapshot(volume(), failed.first); });
  if (is_frozen_ && (!owns() || volume().has_opening())) must_kill_ = true;
  follow_copies(start, now_ns);
  const VolumeCopy* const own = volume::find_copy(volume(), me_);
  if (own == nullptr || own->standby_index() != standby_index_) standing_.end_seal();
  if (owns() && !volume().has_opening()) standing_.forget_data();

  const VolumeOpening& opening = volume().opening();
  const bool takes_over = owns() && opening.reason() == VolumeOpening::FAILED_OVER && opening.from() != me_;
  silence_.watch(takes_over ? opening.from() : is_copy() ? volume().owner() : "", options_.period_ns(), now_ns);
}

bool VolumeReplica::is_copy() const { return has_order() && !owns() && volume::find_copy(volume(), me_) != nullptr; }

bool VolumeReplica::is_open() const {
  return owns() && !volume().has_opening() && is_known_ && contents_.live_epoch == epoch_;
}

bool VolumeReplica::takes_snapshots() const { return is_copy() && is_known_ && contents_.live_epoch == 0; }

// A former owner learns by its greetings that it is superseded.
bool VolumeReplica::needs_port() const {
  if (!has_order()) return false;
  const auto is_left_behind = [](const VolumeSnapshot& snapshot) {
    return snapshot.kind() == VolumeSnapshot::LEFT_BEHIND && snapshot.at_ns() == 0;
  };
  return !volume().copies().empty() || !silence_.watched().empty() ||
         std::ranges::any_of(volume().snapshots(), is_left_behind);
}

std::string VolumeReplica::host_of(const std::string& node_id) const {
  const auto found = std::ranges::find(order_.addresses(), node_id, &VolumeAddress::node_id);
  return found == order_.addresses().end() ? "" : found->host();
}

bool VolumeReplica::is_owner_removed() const {
  return std::ranges::count(order_.addresses(), volume().owner(), &VolumeAddress::node_id) == 0;
}

ReplicaStep VolumeReplica::step(ReplicaTime& time) {
  ReplicaStep step;
  step.timeout_ns = options_.period_ns();
  advance_move(time);
  follow_seal(time);
  follow_standing(time);
  if (!pool_job_ && !is_receiving_) {
    purpose_ = Purpose::other;
    step.pool = pool_job_ = next_pool_job(time);
    job_ns_ = time.now_ns;
    job_wall_ns_ = time.wall_ns;
  }
  step.users = next_users_job(time);
  if (step.users) users_job_ = step.users;
  step.save = next_note(time);
  call_copies(step, time);
  const std::string host = host_of(silence_.watched());
  if (!host.empty() && silence_.begins_probe(time)) step.probes.emplace_back(0, host);
  step.report = report(time);
  return step;
}

// ---- the note ------------------------------------------------------------------------------------------------------

std::optional<VolumeNote> VolumeReplica::next_note(ReplicaTime& time) {
  const bool discards = order_.discard() || (pool_job_ && pool_job_->kind == PoolJob::Kind::discard);
  if (saving_ || !note_may_differ_ || discards || (!has_order_ && !may_have_note_)) return std::nullopt;
  VolumeNote note;
  *note.mutable_order() = order_;
  if (!has_order_) {
    ClusterVolume& volume = *note.mutable_order()->mutable_volume();
    volume.set_id(pool_.id);
    volume.mutable_spec()->set_name(pool_.name);
    volume.set_epoch(epoch_);
  }
  note.set_standby_index(standby_index_);
  note.set_frozen(is_frozen_);
  standing_.add_to(note);
  note_may_differ_ = !saved_ || !same(note, *saved_);
  if (!save_retry_.is_due(note_may_differ_, time)) return std::nullopt;
  may_have_note_ = true;
  return saving_ = std::move(note);
}

// After a failure the file may contain either note.
void VolumeReplica::saved(const Result<void>& result, std::int64_t now_ns) {
  saved_ = std::exchange(saving_, std::nullopt);
  note_may_differ_ = true;
  if (!result) {
    saved_.reset();
    return save_retry_.failed(result.refusal().text, now_ns);
  }
  save_retry_ = {};
  for (auto& [node_id, link] : links_)
    if (link.standby_index() != link.greeted_index) link.hurry();
}

// ---- the containers ------------------------------------------------------------------------------------------------

// Containers that are frozen when the order ends stay so, because another node may own the volume.
std::optional<VolumeUsersJob> VolumeReplica::next_users_job(ReplicaTime& time) {
  const bool must_freeze = lacks_lease(time);
  if (must_freeze && !is_frozen_) {
    // The note is saved first, so that a later daemon thaws them. A slow disk delays the freeze only a little.
    is_frozen_ = note_may_differ_ = true;
    freeze_ns_ = time.now_ns + options_.period_ns() / 4;
    froze_ = false;
  }
  if (users_job_) return std::nullopt;
  if (must_kill_) return users_retry_.is_due(true, time) ? std::optional{VolumeUsersJob::kill} : std::nullopt;
  if (must_freeze) {
    const bool is_first = !froze_ && saved_ && saved_->frozen();
    if (!is_first && !time.reached(freeze_ns_)) return std::nullopt;
    froze_ = true;
    freeze_ns_ = time.now_ns + options_.period_ns();
    return VolumeUsersJob::freeze;
  }
  const bool may_be_sealed = std::ranges::any_of(links_, [](const auto& link) { return link.second.may_be_sealed(); });
  if (users_retry_.is_due(is_frozen_ && has_order_ && !may_be_sealed, time)) return VolumeUsersJob::thaw;
  if (move_.index == 0 || move_.is_checked) return std::nullopt;
  checked_move_ = move_.index;
  return VolumeUsersJob::check;
}

void VolumeReplica::users_job_ended(const Result<void>& result, std::int64_t now_ns) {
  const VolumeUsersJob job = *std::exchange(users_job_, std::nullopt);
  if (job == VolumeUsersJob::check) {
    if (checked_move_ != move_.index) return;
    move_.is_checked = true;
    if (!result) move_.error = result.refusal().text;
    return;
  }
  if (job == VolumeUsersJob::thaw) freeze_ns_ = now_ns;
  if (!result) {
    if (job == VolumeUsersJob::freeze) freeze_ns_ = std::min(freeze_ns_, now_ns + options_.period_ns() / 4);
    return users_retry_.failed(result.refusal().text, now_ns, options_.period_ns());
  }
  users_retry_ = {};
  if (job == VolumeUsersJob::kill) {
    must_kill_ = false;
    users_are_killed_ = true;
  } else if (job == VolumeUsersJob::freeze) {
    writes_have_stopped_ = true;
  } else {
    is_frozen_ = false;
    note_may_differ_ = true;
  }
}

// ---- as a copy -----------------------------------------------------------------------------------------------------

VolumeGreetingReply VolumeReplica::greeted(const std::string& caller, const VolumeGreeting& greeting,
                                           std::int64_t now_ns) {
  VolumeGreetingReply reply;
  if (!has_order_) return reply;
  reply.set_superseded(caller == volume().owner() && is_owner_removed());
  if (reply.superseded()) return reply;
  silence_.greeted(caller, now_ns);
  reply.set_superseded(greeting.epoch() < epoch_ && caller != volume().owner());
  if (caller != volume().owner() || greeting.epoch() != epoch_ || !is_copy()) return reply;

  if (greeting.standby_index() != 0 && greeting.standby_index() != standby_index_) {
    standby_index_ = greeting.standby_index();
    standing_.end_seal();
    note_may_differ_ = true;
  }
  const bool is_standby = standby_index_ != 0 && greeting.standby_index() == standby_index_;
  standing_.greeted(greeting, is_standby && held(greeting.newest()) != nullptr, now_ns);
  reply.set_has_all(standing_.has_all());
  std::erase_if(current_at_ns_, [&](const auto& entry) { return held(entry.first) == nullptr; });
  current_at_ns_[greeting.newest()] = greeting.current_at_ns();
  reply.set_ready(takes_snapshots());
  if (!reply.ready()) reply.set_error(error());
  for (const HeldSnapshot& snapshot : contents_.snapshots) reply.add_snapshots(snapshot.name());
  return reply;
}

// The owner is released for as long as the leader has no use for the seal.
void VolumeReplica::follow_standing(ReplicaTime& time) {
  if (!has_order() || newest() == nullptr) return;
  const bool is_due = order_.owner_down() && (!silence_.misses_greetings(time) || silence_.outlasts_lease(time));
  if (is_due && standing_.hold_seal()) note_may_differ_ = true;
  if (standing_.follow_clock(newest()->name(), time)) note_may_differ_ = true;
}

std::optional<ReplicaObjection> VolumeReplica::begin_receiving(const std::string& caller,
                                                               const SnapshotOffered& offer) {
  if (!is_copy() || caller != volume().owner() || is_owner_removed() || offer.epoch() != epoch_ ||
      offer.snapshot().epoch() > epoch_)
    return ReplicaObjection{{Errc::forbidden, "this node keeps no copy of the volume for the sender"}};
  if (pool_job_ || is_receiving_ || needs_look_)
    return ReplicaObjection{{Errc::unavailable, "the pool of the copy is busy with another job"}, true};
  if (!takes_snapshots()) return ReplicaObjection{{Errc::unavailable, "the pool of the copy is not ready"}};
  if (held(offer.snapshot().name()) != nullptr)
    return ReplicaObjection{{Errc::already_exists, "the copy already has this snapshot"}};
  is_receiving_ = true;
  offered_parent_ = offer.parent();
  return std::nullopt;
}

void VolumeReplica::received(Result<PoolContents> result, std::int64_t now_ns) {
  is_receiving_ = false;
  failed_receives_ = result ? 0 : failed_receives_ + 1;
  if (result) return set_contents(std::move(*result), now_ns);
  needs_look_ = true;
}

// A snapshot can be taken after a failover, by an owner that has returned or was cut off. It lacks all that the later
// owners have written.
std::int64_t VolumeReplica::data_at_ns(const HeldSnapshot& snapshot) const {
  const auto found = current_at_ns_.find(snapshot.name());
  std::int64_t at_ns = std::max(snapshot.at_ns(), found == current_at_ns_.end() ? 0 : found->second);
  for (const VolumeSnapshot& listed : volume().snapshots())
    if (listed.kind() == VolumeSnapshot::LEFT_BEHIND && listed.epoch() == snapshot.epoch())
      at_ns = std::min(at_ns, listed.asked_at_ns());
  return at_ns;
}

// ---- the report ----------------------------------------------------------------------------------------------------

std::string VolumeReplica::error() const {
  if (ignored_epoch_ != 0)
    return fmt::format("the node ignores its order: it has epoch {} of the volume, but the cluster has epoch {}",
                       epoch_, ignored_epoch_ - 1);
  if (!users_retry_.error.empty()) return users_retry_.error;
  for (const JobRetry& retry : pool_retries_)
    if (!retry.error.empty()) return retry.error;
  if (owns() && is_known_ && contents_.live_epoch != epoch_) {
    if (!volume().has_opening()) return "the owner has lost the volume's data";
    if (volume().opening().reason() == VolumeOpening::FAILED_OVER && contents_.live_epoch == 0 && newest() == nullptr)
      return "the node has no snapshot of the volume";
  }
  return save_retry_.error;
}

void VolumeReplica::report_gap(VolumeReport& report) const {
  const std::optional<std::int64_t> from_ns = standing_.data_at_ns();
  if (!from_ns || silence_.watched().empty() || kept_live_at_ns_ != 0) return;
  report.mutable_gap()->set_from_ns(*from_ns);
  report.mutable_gap()->set_until_ns(silence_.seen_ns());
}

VolumeReport VolumeReplica::report(ReplicaTime& time) const {
  VolumeReport report;
  report.set_volume_id(pool_.id);
  const bool is_busy = pool_job_ || users_job_ || saving_ || is_receiving_ || !sends_.empty();
  report.set_gone(!has_order_ && ignored_epoch_ == 0 && is_known_ && !contents_.exists && !may_have_note_ && !is_busy);
  report.set_epoch(epoch_);
  report.set_error(error());
  report_pool(report);
  if (owns()) {
    report_as_owner(report, time);
    report_gap(report);
    return report;
  }
  report.set_standby_index(standby_index_);
  if (newest() != nullptr) report.set_data_epoch(newest()->epoch());
  if ((silence_.misses_greetings(time) || order_.owner_down()) && newest() != nullptr) {
    report.set_data_at_ns(data_at_ns(*newest()));
    report_gap(report);
  }
  report.set_sealed(standing_.is_sealed());
  report.set_has_all(standing_.has_all() && saved_ && saved_->has_all() && saved_->standby_index() == standby_index_);
  report.set_owner_silent(silence_.outlasts_lease(time));
  return report;
}

}  // namespace skein::plan
