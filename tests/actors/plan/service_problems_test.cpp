// On random tasks, the findings without the steady slots equal those with all tasks.
#include "actors/plan/problem/service_problems.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "events/base/rng.h"
#include "events/domain/reasons.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kProblemsNow_ns = 1000 * kSecondNs;

void add_random_task(Snapshot& state, std::uint64_t slot, bool is_steady, Rng& rng) {
  constexpr std::array kDesired = {TASK_READY, TASK_RUNNING, TASK_SHUTDOWN, TASK_SHUTDOWN, TASK_REMOVE};
  constexpr std::array kStates = {TASK_PENDING, TASK_PREPARING, TASK_RUNNING, TASK_COMPLETE, TASK_FAILED};
  Task& task = *state.add_tasks();
  task.set_id("task" + std::to_string(100 + state.tasks_size()));
  task.set_replaces("task" + std::to_string(99 + state.tasks_size()));
  task.set_service_id("web");
  task.set_spec_version(1);
  task.set_slot(slot);
  task.set_node_id(rng.below(6) == 0 ? "down" : "ready");
  task.set_created_at_ns(kProblemsNow_ns - static_cast<std::int64_t>(rng.below(600)) * kSecondNs);
  task.set_updated_at_ns(kProblemsNow_ns - static_cast<std::int64_t>(rng.below(200)) * kSecondNs);
  task.set_desired(is_steady ? TASK_RUNNING : kDesired.at(rng.below(kDesired.size())));
  task.mutable_status()->set_state(is_steady ? TASK_RUNNING : kStates.at(rng.below(kStates.size())));
  if (rng.below(3) == 0) task.mutable_status()->set_error("no suitable node");
}

View view_with_random_tasks(Rng& rng) {
  Snapshot state;
  for (const std::string id : {"down", "ready"}) {
    Node& node = *state.add_nodes();
    node.set_id(id);
    node.mutable_status()->set_state(id == "down" ? NodeStatus::DOWN : NodeStatus::READY);
  }
  Service& service = *state.add_services();
  service.set_id("web");
  service.set_spec_version(1);
  service.mutable_spec()->mutable_replicated()->set_replicas(3 + rng.below(3));
  if (rng.below(2) == 0) service.mutable_spec()->mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
  SpecVersion& spec = *state.add_specs();
  spec.set_service_id("web");
  spec.set_version(1);
  *spec.mutable_spec() = service.spec();
  for (std::uint64_t slot = 1; slot <= 4; ++slot)
    for (std::uint64_t left = rng.below(4); left > 0; --left)
      add_random_task(state, slot, left == 1 && rng.below(4) != 0, rng);
  return View::from_snapshot(state);
}

std::vector<std::string> findings_with(const View& view, const ServiceTasks& tasks, ServiceFailures& failures) {
  const ServiceFindings found = find_service_problems(
      *view.service("web"), &tasks, failures, [&](const std::string& id) { return view.node(id); }, kProblemsNow_ns);
  std::vector<std::string> lines{std::to_string(found.look_again_ns)};
  for (const Problem& problem : found.problems) lines.push_back(problem.ShortDebugString());
  return lines;
}

TEST(ServiceProblemsTest, SteadySlotsCanBeLeftOut) {
  SeededRng rng{1};
  std::uint64_t left_out = 0, problems = 0;
  for (int i = 0; i < 3000; ++i) {
    const View view = view_with_random_tasks(rng);
    IdSet down_nodes;
    for (const NodePtr& node : view.nodes())
      if (node->status().state() == NodeStatus::DOWN) down_nodes.insert(node->id());
    const std::optional<ServiceTasks> read = read_unsettled_tasks(view, *view.service("web"), down_nodes);
    if (!read) continue;
    ServiceFailures none;
    const std::vector<std::string> expected = findings_with(view, {view.tasks()}, none);
    ASSERT_EQ(findings_with(view, *read, none), expected) << view.to_snapshot().DebugString();
    left_out += read->steady_slots;
    problems += expected.size() - 1;
  }
  EXPECT_GT(left_out, 2000U);
  EXPECT_GT(problems, 1000U);
}

// The same random tasks with the words of release 0.3, and with their reasons and other words.
TEST(ServiceProblemsTest, RewordedErrorsGiveTheSameProblems) {
  const std::array<TaskError, 5> errors{{{"no suitable node", TaskStatus::NO_SUITABLE_NODE},
                                         {"waits for service db", TaskStatus::DEPENDENCY_NOT_UP},
                                         {"waits for service db, which has failed", TaskStatus::DEPENDENCY_FAILED},
                                         {"dockerexec: unhealthy container", TaskStatus::UNHEALTHY},
                                         {"the container is gone", TaskStatus::CONTAINER_GONE}}};
  const auto problems_in = [](const Snapshot& state) {
    const View view = View::from_snapshot(state);
    const ServiceTasks tasks{view.tasks()};
    ServiceFailures failures;
    for (const TaskPtr& task : tasks.tasks)
      if (task->status().state() == TASK_FAILED) failures.note(*view.service("web"), task);
    const ServiceFindings found = find_service_problems(
        *view.service("web"), &tasks, failures, [&](const std::string& id) { return view.node(id); }, kProblemsNow_ns);
    std::string all = std::to_string(found.look_again_ns);
    for (const Problem& problem : found.problems) all += " " + problem.code() + " " + problem.task_id();
    return all;
  };
  SeededRng rng{1};
  for (int i = 0; i < 500; ++i) {
    Snapshot old = view_with_random_tasks(rng).to_snapshot();
    old.clear_state_digest();
    Snapshot reworded = old;
    for (int at = 0; at < old.tasks_size(); ++at) {
      const TaskError& error = errors.at(rng.below(errors.size()));
      old.mutable_tasks(at)->mutable_status()->set_error(error.text);
      reworded.mutable_tasks(at)->mutable_status()->set_error("reworded");
      reworded.mutable_tasks(at)->mutable_status()->set_reason(error.reason);
    }
    ASSERT_EQ(problems_in(reworded), problems_in(old)) << old.DebugString();
  }
}

TEST(ServiceProblemsTest, AFailureOfASlotThatWasSteadyAtTheReadIsKept) {
  SeededRng rng{1};
  const View view = view_with_random_tasks(rng);
  auto failed = std::make_shared<Task>();
  failed->set_slot(1);
  failed->mutable_status()->set_state(TASK_FAILED);
  ServiceFailures failures;
  failures.note(*view.service("web"), failed);
  findings_with(view, {.tasks = {}, .steady_slots = 1}, failures);
  EXPECT_EQ(failures.by_slot.size(), 1U);
}

}  // namespace
}  // namespace skein::plan
