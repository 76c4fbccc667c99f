// Moves of plain volumes, and the end of tasks that a drain has left running for them.
#include <algorithm>

#include "actors/plan/service/slots.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/local_moves.h"
#include "events/domain/plain_backups.h"
#include "events/domain/settings.h"

namespace skein::plan {
namespace {

constexpr int kLocalMovesAtOnce = 16;  // of drains, in the whole cluster; companions come on top

Event local_move_advanced(const VolumeFacts& facts, const VolumeMove& move, VolumeMove::Phase phase) {
  Event event = event_for(facts.storage->id());
  event.mutable_local_move_advanced()->set_volume(move.volume());
  event.mutable_local_move_advanced()->set_phase(phase);
  event.mutable_local_move_advanced()->set_hostname(move.to_hostname());
  return event;
}

// The tasks of such a service do not wait for a move, so it could never copy the volume at rest.
std::string obstacle_by_replicas(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  for (const VolumeHomes::Use& use : facts.plain.uses_of(name))
    if (!use.follows && live(*use.task) && use.task->node_id() == node_id)
      return "a service with several replicas uses it on " + facts.hostname(node_id);
  return {};
}

// What has changed since the move began, and would have prevented it.
std::string later_obstacle(const VolumeFacts& facts, const VolumeMove& move) {
  const Node* to = facts.placer.node(move.to());
  if (to != nullptr && to->description().disk_trouble().empty() && !suits_volume(facts, move.volume(), true, *to))
    return move.to_hostname() + " does not meet the constraints of the volume's services";
  return obstacle_by_replicas(facts, move.volume(), move.from());
}

// Empty: nothing is to be logged yet.
std::optional<Event> next_of_move(const VolumeFacts& facts, const VolumeMove& move) {
  const auto of = [&](const std::string& node_id) -> const MoveReport& {
    const MoveReport* report = facts.local_report(node_id, move);
    return report != nullptr ? *report : MoveReport::default_instance();
  };
  const MoveReport &from = of(move.from()), &to = of(move.to());
  if (move.phase() == VolumeMove::CLEANING) {
    const bool is_over = from.cleaned() || !from.error().empty() || facts.is_lost(move.from());
    return is_over ? std::optional{local_move_ended(facts, move.volume(), {})} : std::nullopt;
  }
  if (move.phase() == VolumeMove::INSTALLING && to.installed())
    return local_move_advanced(facts, move, VolumeMove::CLEANING);
  const auto is_home = [&](const VolumeHome* home) { return home->node_id() == move.from(); };
  std::string failure = from.error().empty() ? to.error() : from.error();
  if (facts.is_lost(move.from()) && move.phase() != VolumeMove::INSTALLING) failure = move.from_hostname() + " is down";
  if (facts.is_lost(move.to())) failure = move.to_hostname() + " is down";
  if (std::ranges::none_of(volume_homes::of_volume(*facts.storage, move.volume()), is_home))
    failure = "it was released";
  if (failure.empty() && move.phase() != VolumeMove::INSTALLING) failure = later_obstacle(facts, move);
  const MoveFailure why = failure.empty() ? companion_failure(facts, move.volume(), move) : MoveFailure{failure};
  if (!why.text.empty()) return local_move_ended(facts, move.volume(), why);
  if (move.phase() == VolumeMove::COPYING && from.copied() && companions_are_copied(facts, move.volume(), move))
    return local_move_advanced(facts, move, VolumeMove::STOPPING);
  if (move.phase() == VolumeMove::STOPPING && from.delivered() && order_for(facts, move).idle() &&
      companions_are_delivered(facts, move.volume(), move))
    return local_move_advanced(facts, move, VolumeMove::INSTALLING);
  return std::nullopt;
}

// A source that has not renamed its folder still has the old data under the volume's name.
void note_uncleaned_source(const VolumeFacts& facts, const VolumeMove& move, std::vector<Event>& events) {
  const MoveReport* report = facts.local_report(move.from(), move);
  if (report != nullptr && report->cleaned()) return;
  for (Event& event : volume_homes::record_old_copy(*facts.storage, move).events) events.push_back(std::move(event));
}

bool is_owned_by_service(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  return std::ranges::any_of(facts.services_of(name), [&](const VolumeFacts::KnownService* known) {
    const VolumeHome* home = volume_homes::find(*facts.storage, {name, known->service->spec().name()});
    return home != nullptr && home->node_id() == node_id && service::owns_volumes(known->service->spec());
  });
}

void begin_due_move(const VolumeFacts& facts, const VolumeHome& home, std::int64_t now_ns, VolumeDecision& out) {
  const std::string& name = home.volume();
  if (local_moves::find(*facts.storage, name) != nullptr || facts.volume(name) != nullptr) return;
  const bool follows_companion = !companion_destination(facts, name, home.node_id()).empty() &&
                                 obstacle_to_leaving(facts, name, home.node_id()).empty();
  if (!follows_companion &&
      (facts.storage->local_moves_size() >= kLocalMovesAtOnce || !moves_with_drain(facts, name, home.node_id())))
    return;
  if (const std::int64_t retry_ns = facts.remembered(name).retry_at_ns; now_ns < retry_ns)
    return out.look_again(retry_ns);
  VolumeMove move = move_between(facts, name, home.node_id(), destination_of(facts, name, true, home.node_id()));
  if (move.to().empty() || !facts.nodes.contains(home.node_id())) return;
  move.set_automatic(true);
  out.events.push_back(local_move_begun(facts, move));
  if (facts.draining.contains(home.node_id()))
    out.cause = {Cause::NODE_DRAINED, home.node_id(), 0, facts.placer.node(home.node_id())->revision()};
}

bool is_leaving_with_copy(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  const ClusterVolume* volume = facts.volume(name);
  if (volume == nullptr) return moves_with_drain(facts, name, node_id);
  const bool may_have_data = volume->owner() == node_id && volume->spec().availability() != VolumeSpec::DRAIN;
  return may_have_data &&
         (volume->has_move() || !facts.unheard.empty() || !destination_of(facts, name, false, node_id).empty());
}

// As without volumes, a task stops only when its successor is in the log.
void stop_drained(const VolumeFacts& facts, const WaitingTask& user, VolumeDecision& out) {
  const Task& task = *user.task;
  bool has_successor = false;
  for (const volume::Mounted& mounted : volume::mounted_by(user.spec->spec(), task.slot())) {
    if (is_leaving_with_copy(facts, mounted.name, task.node_id())) return;
    for (const auto& [id, other] : facts.users.at(mounted.name))
      has_successor = has_successor || (other.task->service_id() == task.service_id() && id != task.id() &&
                                        other.task->slot() == task.slot() && live(*other.task));
  }
  if (has_successor)
    out.stops.push_back(
        {user.task, {Cause::NODE_DRAINED, task.node_id(), 0, facts.placer.node(task.node_id())->revision()}});
}

}  // namespace

std::string obstacle_to_leaving(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  if (!facts.is_ready(node_id)) return facts.hostname(node_id) + " is not ready";
  if (!facts.keeps_volumes(node_id)) return facts.hostname(node_id) + " does not manage volumes";
  if (plain_backups::restore_of(*facts.storage, name, {}) != nullptr) return "it is being restored";
  if (name.find("{{") != std::string::npos) return "its name has a template other than the slot and the service's name";
  if (facts.plain.nodes_mounting(name).contains(node_id)) return "its data is not on that node, but mounted there";
  return obstacle_by_replicas(facts, name, node_id);
}

bool moves_with_drain(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  if (const VolumeMove* move = local_moves::find(*facts.storage, name); move != nullptr && move->from() == node_id)
    return true;
  if (!facts.draining.contains(node_id) || !settings::is_on(facts.cluster->spec(), settings::kVolumesMove))
    return false;
  if (!is_owned_by_service(facts, name, node_id) || !obstacle_to_leaving(facts, name, node_id).empty()) return false;
  return !facts.unheard.empty() || !destination_of(facts, name, true, node_id).empty();
}

Event local_move_begun(const VolumeFacts& facts, const VolumeMove& move) {
  Event event = event_for(facts.storage->id());
  *event.mutable_local_move_begun()->mutable_move() = move;
  return event;
}

Event local_move_ended(const VolumeFacts& facts, const std::string& name, const MoveFailure& failure) {
  Event event = event_for(facts.storage->id());
  event.mutable_local_move_ended()->set_volume(name);
  event.mutable_local_move_ended()->set_failure(failure.text);
  event.mutable_local_move_ended()->set_reason(failure.reason);
  return event;
}

VolumeDecision decide_local_moves(VolumeFacts& facts, std::int64_t now_ns) {
  VolumeDecision out;
  for (const VolumeMove& move : facts.storage->local_moves()) {
    if (std::optional<Event> next = out.events.empty() ? next_of_move(facts, move) : std::nullopt) {
      out.events.push_back(*std::move(next));
      out.cause_index = move.index();
      if (move.phase() == VolumeMove::CLEANING) note_uncleaned_source(facts, move, out.events);
    }
    if (move.phase() != VolumeMove::STOPPING) continue;
    for (const WaitingTask* user : facts.users_on(move.volume(), move.from()))
      if (live(*user->task)) out.stops.push_back({user->task, {Cause::VOLUME_STOPS, {}, move.index()}});
  }
  std::set<std::string> left = facts.draining;  // nodes that volumes may have to leave
  for (const VolumeMove& move : facts.storage->local_moves()) left.insert(move.from());
  for (const auto& [name, volume] : facts.volumes)
    if (volume->has_move()) left.insert(volume->owner());
  if (left.empty()) return out;
  for (const VolumeHome& home : facts.storage->volumes())
    if (out.events.empty() && left.contains(home.node_id())) begin_due_move(facts, home, now_ns, out);
  for (const auto& [name, users] : facts.users)
    for (const auto& [id, user] : users)
      if (running(*user.task) && facts.draining.contains(user.task->node_id())) stop_drained(facts, user, out);
  return out;
}

}  // namespace skein::plan
