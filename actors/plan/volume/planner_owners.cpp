// The next step of a volume of the driver: its first owner, openings, moves, restores, failover and removal.
#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/service/slots.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/problems.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

Event copies_changed(const ClusterVolume& volume, const std::vector<VolumeCopy>& copies) {
  Event event = event_for(volume.id());
  event.mutable_volume_copies_changed()->mutable_copies()->Assign(copies.begin(), copies.end());
  return event;
}

// Only the restore of a revert has a state_index, which its snapshot takes over.
bool is_being_reverted(const ClusterVolume& volume) {
  if (volume.has_move()) return volume.move().state_index() != 0;
  return !volume.opening().source().snapshot().empty() &&
         std::ranges::any_of(volume.snapshots(), [&](const VolumeSnapshot& each) {
           return each.kind() == VolumeSnapshot::BEFORE_RESTORE && each.index() > volume.restored_index() &&
                  each.state_index() < volume.restored_index();
         });
}

class VolumeSteps {
 public:
  VolumeSteps(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns)
      : facts_{facts},
        volume_{volume},
        name_{volume.spec().name()},
        report_{facts.owner_report(volume)},
        now_ns_{now_ns} {}

  VolumeDecision run() {
    if (volume_.removing()) {
      finish_removal();
      return std::move(out_);
    }
    stop_tasks();
    decide_unlisted_data(facts_, volume_, out_);
    for (const auto step : {&VolumeSteps::follow_owner, &VolumeSteps::follow_move, &VolumeSteps::follow_copies,
                            &VolumeSteps::follow_snapshots, &VolumeSteps::begin_move, &VolumeSteps::follow_options})
      if (out_.events.empty()) (this->*step)();
    return std::move(out_);
  }

 private:
  Event& add() { return out_.events.emplace_back(event_for(volume_.id())); }
  bool is_open() const {
    return !volume_.has_opening() && report_ != nullptr && report_->live_epoch() == volume_.epoch() &&
           facts_.is_ready(volume_.owner());
  }
  DecisionCause about_node(Cause::Kind kind, const std::string& node_id) const {
    const Node* node = facts_.placer.node(node_id);
    return node == nullptr ? DecisionCause{} : DecisionCause{kind, node_id, 0, node->revision()};
  }

  // A node that is down keeps its pool, and warns of it when it returns.
  void finish_removal() {
    for (const std::string& node_id : holders_of(volume_)) {
      const VolumeReport* report = facts_.report(node_id, volume_);
      const bool is_deleted =
          report != nullptr && report->known() && report->pool_bytes() == 0 && report->live_epoch() == 0;
      if (!is_deleted && !facts_.is_lost(node_id)) return;
    }
    add().mutable_volume_removed();
    out_.cause_index = volume_.revision();
  }

  void stop_tasks() {
    const std::uint64_t restoring = facts_.restoring_since(volume_);
    const std::uint64_t since = restoring != 0                                       ? restoring
                                : volume_.move().phase() == VolumeMove::STOPPING     ? volume_.move().index()
                                : volume_.spec().availability() == VolumeSpec::DRAIN ? volume_.spec_index()
                                                                                     : 0;
    if (since == 0) return;
    std::vector<const WaitingTask*> tasks = facts_.users_on(name_, volume_.owner());
    if (restoring != 0)
      for (const WaitingTask& each : facts_.remembered(name_).stack_tasks)
        if (each.task->status().state() >= TASK_ASSIGNED) tasks.push_back(&each);
    for (const WaitingTask* each : tasks)
      if (live(*each->task)) out_.stops.push_back({each->task, {Cause::VOLUME_STOPS, {}, since}});
  }

  void follow_owner() {
    if (volume_.owner().empty()) {
      const auto demand = facts_.demands.find(name_);
      if (demand == facts_.demands.end() || demand->second.node.empty()) return;
      out_.cause_index = demand->second.by.task->revision();
      out_.events = owner_change(facts_, volume_, demand->second.node, volume_.opening(), std::nullopt);
    } else if (volume_.has_opening()) {
      facts_.is_lost(volume_.owner()) ? open_elsewhere() : finish_opening();
    } else if (facts_.is_lost(volume_.owner()) && !volume_.has_move()) {
      const Result<std::string> successor = successor_of(facts_, volume_, now_ns_);
      if (!successor) return;
      out_.cause = about_node(Cause::NODE_DOWN, volume_.owner());
      out_.events = failover_to(facts_, volume_, *successor, now_ns_);
    }
  }

