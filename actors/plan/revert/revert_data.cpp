#include "actors/plan/revert/revert_data.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "actors/plan/revert/revert_check.h"
#include "events/domain/service_dirty.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

bool scope_has_service(const RevertScope& scope, const Service& service) {
  return scope.has({Aggregate::service, service.spec().name()}, service.spec().labels());
}

std::vector<volume::Mounted> mounted_in_state(const RevertState& state, const Service& service) {
  return volume::mounted_by_all_slots(service.spec(), object_named(state.runs, service.spec().name()).slots);
}

// Empty unless the volume of that moment is gone.
std::string warning_of_removal(const RevertState& past, const RevertState& now, const volume::Mounted& mounted) {
  const auto then = object_named(past.volumes, mounted.name), present = object_named(now.volumes, mounted.name);
  if (!then || (present && present->id() == then->id())) return {};
  std::string text = "Volume " + mounted.name + " was removed; its data does not return.";
  if (present) return text + " The new volume of that name is used.";
  if (volume::names_driver(*mounted.mount)) return text + " Tasks start with an empty one.";
  return text + " Tasks start with an empty one of the driver local, unless you create it first.";
}

void warn_of_data_that_stays(const RevertState& past, const RevertState& now, const RevertScope& scope,
                             RevertDraft& draft) {
  std::set<std::string> warnings;
  for (const auto& [name, service] : past.services) {
    if (!scope_has_service(scope, *service)) continue;
    std::set<const Mount*> of_driver;
    for (const volume::Mounted& each : mounted_in_state(past, *service)) {
      const bool exists = now.volumes.contains(each.name), existed = past.volumes.contains(each.name);
      if (exists || existed || volume::names_driver(*each.mount)) of_driver.insert(each.mount);
      if (existed && !exists) warnings.insert(warning_of_removal(past, now, each));
    }
    for (const Mount& mount : service->spec().task().container().mounts())
      if (mount.type() == Mount::VOLUME && !mount.source().empty() && !of_driver.contains(&mount))
        warnings.insert("Volume " + mount.source() + " does not have the driver skein; it keeps its present data.");
  }
  draft.warnings.insert(draft.warnings.end(), warnings.begin(), warnings.end());
}

void warn_of_other_mounts(const RevertState& now, const RevertScope& scope, const std::set<std::string>& volumes,
                          RevertDraft& draft) {
  for (const auto& [name, service] : now.services) {
    if (scope_has_service(scope, *service)) continue;
    std::set<std::string> shared;
    for (const volume::Mounted& each : mounted_in_state(now, *service))
      if (volumes.contains(each.name) && shared.insert(each.name).second)
        draft.warnings.push_back(fmt::format(
            "Service {} mounts volume {}, too: it keeps its spec, and restarts with the old data.", name, each.name));
  }
}

// If the snapshot was taken while the service had another spec than `then`, which returns with it; else empty.
std::string warning_of_other_spec(const RevertState& past, const RevertState& now, const Service& then,
                                  const std::string& volume_name, const VolumeSnapshot& snapshot) {
  const std::string& name = then.spec().name();
  const ServicePtr present = object_named(now.services, name);
  if (std::ranges::count(mounted_in_state(past, then), volume_name, &volume::Mounted::name) == 0) {
    if (!present || present->spec_version() > snapshot.state_index() ||
        !task_specs_differ(present->spec().task(), then.spec().task()))
      return {};
    return fmt::format("The snapshot of volume {} may contain what service {} wrote after its update.", volume_name,
                       name);
  }
  if (snapshot.state_index() >= past.index) return {};
  if (!present)
    return fmt::format("Removing service {} took no snapshot. Without --with-data, volume {} keeps all that it wrote.",
                       name, volume_name);
  const bool was_updated =
      then.has_previous_spec() && task_specs_differ(then.previous_spec().task(), then.spec().task());
  if (!was_updated ||
      then.spec_version() <= std::max(snapshot.state_index(), past.volumes.at(volume_name)->restored_index()))
    return {};
  return fmt::format("The snapshot of volume {} is older than the spec to which service {} returns.", volume_name,
                     name);
}

