// Users' commands about volumes and backups, as events.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/plan/volume/plain_restores.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/backup.h"
#include "events/domain/local_moves.h"

namespace skein::plan {
namespace {

using VolumeEvents = Result<std::vector<Event>>;

Refusal not_now(std::string text) { return {Errc::failed_precondition, std::move(text)}; }

Result<void> check_open(const VolumeFacts& facts, const ClusterVolume& volume) {
  const std::string& name = volume.spec().name();
  if (volume.owner().empty()) return not_now("volume " + name + " has no data yet");
  if (!facts.is_ready(volume.owner()))
    return not_now(fmt::format("volume {} is on {}, which is not ready", name, volume.owner_hostname()));
  if (const VolumeReport* own = facts.report(volume.owner(), volume);
      own != nullptr && !volume.has_opening() && own->known() && own->live_epoch() != volume.epoch())
    return not_now(fmt::format("{} does not have the data of volume {}; see skein volume failover",
                               volume.owner_hostname(), name));
  if (volume.has_opening()) return not_now(fmt::format("{} is still opening volume {}", volume.owner_hostname(), name));
  return {};
}

Result<std::string> chosen_node(const VolumeFacts& facts, const std::string& name, bool is_plain,
                                const std::string& from, const std::string& typed) {
  const std::string to = typed.empty() ? destination_of(facts, name, is_plain, from) : typed;
  if (to.empty()) return not_now("no other node can take volume " + name + " and its tasks");
  if (const std::string obstacle = obstacle_for_volume(facts, name, is_plain, to); !obstacle.empty())
    return not_now(fmt::format("{} cannot take volume {}: it {}", facts.hostname(to), name, obstacle));
  if (std::string obstacle = obstacle_for_companions(facts, name, from, to); !obstacle.empty())
    return not_now(std::move(obstacle));
  return to;
}

VolumeEvents decide_removal(const VolumeFacts& facts, const ClusterVolume& volume) {
  const std::string& name = volume.spec().name();
  const auto in_use = [&](const std::string& by) {
    return Refusal{Errc::conflict, "volume " + name + " is in use by " + by};
  };
  if (const auto services = facts.services_of(name); !services.empty())
    return in_use("service " + services.front()->service->spec().name());
  if (const auto users = facts.users_on(name, volume.owner()); !users.empty() && !facts.is_lost(volume.owner()))
    return in_use("task " + users.front()->task->id() + ", which has not stopped yet");
  for (const auto& [other, state] : facts.volumes)
    if (state->opening().source().volume_id() == volume.id() && !state->removing())
      return in_use("volume " + other + ", which is being copied from it");
  std::vector<Event> events{event_for(volume.id())};
  events.front().mutable_volume_removal_begun();
  return events;
}

VolumeEvents decide_move(const VolumeFacts& facts, const ClusterVolume& volume, const MoveVolume& command) {
  const std::string& name = volume.spec().name();
  if (command.cancel() && !volume.has_move()) return not_now("volume " + name + " is not being moved");
  if (command.cancel()) return move_given_up(volume, {"it was cancelled"});
  if (volume.has_move() && !volume.move().has_restores() && command.node_id() == volume.move().to())
    return std::vector<Event>{};
  if (volume.has_move() || facts.restoring_since(volume) != 0)
    return not_now("volume " + name + " is being moved or restored");
  if (!volume.owner().empty() && command.node_id() == volume.owner()) return std::vector<Event>{};
  if (const Result<void> open = check_open(facts, volume); !open && !volume.owner().empty()) return open.refusal();
  const Result<std::string> to = chosen_node(facts, name, false, volume.owner(), command.node_id());
  if (!to) return to.refusal();
  if (!volume.owner().empty()) return move_begun(volume, move_between(facts, name, volume.owner(), *to));
  for (const VolumeHome* home : volume_homes::of_volume(*facts.storage, name))
    if (!home->node_id().empty() && home->node_id() != *to)
      return not_now(fmt::format("volume {} has to begin on {}, which has the plain volume", name, home->hostname()));
  return owner_change(facts, volume, *to, volume.opening(), std::nullopt);
}

VolumeEvents decide_failover(const VolumeFacts& facts, const ClusterVolume& volume, const FailOverVolume& command,
                             std::int64_t now_ns) {
  const std::string& name = volume.spec().name();
  const VolumeReport* own = facts.report(volume.owner(), volume);
  const bool is_broken = own != nullptr && !own->mountable() && (!own->error().empty() || has_lost_data(volume, own));
  const bool is_outdated = !facts.later_owner(volume).empty() || (own != nullptr && own->epoch() > volume.epoch());
  if (volume.owner().empty() && !is_outdated) return not_now("volume " + name + " has no data yet");
  if (!facts.is_lost(volume.owner()) && !is_broken && !is_outdated)
    return not_now(fmt::format("{} has volume {} and is not down; to lose nothing: skein volume move {}",
                               volume.owner_hostname(), name, name));
  std::optional<std::tuple<std::uint64_t, std::uint64_t, std::int64_t, std::string>> best;
  for (const auto& [node_id, node] : facts.nodes) {
    const VolumeReport* report = facts.report(node_id, volume);
    if (report == nullptr || !facts.is_ready(node_id) || report->pool_bytes() == 0) continue;
    // After a restore of the cluster, the log does not know the nodes of later epochs.
    const bool is_copy = volume::find_copy(volume, node_id) != nullptr;
    const bool is_holder = is_copy || report->epoch() > volume.epoch();
    if (command.node_id().empty() ? !is_holder : node_id != command.node_id()) continue;
    const VolumeCopyStatus* seen = status_of_copy(own, node_id);  // a copy that is still greeted reports no time
    const std::int64_t data_at_ns = std::max(report->data_at_ns(), seen != nullptr ? seen->data_at_ns() : 0);
    const bool is_greeted = is_copy && is_broken && report->data_at_ns() == 0;
    if (data_at_ns == 0 && report->live_epoch() == 0 && report->snapshots().empty() && !is_greeted) continue;
    const std::tuple rank{report->live_epoch() >= volume.epoch() ? report->live_epoch() : 0, report->data_epoch(),
                          is_greeted && data_at_ns == 0 ? now_ns : data_at_ns, node_id};
    if (!best || rank > *best) best = rank;
  }
  if (!best)
    return not_now(fmt::format("{} reported a copy of volume {}; see skein volume restore --from-backup",
                               command.node_id().empty() ? "no node that is ready has" : "that node has not", name));
  return failover_to(facts, volume, std::get<3>(*best), now_ns);
}

VolumeEvents decide_snapshot(const VolumeFacts& facts, const ClusterVolume& volume) {
  if (const Result<void> open = check_open(facts, volume); !open) return open.refusal();
  if (volume.snapshots_size() >= volume::kSnapshotsMax)
    return Refusal{Errc::exhausted, fmt::format("a volume has at most {} snapshots", volume::kSnapshotsMax)};
  return std::vector{volume::snapshot_request(volume, VolumeSnapshot::MANUAL, 0)};
}

Result<const VolumeSnapshot*> taken_snapshot(const ClusterVolume& volume, std::uint64_t number) {
  const std::string name = fmt::format("{}@{}", volume.spec().name(), number);
  const VolumeSnapshot* snapshot = volume::find_snapshot(volume, number);
  if (snapshot == nullptr) return Refusal{Errc::not_found, "there is no snapshot " + name};
  if (snapshot->at_ns() == 0) return not_now(snapshot->hostname() + " has not taken the snapshot " + name + " yet");
  return snapshot;
}

VolumeEvents decide_snapshot_removal(const VolumeFacts& facts, const ClusterVolume& volume, std::uint64_t number) {
  const Result<const VolumeSnapshot*> snapshot = taken_snapshot(volume, number);
  if (!snapshot) return snapshot.refusal();
  if (is_snapshot_needed(facts, volume, **snapshot) || (*snapshot)->kind() == VolumeSnapshot::BACKUP)
    return Refusal{Errc::conflict, "a restore, a backup or a new volume needs the snapshot at present"};
  std::vector<Event> events{event_for(volume.id())};
  events.front().mutable_volume_snapshots_dropped()->add_numbers(number);
  return events;
}

Result<VolumeSource> source_of_restore(const VolumeFacts& facts, const ClusterVolume& volume,
                                       const RestoreVolume& command) {
  VolumeSource source;
  if (command.number() == 0) {
    const Result<std::string> id =
        backup::id_to_restore(*facts.cluster, volume.spec().name(), volume.backup(), command.backup());
    if (!id) return id.refusal();
    source.set_backup(*id);
    return source;
  }
  const Result<const VolumeSnapshot*> snapshot = taken_snapshot(volume, command.number());
  if (!snapshot) return snapshot.refusal();
  source.set_snapshot(volume::snapshot_name(**snapshot));
  const VolumeReport* report = facts.owner_report(volume);
  if (report == nullptr || std::ranges::count(report->snapshots(), source.snapshot(), &HeldSnapshot::name) > 0)
    return source;
  const std::set<std::string> nodes = nodes_with_snapshot(facts, volume, source.snapshot());
  if (nodes.empty())
    return not_now(fmt::format("no node that is ready has that snapshot; {} took it", (*snapshot)->hostname()));
  return not_now(
      fmt::format("{0} does not have that snapshot; to read it: docker volume create -d skein -o from={1}@{2} NAME; to "
                  "restore it, first: skein volume move {1} {3}",
                  volume.owner_hostname(), volume.spec().name(), command.number(), facts.hostname(*nodes.begin())));
}

VolumeMove restoring_move(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeSource& source) {
  VolumeMove move = move_between(facts, volume.spec().name(), volume.owner(), volume.owner());
  move.set_phase(VolumeMove::STOPPING);
  *move.mutable_restores() = source;
  if (const std::uint64_t revert = facts.restoring_since(volume); revert != 0) move.set_state_index(revert - 1);
  return move;
}

VolumeEvents decide_restore(const VolumeFacts& facts, const ClusterVolume& volume, const RestoreVolume& command) {
  const Result<VolumeSource> source = source_of_restore(facts, volume, command);
  if (!source) return source.refusal();
  const bool replaces_opening = volume.has_opening() && volume.opening().reason() == VolumeOpening::RESTORED;
  const VolumeReport* own = facts.report(volume.owner(), volume);
  const bool has_no_data = volume.owner().empty() || has_lost_data(volume, own);
  if (command.number() == 0 && (command.owner_is_lost() || has_no_data)) {
    VolumeOpening opening;
    opening.set_reason(VolumeOpening::RESTORED);
    *opening.mutable_source() = *source;
    return owner_change(facts, volume, {}, opening, VolumeSnapshot::LEFT_BEHIND);
  }
  if (replaces_opening && facts.is_ready(volume.owner())) {  // the way back from a restore that cannot finish
    VolumeOpening opening = volume.opening();
    *opening.mutable_source() = *source;
    return owner_change(facts, volume, volume.owner(), opening, VolumeSnapshot::BEFORE_RESTORE);
  }
  if (const Result<void> open = check_open(facts, volume); !open) return open.refusal();
  if (volume.has_move()) return not_now("volume " + volume.spec().name() + " is being moved or restored");
  return move_begun(volume, restoring_move(facts, volume, *source));
}

// A refusal would end the revert, and its old specs would start with the newer data. So the restore begins and fails.
VolumeEvents decide_restore_or_pause(const VolumeFacts& facts, const ClusterVolume& volume,
                                     const RestoreVolume& command) {
  VolumeEvents events = decide_restore(facts, volume, command);
  const VolumeSnapshot* snapshot = volume::find_snapshot(volume, command.number());
  const bool is_of_revert = snapshot != nullptr && volume.restored_index() < facts.restoring_since(volume);
  if (events || !is_of_revert) return events;
  VolumeSource source;
  source.set_snapshot(volume::snapshot_name(*snapshot));
  ClusterVolume restoring = volume;
  *restoring.mutable_move() = restoring_move(facts, volume, source);
  std::vector<Event> failed = move_begun(volume, restoring.move());
  for (Event& event : move_given_up(restoring, {events.refusal().text})) failed.push_back(std::move(event));
  return failed;
}

VolumeEvents decide_local_move(const VolumeFacts& facts, const MoveLocalVolume& command) {
  const std::string& name = command.volume();
  const VolumeMove* move = local_moves::find(*facts.storage, name);
  if (command.cancel() && (move == nullptr || move->phase() == VolumeMove::CLEANING))
    return not_now("volume " + name + " is not being moved");
  if (command.cancel()) return std::vector{local_move_ended(facts, name, {"it was cancelled"})};
  if (move != nullptr && move->to() == command.node_id()) return std::vector<Event>{};
  if (move != nullptr) return not_now(fmt::format("volume {} is being moved to {}", name, move->to_hostname()));
  std::set<std::string> nodes;
  for (const VolumeHome* home : volume_homes::of_volume(*facts.storage, name))
    if (!home->node_id().empty() && (command.service().empty() || command.service() == home->service()))
      nodes.insert(home->node_id());
  if (nodes.empty() || facts.volume(name) != nullptr)
    return Refusal{Errc::not_found, "no such service owns a plain volume " + name + "; see \"skein volume owners\""};
  if (nodes.size() > 1) return invalid("several services have a volume " + name + ": choose one with --service");
  const std::string& from = *nodes.begin();
  if (from == command.node_id()) return std::vector<Event>{};
  if (const std::string obstacle = obstacle_to_leaving(facts, name, from); !obstacle.empty())
    return not_now("volume " + name + " cannot be moved: " + obstacle);
  const Result<std::string> to = chosen_node(facts, name, true, from, command.node_id());
  if (!to) return to.refusal();
  return std::vector{local_move_begun(facts, move_between(facts, name, from, *to))};
}

VolumeEvents events_of(Result<Decision> decision) {
  if (!decision) return decision.refusal();
  return std::move(decision->events);
}

VolumeEvents decide_on(const VolumeFacts& facts, const ClusterVolume& volume, const Command& command,
                       std::int64_t now_ns) {
  if (volume.removing())
    return command.has_remove_volume() ? VolumeEvents{std::vector<Event>{}}
                                       : not_now("volume " + volume.spec().name() + " is being removed");
  switch (command.body_case()) {
    case Command::kUpdateVolume:
      return events_of(decide_update(facts, volume, command.update_volume()));
    case Command::kRemoveVolume:
      return decide_removal(facts, volume);
    case Command::kMoveVolume:
      return decide_move(facts, volume, command.move_volume());
    case Command::kFailOverVolume:
      return decide_failover(facts, volume, command.fail_over_volume(), now_ns);
    case Command::kSnapshotVolume:
      return decide_snapshot(facts, volume);
    case Command::kRemoveVolumeSnapshot:
      return decide_snapshot_removal(facts, volume, command.remove_volume_snapshot().number());
    default:
      return decide_restore_or_pause(facts, volume, command.restore_volume());
  }
}

}  // namespace

Result<VolumeCommandEvents> decide_volume_command(const VolumeFacts& facts, const Command& command,
                                                  std::int64_t now_ns) {
  const auto of = [](const ClusterVolume* volume, VolumeEvents events) -> Result<VolumeCommandEvents> {
    if (!events) return events.refusal();
    return VolumeCommandEvents{volume, *std::move(events)};
  };
  if (command.has_begin_backup()) return of(nullptr, events_of(backup::begin(*facts.cluster, facts.storage->backup())));
  if (command.has_move_local_volume()) return of(nullptr, decide_local_move(facts, command.move_local_volume()));
  if (command.has_restore_plain_volume())
    return of(nullptr, decide_plain_restore(facts, command.restore_plain_volume()));
  const google::protobuf::Message& body =
      Command::GetReflection()->GetMessage(command, Command::descriptor()->FindFieldByNumber(command.body_case()));
  const auto* field = body.GetDescriptor()->FindFieldByName("volume_id");
  CHECK(field != nullptr, "a command has no case in the command router");
  const std::string id = body.GetReflection()->GetString(body, field);
  for (const auto& [name, volume] : facts.volumes)
    if (volume->id() == id) return of(volume.get(), decide_on(facts, *volume, command, now_ns));
  return Refusal{Errc::not_found, "volume " + id + " not found"};
}

}  // namespace skein::plan
