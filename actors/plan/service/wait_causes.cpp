#include "actors/plan/service/wait_causes.h"

#include <algorithm>
#include <utility>

#include "events/domain/spec/owned_volumes.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

bool is_open_for(const Filters& filters, const NodePtr& node) {
  return node && node->status().state() == NodeStatus::READY && node->spec().availability() == NodeSpec::ACTIVE &&
         filters.suits(*node);
}

// True if a task of `freed` takes something that a task of `spec` needs.
bool competes(const SpecVersion& spec, const Demand& needed, const SpecVersion& freed) {
  if (spec.service_id() == freed.service_id() && spec.spec().task().placement().max_replicas() != 0) return true;
  const Demand taken{freed};
  return (needed.nano_cpus > 0 && taken.nano_cpus > 0) || (needed.memory_bytes > 0 && taken.memory_bytes > 0) ||
         (!needed.generic.empty() && !taken.generic.empty()) ||
         std::ranges::find_first_of(needed.host_ports, taken.host_ports) != needed.host_ports.end();
}

}  // namespace

void WaitCauses::held_back(const std::string& task_id, bool follows_volumes) {
  released_.erase(task_id);
  waits_[task_id] = {changes_, follows_volumes};
}

void WaitCauses::released(const std::string& task_id, DecisionCause cause) { released_[task_id] = std::move(cause); }

void WaitCauses::forget(const std::string& task_id) {
  waits_.erase(task_id);
  released_.erase(task_id);
  if (waits_.empty()) all_tried();
}

void WaitCauses::all_tried() {
  openings_.clear();
  moved_.clear();
}

void WaitCauses::node_changed(const NodePtr& before, const NodePtr& after) {
  if (after && !waits_.empty()) openings_[after->id()].push_back({++changes_, after->revision(), before, after, {}});
}

void WaitCauses::room_freed(const std::string& node_id, const SpecPtr& spec, std::uint64_t index) {
  if (spec && !waits_.empty()) openings_[node_id].push_back({++changes_, index, {}, {}, spec});
}

void WaitCauses::storage_changed(const Storage& storage) {
  if (waits_.empty()) return;
  for (const VolumeHome& home : storage.volumes())
    if (home.index() == storage.revision()) moved_.push_back({++changes_, home});
}

DecisionCause WaitCauses::of(const WaitingTask& waiting, const std::string& node_id) const {
  const Task& task = *waiting.task;
  if (const auto found = released_.find(task.id()); found != released_.end()) return found->second;
  const auto wait = waits_.find(task.id());
  // With an error, it has waited under another leader, or for addresses.
  if (wait == waits_.end()) return task.status().error().empty() ? next_step(task.revision()) : DecisionCause{};
  const ServiceSpec& spec = waiting.spec->spec();
  for (const Moved& moved : moved_) {
    if (moved.number <= wait->second.changes || moved.home.service() != spec.name()) continue;
    for (const service::LocalVolume& volume : service::local_volumes(spec, task.slot()))
      if (volume.name == moved.home.volume()) return {Cause::VOLUME_MOVED, {}, moved.home.index()};
  }
  return of_node(wait->second, *waiting.spec, node_id);
}

DecisionCause WaitCauses::of_node(const Wait& wait, const SpecVersion& spec, const std::string& node_id) const {
  const auto openings = openings_.find(node_id);
  if (openings == openings_.end()) return {};
  const Filters filters{spec};
  std::vector<DecisionCause> room;
  for (auto at = openings->second.rbegin(); at != openings->second.rend() && at->number > wait.changes; ++at) {
    if (at->freed) {
      if (competes(spec, filters.demand(), *at->freed)) room.push_back({Cause::ROOM_FREED, node_id, at->index});
    } else if (!is_open_for(filters, at->before)) {
      return {Cause::NODE_ELIGIBLE, node_id, at->index};
    } else if (!same(at->before->description().resources(), at->after->description().resources())) {
      room.push_back({Cause::NODE_RESOURCES, node_id, at->index});
    }
  }
  if (wait.follows_volumes || room.empty()) return {};
  if (room.size() == 1) return room.front();
  const bool by_tasks =
      std::ranges::all_of(room, [](const DecisionCause& one) { return one.kind == Cause::ROOM_FREED; });
  return by_tasks ? DecisionCause{Cause::ROOM_FREED, node_id} : DecisionCause{};
}

}  // namespace skein::plan
