// The part of a VolumeReplica that only the owner has: greetings, sending, moves and mounts.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/volume/replica.h"
#include "events/domain/volume.h"

namespace skein::plan {

void VolumeReplica::follow_copies(CopyLink::Start start, std::int64_t now_ns) {
  std::erase_if(links_, [&](const auto& link) { return !owns() || !volume::find_copy(volume(), link.first); });
  const std::uint64_t move_index = owns() ? volume().move().index() : 0;
  const bool is_new_move = move_index != move_.index;
  if (is_new_move) {
    move_ = {};
    move_.index = move_index;
    move_.began_ns = now_ns;
    purpose_ = purpose_ == Purpose::last ? Purpose::other : purpose_;
  }
  if (!owns()) return;
  for (const VolumeCopy& copy : volume().copies()) {
    CopyLink& link = links_.try_emplace(copy.node_id(), ++tickets_, start, options_.period_ns(), now_ns).first->second;
    link.set_order({copy.node_id(), host_of(copy.node_id())}, copy.standby_index(), options_.period_ns());
    if (is_new_move && copy.node_id() == volume().move().to()) link.retry_now();
  }
}

CopyLink* VolumeReplica::link_of(std::uint64_t ticket) {
  for (auto& [node_id, link] : links_)
    if (link.ticket() == ticket) return &link;
  return nullptr;
}

// ---- calls to the copies -------------------------------------------------------------------------------------------

SendableSnapshots VolumeReplica::sendable() const {
  SendableSnapshots snapshots;
  if (!is_open() || newest() == nullptr || newest()->epoch() != epoch_) return snapshots;
  for (const HeldSnapshot& snapshot : contents_.snapshots) {
    const auto listed = listed_.find(snapshot.name());
    snapshots.push_back({&snapshot, listed != listed_.end() && listed->second != VolumeSnapshot::LEFT_BEHIND});
  }
  return snapshots;
}

VolumeGreeting VolumeReplica::greeting_for(const std::string& node_id, CopyLink& link, bool has_snapshots,
                                           std::int64_t now_ns) {
  const bool has_note = saved_ && saved_->order().volume().epoch() == epoch_;
  const VolumeCopy* const noted = has_note ? volume::find_copy(saved_->order().volume(), node_id) : nullptr;
  link.greeted_index = noted != nullptr && noted->standby_index() == link.standby_index() ? link.standby_index() : 0;
  VolumeGreeting greeting;
  greeting.set_volume_id(pool_.id);
  greeting.set_epoch(epoch_);
  greeting.set_standby_index(link.greeted_index);
  link.greets_with(greeting, is_sealed_ && has_snapshots && link.has(newest()->name()));
  if (!has_snapshots) return greeting;
  greeting.set_newest(newest()->name());
  greeting.set_current_at_ns(data_at_ns(*newest()));
  for (const auto& [name, at_ns] : compared_ns_)
    if (link.has(name) && (!greeting.has_age_ns() || now_ns - at_ns < greeting.age_ns()))
      greeting.set_age_ns(now_ns - at_ns);
  return greeting;
}

void VolumeReplica::call_copies(ReplicaStep& step, ReplicaTime& time) {
  const SendableSnapshots snapshots = links_.empty() ? SendableSnapshots{} : sendable();
  for (auto& [node_id, link] : links_) {
    for (const SendableSnapshot& one : snapshots)
      if (link.has(one.held->name())) link.has_data_until(one.held->at_ns());
    if (link.begins_greeting(time))
      step.greetings.push_back(
          {link.ticket(), link.peer(), greeting_for(node_id, link, !snapshots.empty(), time.now_ns)});
    if (link.begins_probe(time)) step.probes.emplace_back(link.ticket(), link.peer().host);
    if (std::optional<SnapshotOffered> offer = link.begins_send(snapshots, time)) {
      offer->set_volume_id(pool_.id);
      offer->set_epoch(epoch_);
      sends_[link.ticket()] = *offer;
      step.sends.push_back({link.ticket(), link.peer(), std::move(*offer)});
    }
  }
}

void VolumeReplica::answered(std::uint64_t ticket, const Result<VolumeGreetingReply>& reply, std::int64_t now_ns) {
  if (CopyLink* const link = link_of(ticket)) link->answered(reply, now_ns);
}

void VolumeReplica::probed(std::uint64_t ticket, MachineAnswer answer, std::int64_t now_ns) {
  if (ticket == 0) return silence_.probed(answer, now_ns);
  if (CopyLink* const link = link_of(ticket)) link->probed(answer);
}

void VolumeReplica::sending(std::uint64_t ticket, std::uint64_t bytes, std::uint64_t total_bytes) {
  CopyLink* const link = link_of(ticket);
  if (link == nullptr) return;
  link->progress.set_bytes(bytes);
  link->progress.set_total_bytes(total_bytes);
}

void VolumeReplica::sent(std::uint64_t ticket, const Result<void>& result, std::int64_t now_ns) {
  const std::string name = sends_[ticket].snapshot().name();
  sends_.erase(ticket);
  CopyLink* const link = link_of(ticket);
  if (link == nullptr) return;
  link->sent(name, result, now_ns);
  if (result && name == round_snapshot_) round_took_ns_ = now_ns - round_ns_;
  if (move_.index == 0 || link->peer().node_id != volume().move().to()) return;
  move_.failed_sends = result ? 0 : move_.failed_sends + 1;
  if (move_.failed_sends >= kMoveFailuresMax && move_.delivered.empty()) move_.error = result.refusal().text;
}

// ---- the seal ------------------------------------------------------------------------------------------------------

bool VolumeReplica::lacks_lease(ReplicaTime& time) {
  bool lacks = false;
  for (auto& [node_id, link] : links_) lacks = link.forbids_writing(time) || lacks;
  return lacks;
}

void VolumeReplica::follow_seal(ReplicaTime& time) {
  writes_have_stopped_ = writes_have_stopped_ && lacks_lease(time);
  if (must_seal()) return;
  if (purpose_ == Purpose::seal) purpose_ = Purpose::other;
  if (!std::exchange(is_sealed_, false)) return;
  for (auto& [node_id, link] : links_) link.hurry();
}

bool VolumeReplica::has_sent_last_changes(ReplicaTime& time) const {
  if (!owns() || volume().has_opening() || volume().removing()) return true;
  const auto has_given_up = [](const JobRetry& retry) { return retry.failures >= kMoveFailuresMax; };
  if (has_given_up(seal_retry_) || std::ranges::any_of(pool_retries_, has_given_up)) return true;
  if (is_known_ && !is_open()) return true;
  return std::ranges::all_of(
      links_, [&](const auto& link) { return link.second.has_confirmed_seal() || link.second.seems_lost(time); });
}

// ---- moves ---------------------------------------------------------------------------------------------------------

// `delivered` waits for the note, which makes a later daemon refuse mounts, too. A full disk does not prevent a move.
void VolumeReplica::advance_move(ReplicaTime& time) {
  if (move_.index == 0 || !move_.error.empty() || !move_.delivered.empty()) return;
  const VolumeMove& move = volume().move();
  const bool is_noted = saved_ ? saved_->order().volume().move().index() == move.index() &&
                                     saved_->order().volume().move().phase() == VolumeMove::STOPPING
                               : save_retry_.failures > 0;
  const bool is_final = move_.is_unused && is_noted && newest() != nullptr;
  if (move.has_restores()) {
    if (is_final) move_.delivered = newest()->name();
    return;
  }
  const auto to = links_.find(move.to());
  if (time.reached(std::max(move_.began_ns, to == links_.end() ? kReplicaLongAgo : to->second.ready_ns()) +
                   kMoveWaitNs + options_.period_ns())) {
    const std::string why = to == links_.end() ? "" : to->second.error();
    move_.error = fmt::format("node {} does not take the data{}{}", move.to_hostname(), why.empty() ? "" : ": ", why);
    return;
  }
  if (to == links_.end() || !to->second.is_complete(sendable(), epoch_)) return;
  const CopyLink& link = to->second;
  if (is_final && link.has(newest()->name()) && pending_snapshot(false) == nullptr) move_.delivered = newest()->name();
  // A send that takes longer than an interval never catches up with the newest snapshot.
  const auto ends_round = [&](const HeldSnapshot& snapshot) {
    return snapshot.epoch() == epoch_ && snapshot.sequence() >= move_.round_sequence && link.has(snapshot.name());
  };
  if (move_.is_in_round && std::ranges::any_of(contents_.snapshots, ends_round)) {
    move_.is_in_round = false;
    move_.is_copied =
        move_.is_copied || ++move_.rounds >= kMoveRoundsMax || time.now_ns - move_.round_ns < kShortRoundNs;
  }
}

// ---- mounts --------------------------------------------------------------------------------------------------------

std::optional<ReplicaObjection> VolumeReplica::objection_to_use(ReplicaTime& time) const {
  const auto because = [&](const std::string& why, bool may_pass) {
    return ReplicaObjection{{Errc::unavailable, fmt::format("volume {} {}", pool_.name, why)}, may_pass};
  };
  if (volume().removing()) return because("is being removed", false);
  if (shuts_down_) return because("cannot be used while the node shuts down", false);
  if (!is_open() || must_kill_) {
    const std::string why = error();
    const bool is_lost = is_known_ && !volume().has_opening() && !must_kill_;
    return because(why.empty() ? "is not open yet on this node" : "is not open on this node: " + why, !is_lost);
  }
  for (const VolumeCopy& copy : volume().copies()) {
    const CopyLink& link = links_.at(copy.node_id());
    if (link.is_superseded()) return because("has another owner, says node " + copy.hostname(), false);
    if (link.forbids_mounting(time))
      return because(
          fmt::format("cannot be used while node {} does not answer, because that node may have taken it over",
                      copy.hostname()),
          true);
  }
  if (is_frozen_) return because("cannot be used while its containers are frozen", true);
  return std::nullopt;
}

std::optional<ReplicaObjection> VolumeReplica::objection_to_mount(ReplicaTime& time) const {
  const VolumeMove& move = volume().move();
  const bool is_stopping = volume().has_move() && move.phase() == VolumeMove::STOPPING;
  if (!owns() && !volume().removing()) {
    const std::string where = volume().owner().empty() ? "has no node yet" : "is on node " + volume().owner_hostname();
    return ReplicaObjection{
        {Errc::conflict,
         fmt::format("volume {0} {1}; \"skein volume move {0} NODE\" brings it to another", pool_.name, where)},
        is_stopping && move.to() == me_};
  }
  if (!is_stopping) return objection_to_use(time);
  const std::string what = move.has_restores() ? "restored" : "moved to node " + move.to_hostname();
  return ReplicaObjection{{Errc::unavailable, fmt::format("volume {} is being {}", pool_.name, what)}};
}

void VolumeReplica::report_as_owner(VolumeReport& report, ReplicaTime& time) const {
  report.set_mountable(!objection_to_use(time));
  report.set_changed_at_ns(changed_at_ns_);
  const SendableSnapshots snapshots = sendable();
  for (const auto& [node_id, link] : links_) {
    VolumeCopyStatus& status = *report.add_copies() = link.status(time);
    status.set_current(is_unchanged_ && !snapshots.empty() && link.has(newest()->name()));
    status.set_complete(link.is_complete(snapshots, epoch_));
    if (move_.index != 0 && node_id == volume().move().to()) *report.mutable_move()->mutable_progress() = link.progress;
  }
  if (move_.index != 0) {
    MoveReport& move = *report.mutable_move();
    move.set_index(move_.index);
    move.set_copied(move_.is_copied);
    move.set_delivered(!move_.delivered.empty());
    move.set_snapshot(move_.delivered);
    move.set_error(move_.error);
  }
  if (!volume().has_opening() || !is_known_ || contents_.live_epoch != epoch_) return;
  // An opening has no rounds, so the snapshot that was the newest still is.
  const VolumeOpening& opening = volume().opening();
  const HeldSnapshot* source = opening.source().volume_id().empty() ? held(opening.source().snapshot()) : nullptr;
  if (opening.reason() == VolumeOpening::FAILED_OVER) source = kept_live_at_ns_ != 0 ? nullptr : newest();
  HeldSnapshot& opened_from = *report.mutable_opened_from();
  if (source != nullptr) opened_from = *source;
  opened_from.set_at_ns(source != nullptr ? data_at_ns(*source) : kept_live_at_ns_);
}

}  // namespace skein::plan