// The chosen snapshot may be later than the moment. Then a manual one from before the moment may be the better choice.
std::string note_of_manual_snapshot(const ClusterVolume& volume, const VolumeSnapshot& chosen, const RevertData& data) {
  if (chosen.at_ns() <= data.moment.at_ns) return {};
  const VolumeSnapshot* newest = nullptr;
  for (const VolumeSnapshot& each : volume.snapshots())
    if (each.at_ns() != 0 && each.at_ns() <= data.moment.at_ns && (newest == nullptr || each.at_ns() > newest->at_ns()))
      newest = &each;
  if (newest == nullptr || newest->kind() != VolumeSnapshot::MANUAL) return {};
  return fmt::format(
      "it has what was written until it was taken; \"skein volume restore {}@{}\" returns to the manual {}",
      volume.spec().name(), newest->number(), volume::snapshot_age_text(*newest, data.moment));
}

bool precedes_revert_of(const ClusterVolume& volume, const RevertData& data) {
  if (data.moment.by_time || data.moment.next_at_ns == 0) return false;
  const Record next = data.record_at(data.moment.index + 1);
  return std::ranges::any_of(next.events(), [&](const Event& event) {
    return std::ranges::count(event.revert_begun().intent().volumes(), volume.id()) > 0;
  });
}

bool is_paused_by_failure(const ClusterVolume& volume, const RevertData& data) {
  return volume.spec().availability() == VolumeSpec::PAUSE &&
         std::ranges::any_of(data.record_at(volume.spec_index()).events(), &Event::has_volume_move_failed);
}

// The restore of the revert that is undone has failed and paused the volume, so its data is still that of the moment.
bool is_unchanged_by_revert(const ClusterVolume& volume, const RevertData& data) {
  const auto is_of_restore = [&](const VolumeSnapshot& each) {
    return each.kind() == VolumeSnapshot::BEFORE_RESTORE && each.state_index() >= data.moment.index;
  };
  return is_paused_by_failure(volume, data) && std::ranges::none_of(volume.snapshots(), is_of_restore) &&
         precedes_revert_of(volume, data);
}

Result<const VolumeSnapshot*> snapshot_to_restore(const RevertState& past, const RevertState& now,
                                                  const ClusterVolume& present, const RevertData& data) {
  const StatePtr<ClusterVolume> then = object_named(past.volumes, present.spec().name());
  if (!then || then->id() != present.id()) return invalid("it was created after that moment");
  if (is_paused_by_failure(*then, data) && present.spec().availability() == VolumeSpec::ACTIVE)
    return invalid(
        "at that moment a revert had failed to restore it, so its data did not match the specs; undo that "
        "revert instead, or pause the volume first");
  const VolumeSnapshot* snapshot = volume::snapshot_for(present, *then, data.moment, data.record_at);
  if (snapshot == nullptr) return invalid("it has no snapshot of that moment or an earlier one");
  if (snapshot->state_index() < data.moment.index && precedes_revert_of(present, data))
    return invalid("it has no snapshot from just before that revert; if that has not restored it, omit --with-data");
  const NodePtr owner = object_named(now.nodes, present.owner());
  if (const auto held = volume::check_owner_has(present, owner.get(), data.statuses, snapshot->number()); !held)
    return held.refusal();
  return snapshot;
}

// The last removals wait for rollouts, whose tasks are held until the volumes are restored. So the restores precede
// them. They follow the end of removed services, whose tasks must not reach the restored data.
void insert_restore_steps(std::vector<RevertStep> restores, std::vector<RevertStep>& steps) {
  if (restores.empty()) return;
  for (const RevertStep& step : steps)
    if (step.command().has_remove_service()) restores.front().add_awaited_services(step.object_id());
  const auto waits_for_rollout = [](const Command& command) {
    return command.has_remove_network() || command.has_remove_secret() || command.has_remove_config();
  };
  auto place = steps.end();
  while (place != steps.begin() && waits_for_rollout((place - 1)->command())) --place;
  steps.insert(place, restores.begin(), restores.end());
}

}  // namespace

std::set<std::string> volumes_in_scope(const RevertState& past, const RevertState& now, const RevertScope& scope) {
  std::set<std::string> names;
  if (scope.objects)
    for (const ObjectName& object : *scope.objects)
      if (object.first == Aggregate::volume) names.insert(object.second);
  if (names.empty())
    for (const auto& [name, service] : past.services)
      if (scope_has_service(scope, *service))
        for (const volume::Mounted& each : mounted_in_state(past, *service)) names.insert(each.name);
  std::erase_if(names, [&now](const std::string& name) { return !now.volumes.contains(name); });
  return names;
}