  void finish_opening() {
    if (report_ == nullptr) return;
    const VolumeOpening& opening = volume_.opening();
    if (report_->live_epoch() != volume_.epoch())
      return opening.source().volume_id().empty() ? take_back_failed_restore() : open_beside_snapshot();
    VolumeOpened& opened = *add().mutable_volume_opened();
    opened.set_reason(opening.reason());
    opened.set_hostname(volume_.owner_hostname());
    opened.set_snapshot(opening.source().snapshot().empty() ? report_->opened_from().name()
                                                            : opening.source().snapshot());
    opened.set_data_at_ns(report_->opened_from().at_ns());
    if (opening.reason() == VolumeOpening::FAILED_OVER) state_loss(facts_, volume_, opened);
    if (opening.reason() == VolumeOpening::FAILED_OVER && !opened.loses_nothing())
      out_.events.push_back(problems::data_lost(volume_, opened, WallTime{now_ns_}));
    out_.cause_index =
        facts_.remembered(name_).opened_index != 0 ? facts_.remembered(name_).opened_index : volume_.revision();
  }

  // After a failover, a snapshot may be only on the former owner of its volume.
  void open_beside_snapshot() {
    const VolumeSource& source = volume_.opening().source();
    const ClusterVolume* from = facts_.volume(volume::options_of(volume_).from_volume);
    if (report_->error().empty() || from == nullptr || from->id() != source.volume_id()) return;
    const std::set<std::string> nodes = nodes_with_snapshot(facts_, *from, source.snapshot());
    if (nodes.empty() || nodes.contains(volume_.owner())) return;
    out_.events = owner_change(facts_, volume_, *nodes.begin(), volume_.opening(), std::nullopt);
    out_.cause_index = volume_.revision();
  }

  // The id of the backup may be wrong, or the repository out of reach. The tasks go on with the data that they had.
  void take_back_failed_restore() {
    const bool has_failed = !report_->error().empty() && report_->failed_snapshot() == 0;
    const std::string& failure = has_failed ? report_->error() : facts_.repository_problem;
    const std::string& from = volume_.opening().from();  // another node, if that went down during the restore
    if (volume_.opening().source().backup().empty() || !facts_.is_ready(from) || failure.empty()) return;
    const auto is_former_data = [&](const VolumeSnapshot& each) {
      return each.kind() == VolumeSnapshot::BEFORE_RESTORE && each.at_ns() != 0 && each.node_id() == from &&
             each.index() > volume_.restored_index();
    };
    const auto former = std::ranges::find_if(volume_.snapshots(), is_former_data);
    if (former == volume_.snapshots().end()) return;
    VolumeOpening opening = volume_.opening();
    opening.mutable_source()->Clear();
    opening.mutable_source()->set_snapshot(volume::snapshot_name(*former));
    out_.events = owner_change(facts_, volume_, from, opening, VolumeSnapshot::BEFORE_RESTORE);
    out_.events.insert(out_.events.begin(),
                       move_failed(volume_, {"it keeps its data, because the backup cannot be restored: " + failure}));
    out_.cause_index = volume_.restored_index();
  }

  // Nothing was written in an epoch that is not open, so no lease has to end first.
  void open_elsewhere() {
    const VolumeOpening& opening = volume_.opening();
    const bool is_new = opening.reason() == VolumeOpening::CREATED && opening.source().snapshot().empty() &&
                        volume_homes::of_volume(*facts_.storage, name_).empty();
    const bool returns = opening.from() != volume_.owner() && facts_.is_ready(opening.from()) &&
                         facts_.report(opening.from(), volume_) != nullptr;
    if (is_new || !opening.source().backup().empty()) {
      out_.events = owner_change(facts_, volume_, {}, opening, VolumeSnapshot::LEFT_BEHIND);
    } else if (returns) {
      out_.events = owner_change(facts_, volume_, opening.from(), opening, VolumeSnapshot::LEFT_BEHIND);
    }
    out_.cause = out_.events.empty() ? DecisionCause{} : about_node(Cause::NODE_DOWN, volume_.owner());
  }

