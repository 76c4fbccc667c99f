#include "tests/actors/plan/service_world.h"

#include <fmt/format.h>

#include "actors/plan/service/dirty.h"
#include "actors/plan/service/retention.h"
#include "events/domain/canary.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task.h"

namespace skein::plan {

void ServiceWorld::record(const Decision& decision) {
  ++index_;
  const RecordHead head{index_, now_ns};
  for (const Event& event : decision.events) {
    if (service_ && event.id() == service_->id()) {
      service::evolve(*service_, event, head);
    } else if (event.has_task_reaped()) {
      tasks.erase(event.id());
    } else {
      task::evolve(tasks[event.id()], event, head);
    }
  }
  if (!service_) return;
  keep_spec();
  watch.follow(*service_, now_ns);
}

Result<void> ServiceWorld::update(UpdateService command) {
  command.set_expected_revision(service_->revision());
  SeededRng rng{1};
  const Result<Decision> decision = service::decide(*service_, command, {}, {{now_ns}, rng});
  if (!decision) return decision.refusal();
  record(*decision);
  return {};
}

Result<void> ServiceWorld::promote(Canary::Order order) {
  PromoteService command;
  command.set_order(order);
  const Result<Decision> decision = canary::decide(*service_, command);
  if (!decision) return decision.refusal();
  record(*decision);
  return {};
}

void ServiceWorld::keep_spec() {
  SpecVersion& kept = specs_[service_->spec_version()];
  if (kept.version() != 0) return;
  kept.set_version(service_->spec_version());
  *kept.mutable_spec() = service_->spec();
  *kept.mutable_endpoint() = service_->endpoint();
  versions_.push_back(kept.version());
}

void ServiceWorld::set_spec(const ServiceSpec& spec) {
  Event event = event_for("s1");
  Endpoint endpoint;
  *endpoint.mutable_ports() = spec.endpoint().ports();
  if (service_) {
    *event.mutable_service_updated()->mutable_spec() = spec;
    *event.mutable_service_updated()->mutable_endpoint() = endpoint;
    const bool forced = spec.task().force_update() > service_->spec().task().force_update();
    event.mutable_service_updated()->set_keeps_run(service::cron_of(spec) && !forced);
  } else {
    service_.emplace().set_id("s1");
    *event.mutable_service_created()->mutable_spec() = spec;
    *event.mutable_service_created()->mutable_endpoint() = endpoint;
  }
  Decision decision;
  decision.events.push_back(event);
  record(decision);
}

std::vector<TaskWithSpec> ServiceWorld::tasks_with_specs() const {
  std::vector<TaskWithSpec> entry;
  for (const auto& [id, task] : tasks) entry.push_back({&task, &spec_of(task)});
  return entry;
}

FindNode ServiceWorld::finder() const {
  return [this](std::string_view id) -> const Node* {
    const auto it = nodes.find(std::string{id});
    return it == nodes.end() ? nullptr : &it->second;
  };
}

bool ServiceWorld::is_dirty(const Task& task) const { return Dirty{*service_, finder()}({&task, &spec_of(task)}); }

std::vector<Slot> ServiceWorld::slots() const { return group_by_slot(*service_, tasks_with_specs()); }

ReconcileInput ServiceWorld::input() const {
  ReconcileInput input;
  input.service = service();
  input.tasks = tasks_with_specs();
  input.find_node = finder();
  for (const auto& [id, node] : nodes) input.nodes.push_back(&node);
  input.now_ns = now_ns;
  input.watch = &watch;
  return input;
}

void ServiceWorld::carry_out(const ReconcilePlan& plan) {
  Decision new_tasks;
  for (const NewTask& task : plan.new_tasks) {
    TaskCreated created;
    created.set_service_id(service_->id());
    created.set_spec_version(task.spec_version != 0 ? task.spec_version : service_->spec_version());
    created.set_slot(task.key.slot);
    created.set_node_id(task.key.node);
    created.set_desired(task.desired);
    created.set_state(TASK_PENDING);
    created.set_start_not_before_ns(task.start_not_before_ns);
    created.set_replaces(task.replaces);
    created.set_job_iteration(service_->job_status().iteration());
    new_tasks.events.push_back(task::created(TaskId{fmt::format("t{:03}", ++new_keys_)}, created));
  }
  if (!new_tasks.empty()) record(new_tasks);
  for (const DesiredChange& change : plan.desired_changes) {
    const Task& task = tasks.at(change.task_id);
    record(*(change.why.empty() ? task::desire(task, change.desired) : task::evict(task, {change.why})));
  }
  if (plan.job_due_at_ns != 0) record(*service::run_on_schedule(*service_, plan.job_due_at_ns));
  if (plan.canary) record(*canary::progress(*service_, *plan.canary));
  if (!plan.progress) return;
  SeededRng rng{1};
  const DecideContext context{{now_ns}, rng};
  record(*(plan.roll_back ? service::roll_back_automatically(*service_, {}, plan.progress->message(), context)
                          : service::progress(*service_, *plan.progress)));
}

void ServiceWorld::observe(const std::string& task_id, TaskState state) {
  TaskStatus status;
  status.set_state(state);
  status.set_at_ns(now_ns);
  const Result<Decision> decision = task::observe(tasks.at(task_id), status);
  CHECK(decision, "a report the task refuses");
  record(*decision);
}

bool ServiceWorld::assign(const std::string& task_id, const std::string& node_id) {
  const Result<Decision> decision = task::assign(tasks.at(task_id), NodeId{node_id}, {}, {});
  if (decision) record(*decision);
  return static_cast<bool>(decision);
}

void ServiceWorld::reap(std::int64_t history_limit) {
  Service unborn;
  Decision reaped;
  for (const Slot& slot : group_by_slot(service_ ? *service_ : unborn, tasks_with_specs()))
    for (const std::string& id : to_reap(slot, service(), history_limit))
      if (const Result<Decision> one = task::reap(tasks.at(id)))
        reaped.events.insert(reaped.events.end(), one->events.begin(), one->events.end());
  if (!reaped.empty()) record(reaped);
}

}  // namespace skein::plan
