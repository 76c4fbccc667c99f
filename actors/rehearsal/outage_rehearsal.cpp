#include "actors/rehearsal/outage_rehearsal.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "actors/plan/service/slots.h"
#include "actors/rehearsal/outage_findings.h"
#include "actors/rehearsal/virtual_copy.h"
#include "events/domain/image_pins.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/volume.h"

namespace skein::outage {
namespace {

// As the leader would have logged it so long ago that no service or volume still waits for the node.
void set_down(Snapshot& state, const NodeIds& ids) {
  std::int64_t wait_ns = 0;
  for (const Service& each : state.services())
    wait_ns = std::max(wait_ns, service::failover_after_ns(each.spec()).value_or(0));
  for (const ClusterVolume& each : state.volumes()) wait_ns = std::max(wait_ns, volume::options_of(each).failover_ns);
  for (Node& node : *state.mutable_nodes()) {
    if (!ids.contains(node.id())) continue;
    node.mutable_status()->set_state(NodeStatus::DOWN);
    node.mutable_status()->clear_early();
    node.set_down_since_ns(std::max<std::int64_t>(1, state.at_ns() - wait_ns));
  }
}

// Ended tasks count for jobs, for limits of restarts and for the places of volumes.
bool needs_task_history(const ServiceSpec& spec) {
  const RestartPolicy& restart = spec.task().restart();
  return service::is_job(spec) || restart.max_attempts() > 0 || restart.condition() != RestartPolicy::ANY ||
         !spec.task().container().mounts().empty();
}

// Leaves out what decides nothing, because every failure reads the whole state again.
void shrink(Snapshot& state) {
  state.clear_state_digest();
  state.clear_commands();
  std::set<std::string> without_history;
  for (const Service& each : state.services())
    if (!needs_task_history(each.spec())) without_history.insert(each.id());
  const auto is_history = [&](const Task* task) {
    return plan::ended(*task) && !plan::wanted(*task) && without_history.contains(task->service_id());
  };
  auto& tasks = *state.mutable_tasks();
  const auto rest = std::stable_partition(tasks.pointer_begin(), tasks.pointer_end(), std::not_fn(is_history));
  const auto kept = static_cast<int>(rest - tasks.pointer_begin());
  tasks.DeleteSubrange(kept, tasks.size() - kept);
}

bool has_live_tasks(const View& view, const NodeIds& nodes) {
  return std::ranges::any_of(nodes, [&](const std::string& id) {
    return std::ranges::any_of(view.tasks_on_node(id), [](const TaskPtr& task) { return plan::live(*task); });
  });
}

}  // namespace

std::vector<std::string> images_to_locate(const View& view) {
  std::set<std::string> images;
  for (const ServicePtr& each : view.services())
    if (!service::is_global(each->spec())) images.insert(image_pins::pin_or_name(each->spec().task()));
  return {images.begin(), images.end()};
}

OutageRehearsal::OutageRehearsal(const View& state, Facts facts, Snapshot settled)
    : state_{&state}, facts_{std::move(facts)}, settled_{std::move(settled)}, before_{View::from_snapshot(settled_)} {}

Result<OutageRehearsal> OutageRehearsal::start(const View& state, Facts facts) {
  Snapshot given = state.to_snapshot();
  NodeIds absent;
  for (const Node& node : given.nodes())
    if (node.status().state() != NodeStatus::READY) absent.insert(node.id());
  set_down(given, absent);
  shrink(given);
  Snapshot settled;
  if (auto ran = run_to_rest(given, [&](const View& view) { settled = view.to_snapshot(); }); !ran)
    return ran.refusal();
  shrink(settled);
  return OutageRehearsal{state, std::move(facts), std::move(settled)};
}

Result<Report> OutageRehearsal::fail(const NodeIds& failed) {
  const Failure failure{*state_, before_, facts_, failed};
  if (lacks_majority(failure)) return report_without_leader(failure);
  if (!has_live_tasks(before_, failed)) return report_of(failure, before_);
  auto nodes = settled_.nodes();
  set_down(settled_, failed);
  Report report;
  const Result<void> ran = run_to_rest(settled_, [&](const View& after) { report = report_of(failure, after); });
  settled_.mutable_nodes()->Swap(&nodes);
  if (!ran) return ran.refusal();
  return report;
}

}  // namespace skein::outage