  void follow_move() {
    if (!volume_.has_move()) return;
    const VolumeMove& move = volume_.move();
    const MoveReport& progress = progress_of(facts_, name_, move);
    const std::string failure = facts_.is_lost(move.from()) ? move.from_hostname() + " is down"
                                : facts_.is_lost(move.to()) ? move.to_hostname() + " is down"
                                : report_ != nullptr && report_->known() && report_->live_epoch() != volume_.epoch()
                                    ? move.from_hostname() + " has lost the data"
                                    : progress.error();
    const MoveFailure why = failure.empty() ? companion_failure(facts_, name_, move) : MoveFailure{failure};
    if (!why.text.empty()) {
      out_.events = move_given_up(volume_, why);
    } else if (move.phase() == VolumeMove::COPYING) {
      if (progress.copied() && companions_are_copied(facts_, name_, move))
        add().mutable_volume_move_advanced()->set_phase(VolumeMove::STOPPING);
    } else if (progress.delivered() && is_unused(facts_, volume_) && companions_are_delivered(facts_, name_, move)) {
      finish_move(move, progress);
    }
    if (!out_.events.empty()) out_.cause_index = move.index();
  }

  void finish_move(const VolumeMove& move, const MoveReport& progress) {
    VolumeOpening opening;
    opening.set_reason(move.has_restores() ? VolumeOpening::RESTORED : VolumeOpening::MOVED);
    opening.set_from(move.from());
    opening.set_from_hostname(move.from_hostname());
    *opening.mutable_source() = move.restores();
    if (!move.has_restores()) opening.mutable_source()->set_snapshot(progress.snapshot());
    out_.events = owner_change(facts_, volume_, move.to(), opening,
                               move.has_restores() ? std::optional{VolumeSnapshot::BEFORE_RESTORE} : std::nullopt);
  }

  // Only an owner that answers can release a standby; otherwise the standby is needed to take over.
  void follow_copies() {
    if (!is_open()) return forget_removed_nodes();
    const std::vector<VolumeCopy> copies = wanted_copies(facts_, volume_, now_ns_, out_);
    if (!std::ranges::equal(copies, volume_.copies(), same<VolumeCopy>))
      out_.events.push_back(copies_changed(volume_, copies));
  }

  // After a rebuild, a volume waits for its backup while the log still has the copies and snapshots of the old nodes.
  void forget_removed_nodes() {
    if (volume_.opening().source().backup().empty() || !volume_.opening().from().empty()) return;
    const auto is_removed = [this](const auto& held) { return facts_.placer.node(held.node_id()) == nullptr; };
    if (!std::ranges::all_of(volume_.copies(), is_removed)) return;
    if (!volume_.copies().empty()) out_.events.push_back(copies_changed(volume_, {}));
    if (volume_.snapshots().empty() || !std::ranges::all_of(volume_.snapshots(), is_removed)) return;
    VolumeSnapshotsDropped& dropped = *add().mutable_volume_snapshots_dropped();
    for (const VolumeSnapshot& snapshot : volume_.snapshots()) dropped.add_numbers(snapshot.number());
  }

  void follow_snapshots() { decide_snapshots(facts_, volume_, now_ns_, out_); }

  void begin_move() {
    if (!is_open() || volume_.has_move() || facts_.restoring_since(volume_) != 0) return;
    const Node& owner = *facts_.placer.node(volume_.owner());
    const bool is_drained = owner.spec().availability() == NodeSpec::DRAIN;
    const bool must_leave = is_drained || !suits_volume(facts_, name_, false, owner);
    std::string to = companion_destination(facts_, name_, owner.id());
    if (const auto demand = facts_.demands.find(name_); to.empty() && demand != facts_.demands.end())
      to = demand->second.node;
    if (!must_leave && (to.empty() || to == owner.id())) return;
    if (const std::int64_t retry_ns = facts_.remembered(name_).retry_at_ns; now_ns_ < retry_ns)
      return out_.look_again(retry_ns);
    if (to.empty() || to == owner.id()) to = destination_of(facts_, name_, false, owner.id());
    if (to.empty() || !obstacle_for_volume(facts_, name_, false, to).empty()) return;
    VolumeMove move = move_between(facts_, name_, owner.id(), to);
    move.set_automatic(true);
    out_.events = move_begun(volume_, move);
    if (is_drained) out_.cause = about_node(Cause::NODE_DRAINED, owner.id());
  }

  void follow_options() {
    std::optional<ServiceOptions> wanted = options_of_services(facts_, volume_);
    if (wanted && wanted->decision) out_.events = std::move(wanted->decision->events);
    if (wanted && !out_.events.empty()) out_.cause_index = wanted->version;
  }

