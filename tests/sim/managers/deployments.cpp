#include "tests/sim/managers/deployments.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/service/roll_out.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"

namespace skein::sim {
namespace {

constexpr std::int64_t kMs = 1'000'000;

UpdateConfig draw_policy(Rng& rng) {
  UpdateConfig policy;
  policy.set_parallelism(rng.below(3));
  policy.set_delay_ns(static_cast<std::int64_t>(rng.below(3)) * 300 * kMs);
  policy.set_monitor_ns(static_cast<std::int64_t>(1 + rng.below(4)) * 300 * kMs);
  policy.set_failure_action(static_cast<UpdateConfig::FailureAction>(rng.below(3)));
  policy.set_max_failure_ratio(static_cast<double>(rng.below(4)) / 4);
  policy.set_order(static_cast<UpdateConfig::Order>(rng.below(2)));
  return policy;
}

void draw_policies(Rng& rng, ServiceSpec& spec) {
  if (rng.below(2) == 0) *spec.mutable_update() = draw_policy(rng);
  if (rng.below(2) == 0) *spec.mutable_rollback() = draw_policy(rng);
  RestartPolicy& restart = *spec.mutable_task()->mutable_restart();
  restart.set_delay_ns(static_cast<std::int64_t>(rng.below(4)) * 300 * kMs);
  restart.set_condition(RestartPolicy::ANY);
  restart.set_max_attempts(0);
  if (rng.below(5) == 0) restart.set_condition(RestartPolicy::ON_FAILURE);
  if (rng.below(8) == 0) restart.set_condition(RestartPolicy::NONE);
  if (rng.below(5) == 0) restart.set_max_attempts(1 + rng.below(3));
}

// May a slot stay empty because what was there ended?
bool may_give_up(const ServiceSpec& spec) {
  const RestartPolicy& restart = spec.task().restart();
  return restart.condition() != RestartPolicy::ANY || restart.max_attempts() != 0;
}

std::uint64_t wanted_slots(const View& view, const ServiceSpec& spec) {
  if (spec.has_replicated()) return spec.replicated().replicas();
  if (spec.has_replicated_job()) return spec.replicated_job().total_completions();
  const std::vector<NodePtr> nodes = view.nodes();
  return static_cast<std::uint64_t>(std::count_if(
      nodes.begin(), nodes.end(), [](const NodePtr& n) { return n->spec().availability() == NodeSpec::ACTIVE; }));
}

struct Judge {
  const View& view;
  const Service& service;
  std::string why;  // not at rest
  std::uint64_t filled = 0;

  bool is_dirty(const plan::TaskWithSpec& born) const { return tasks_dirty(*born.spec, service); }
  bool on_active_node(const plan::Slot& slot) const {
    if (slot.key.node.empty()) return true;
    const NodePtr node = view.node(slot.key.node);  // nullptr: it was removed
    return node && node->spec().availability() == NodeSpec::ACTIVE;
  }

  void look_at(const plan::Slot& slot) {
    const bool job = service::is_job(service.spec());
    const bool done = std::any_of(slot.tasks.begin(), slot.tasks.end(), [&](const plan::TaskWithSpec& born) {
      return !is_dirty(born) && plan::ended_by_itself(*born.task) &&
             (may_give_up(service.spec()) || (job && born.task->status().state() == TASK_COMPLETE));
    });
    int lives = 0;
    for (const plan::TaskWithSpec& born : slot.tasks) {
      if (!plan::live(*born.task)) continue;
      ++lives;
      if (job || !plan::running(*born.task)) why = "a task is not as far as it should be";
      if (is_dirty(born) && !plan::is_paused(service) && !done) why = "a task is of an older spec";
    }
    if (lives > 1) why = fmt::format("slot {}{} has two tasks", slot.key.slot, slot.key.node);
    if ((lives > 0 || done) && on_active_node(slot)) ++filled;
  }
};

}  // namespace

void draw_service(Rng& rng, ServiceSpec& spec) {
  const bool everywhere = rng.below(4) == 0;
  if (spec.name().starts_with(kJobPrefix)) {
    if (everywhere) {
      spec.mutable_global_job();
    } else {
      spec.mutable_replicated_job()->set_total_completions(1 + rng.below(4));
      spec.mutable_replicated_job()->set_max_concurrent(1 + rng.below(2));
    }
  } else if (everywhere) {
    spec.mutable_global();
  } else {
    spec.mutable_replicated()->set_replicas(rng.below(4));
  }
  draw_policies(rng, spec);
}

void always_restart(ServiceSpec& spec) {
  spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::ANY);
  spec.mutable_task()->mutable_restart()->set_max_attempts(0);
}

void add_route(ServiceSpec& spec) {
  if (service::is_job(spec)) return;
  for (const auto& [key, value] : {std::pair{"host", spec.name() + ".test"}, {"port", "80"}}) {
    Label& label = *spec.add_labels();
    label.set_key(std::string{"skein.http."} + key);
    label.set_value(value);
  }
}

void draw_update(Rng& rng, ServiceSpec& spec) {
  const std::uint64_t what = rng.below(10);
  if (what < 4 && spec.has_replicated()) return spec.mutable_replicated()->set_replicas(rng.below(6));
  if (what == 4) return draw_policies(rng, spec);
  spec.mutable_task()->mutable_container()->set_image(what < 7 ? kMissingImage : fmt::format("bb:{}", rng.below(100)));
}

std::string unsettled(const View& view, const Service& service) {
  const std::string& name = service.spec().name();
  if (plan::under_way(service)) return name + " is still being rolled out";
  std::vector<std::pair<TaskPtr, SpecPtr>> held;
  std::vector<plan::TaskWithSpec> tasks;
  for (const TaskPtr& task : view.tasks_of_service(service.id())) {
    if (task->job_iteration() != service.job_status().iteration()) continue;
    held.emplace_back(task, view.spec_of(*task));
    tasks.push_back({held.back().first.get(), held.back().second.get()});
  }
  Judge judge{view, service, {}, 0};
  for (const plan::Slot& slot : plan::group_by_slot(service, tasks)) judge.look_at(slot);
  if (!judge.why.empty()) return name + ": " + judge.why;
  const std::uint64_t wanted = wanted_slots(view, service.spec());
  return judge.filled == wanted ? "" : fmt::format("{} has {} of {} tasks", name, judge.filled, wanted);
}

}  // namespace skein::sim
