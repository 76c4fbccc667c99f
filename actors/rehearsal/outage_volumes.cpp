#include "actors/rehearsal/outage_volumes.h"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>

#include "events/base/duration.h"
#include "events/domain/task_state.h"
#include "events/domain/volume.h"

namespace skein::outage {
namespace {

// For each volume that a task on a failed node mounts, the name of one such service.
std::map<std::string, std::string> services_by_volume(const Failure& failure) {
  std::map<std::string, std::string> services;
  for (const std::string& node : failure.failed)
    for (const TaskPtr& task : failure.given.tasks_on_node(node)) {
      if (!is_live(*task)) continue;
      const SpecPtr spec = failure.given.spec_of(*task);
      for (const volume::Mounted& each : volume::mounted_by(spec->spec(), task->slot()))
        services.emplace(each.name, spec->spec().name());
    }
  return services;
}

// Of the real cluster, because the copies of a rehearsal are complete at once. A standby if there is one.
const VolumeCopy* surviving_copy(const Failure& failure, const ClusterVolume& state) {
  const VolumeCopy* best = nullptr;
  for (const VolumeCopy& copy : state.copies()) {
    const NodePtr node = failure.given.node(copy.node_id());
    if (failure.failed.contains(copy.node_id()) || !node || node->status().state() != NodeStatus::READY) continue;
    if (best == nullptr || (best->standby_index() == 0 && copy.standby_index() != 0)) best = &copy;
  }
  return best;
}

// Empty if it fails over by itself.
std::string why_no_failover(const ClusterVolume& state, const VolumeCopy* copy, bool has_leader) {
  const std::string& name = state.spec().name();
  if (copy == nullptr) return fmt::format("the data of volume {} is only on {}", name, state.owner_hostname());
  const char* why = !has_leader                                  ? "no manager leads"
                    : volume::options_of(state).failover_ns == 0 ? "it has failover=manual"
                    : volume::options_of(state).max_loss_ns == 0
                        ? "that would lose the last writes, and it has no max-loss"
                    : copy->standby_index() == 0 ? "it has no standby"
                                                 : nullptr;
  if (why == nullptr) return {};
  return fmt::format("volume {} stays on {} and does not fail over to its copy on {}: {}", name, state.owner_hostname(),
                     copy->hostname(), why);
}

}  // namespace

void add_volume_findings(const Failure& failure, const View* after, Report& report) {
  if (failure.given.count(Aggregate::volume) == 0) return;
  std::map<std::string, std::string> services = services_by_volume(failure);
  for (const Object& object : failure.given.objects(Aggregate::volume)) {
    const StatePtr<ClusterVolume> state = object.as<ClusterVolume>();
    if (state->removing() || !failure.failed.contains(state->owner())) continue;
    const std::string& name = state->spec().name();
    const std::string& user = services[name];
    const VolumeCopy* copy = surviving_copy(failure, *state);
    if (std::string why = why_no_failover(*state, copy, after != nullptr); !why.empty()) {
      if (user.empty()) why += "; no task uses it";
      report.findings.push_back({Kind::data, !user.empty(), user, name, 0, std::move(why)});
      continue;
    }
    const StatePtr<ClusterVolume> later = after->object(Aggregate::volume, state->id()).as<ClusterVolume>();
    const bool has_moved = later && !later->owner().empty() && !failure.failed.contains(later->owner());
    report.findings.push_back({Kind::interruption, false, user, name, 0,
                               fmt::format("volume {} fails over to {}; the writes of up to {} are lost", name,
                                           has_moved ? later->owner_hostname() : copy->hostname(),
                                           go_duration(volume::options_of(*state).interval_ns))});
  }
}

}  // namespace skein::outage