  VolumeFacts& facts_;
  const ClusterVolume& volume_;
  const std::string& name_;
  const VolumeReport* const report_;
  const std::int64_t now_ns_;
  VolumeDecision out_;
};

}  // namespace

// The epoch is also above those that nodes know from a log that a restored backup has replaced, and their
// data is kept.
std::vector<Event> owner_change(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& to,
                                const VolumeOpening& opening, std::optional<VolumeSnapshot::Kind> keeps_former) {
  std::uint64_t epoch = volume.epoch();
  for (const auto& [node_id, node] : facts.nodes)
    if (const VolumeReport* report = facts.report(node_id, volume);
        report != nullptr && report->epoch() < kReportedEpochsEnd)
      epoch = std::max(epoch, report->epoch());
  std::vector<Event> events{event_for(volume.id())};
  VolumeOwnerChanged& changed = *events.front().mutable_volume_owner_changed();
  changed.set_node_id(to);
  changed.set_hostname(facts.hostname(to));
  changed.set_epoch(epoch_after(facts, volume, opening, epoch));
  *changed.mutable_opening() = opening;
  if (keeps_former && facts.placer.node(volume.owner()) != nullptr)
    events.push_back(volume::snapshot_request(volume, *keeps_former, volume.move().state_index()));
  for (const auto& [node_id, node] : facts.nodes) {
    const VolumeReport* report = facts.report(node_id, volume);
    if (report == nullptr || report->live_epoch() <= volume.epoch() || report->live_epoch() > epoch || node_id == to)
      continue;
    events.push_back(left_behind_request(facts, volume, node_id, volume.last_snapshot() + events.size()));
  }
  for (const VolumeSnapshot& asked : volume.snapshots())  // withdrawn, so that the new owner is asked
    if (asked.kind() == VolumeSnapshot::UPDATE && asked.at_ns() == 0)
      events.insert(events.begin(), event_for(volume.id()))
          ->mutable_volume_snapshots_dropped()
          ->add_numbers(asked.number());
  return events;
}

std::vector<Event> move_begun(const ClusterVolume& volume, const VolumeMove& move) {
  std::vector<Event> events{event_for(volume.id())};
  *events.front().mutable_volume_move_begun()->mutable_move() = move;
  if (move.to() == volume.owner() || volume::find_copy(volume, move.to()) != nullptr) return events;
  std::vector<VolumeCopy> copies{volume.copies().begin(), volume.copies().end()};
  copies.emplace_back().set_node_id(move.to());
  copies.back().set_hostname(move.to_hostname());
  events.push_back(copies_changed(volume, copies));
  return events;
}

Event move_failed(const ClusterVolume& volume, const MoveFailure& failure) {
  Event event = event_for(volume.id());
  event.mutable_volume_move_failed()->set_failure(failure.text);
  event.mutable_volume_move_failed()->set_reason(failure.reason);
  return event;
}

std::vector<Event> move_given_up(const ClusterVolume& volume, const MoveFailure& failure) {
  if (!is_being_reverted(volume) || volume.spec().availability() != VolumeSpec::ACTIVE)
    return {move_failed(volume, failure)};
  Event paused = event_for(volume.id());
  *paused.mutable_volume_updated()->mutable_spec() = volume.spec();
  paused.mutable_volume_updated()->mutable_spec()->set_availability(VolumeSpec::PAUSE);
  const std::string text = fmt::format(
      "{}; the volume is paused, so that no old program starts with the newer data (to resume: docker volume update "
      "--availability active {})",
      failure.text, volume.spec().name());
  return {move_failed(volume, {text, VolumeMoveFailed::RESTORE_PAUSED}), paused};
}

bool is_unused(const VolumeFacts& facts, const ClusterVolume& volume) {
  if (!facts.users_on(volume.spec().name(), volume.owner()).empty()) return false;
  if (!volume.move().has_restores()) return true;
  const VolumeMemory& memory = facts.remembered(volume.spec().name());
  return memory.stack_index >= volume.move().index() && std::ranges::none_of(memory.stack_tasks, [&](const auto& each) {
           const bool is_placed = each.task->status().state() >= TASK_ASSIGNED;
           return is_placed ? !facts.is_lost(each.task->node_id()) : facts.placer.has_placed(each.task->id());
         });
}

VolumeDecision decide_volume(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns) {
  return VolumeSteps{facts, volume, now_ns}.run();
}

}  // namespace skein::plan