void warn_of_missing_data(const RevertState& past, const RevertState& now, const RevertScope& scope,
                          RevertDraft& draft) {
  std::set<std::string> warnings;
  for (const auto& [name, service] : past.services)
    if (scope_has_service(scope, *service))
      for (const volume::Mounted& each : mounted_in_state(past, *service))
        warnings.insert(warning_of_removal(past, now, each));
  warnings.erase(std::string{});
  if (scope.objects)
    for (const auto& [kind, name] : *scope.objects)
      if (kind == Aggregate::volume && past.volumes.contains(name) && now.volumes.contains(name) &&
          (now.volumes.at(name)->restored_index() > past.index || now.volumes.at(name)->has_move()))
        warnings.insert("That command has restored volume " + name + "; only --with-data undoes this.");
  draft.warnings.insert(draft.warnings.end(), warnings.begin(), warnings.end());
}

void warn_of_lost_snapshots(const RevertState& past, const RevertState& now, const RevertScope& scope,
                            RevertDraft& draft) {
  std::set<std::string> warnings;
  for (const auto& [name, service] : past.services) {
    if (!scope_has_service(scope, *service)) continue;
    const ServicePtr present = object_named(now.services, name);
    if (present && same_list(present->spec().task().container().mounts(), service->spec().task().container().mounts()))
      continue;
    for (const volume::Mounted& each : mounted_in_state(past, *service))
      if (const auto it = object_named(now.volumes, each.name);
          it && volume::ends_snapshots(it->spec().options(), each.mount->volume_options()))
        warnings.insert("Volume " + each.name + " gets keep=off, which removes its automatic snapshots for good.");
  }
  draft.warnings.insert(draft.warnings.end(), warnings.begin(), warnings.end());
}

void add_data_to_revert(const RevertState& past, const RevertState& now, const RevertScope& scope,
                        const RevertData& data, RevertDraft& draft) {
  const std::set<std::string> names = volumes_in_scope(past, now, scope);
  if (names.empty())
    draft.refusals.emplace_back(
        "--with-data finds no volume of the driver skein that these services mounted at that moment");
  std::vector<RevertStep> restores;
  for (const std::string& name : names) {
    const ClusterVolume& present = *now.volumes.at(name);
    if (present.spec().availability() != VolumeSpec::ACTIVE)
      draft.warnings.push_back(
          fmt::format("No task starts with volume {0} until: docker volume update --availability active {0}", name));
    if (is_unchanged_by_revert(present, data)) {
      draft.warnings.push_back("Volume " + name + " keeps its present data, because that revert has not restored it.");
      continue;
    }
    const Result<const VolumeSnapshot*> snapshot = snapshot_to_restore(past, now, present, data);
    if (!snapshot) {
      draft.refusals.push_back("cannot restore volume " + name + ": " + snapshot.refusal().text);
      continue;
    }
    RevertItem& item = draft.items.emplace_back();
    item.mutable_part()->set_kind(aggregate_name(Aggregate::volume));
    item.mutable_part()->set_name(name);
    item.add_notes("from " + volume::snapshot_age_text(**snapshot, data.moment));
    if (std::string note = note_of_manual_snapshot(present, **snapshot, data); !note.empty())
      item.add_notes(std::move(note));
    item.add_notes("what was written later is discarded, but kept in a new snapshot");
    if (volume::follows_lost_snapshot(present, *past.volumes.at(name), **snapshot, data.moment, data.record_at))
      draft.warnings.push_back("Volume " + name +
                               " has no snapshot from before the first change since that moment. The chosen one may "
                               "contain what the changed services wrote.");
    for (const auto& [service_name, then] : past.services) {
      if (!scope_has_service(scope, *then)) continue;
      if (std::string text = warning_of_other_spec(past, now, *then, name, **snapshot); !text.empty())
        draft.warnings.push_back(std::move(text));
    }
    RevertStep& step = restores.emplace_back();
    step.set_name(name);
    step.set_object_id(present.id());
    step.mutable_command()->mutable_restore_volume()->set_volume_id(present.id());
    step.mutable_command()->mutable_restore_volume()->set_number((*snapshot)->number());
  }
  if (!restores.empty()) draft.warnings.emplace_back("All tasks of the volumes' stacks stop until the data is back.");
  for (std::string& refusal : check_steps(now, restores)) draft.refusals.push_back(std::move(refusal));
  insert_restore_steps(std::move(restores), draft.steps);
  warn_of_data_that_stays(past, now, scope, draft);
  warn_of_other_mounts(now, scope, names, draft);
}

}  // namespace skein::plan
