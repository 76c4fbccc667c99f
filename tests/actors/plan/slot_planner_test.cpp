// On random histories of services and jobs, a plan without the steady slots equals the plan with all tasks.
#include "actors/plan/service/slot_planner.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "events/base/rng.h"
#include "events/domain/service.h"
#include "tests/actors/plan/service_world.h"

namespace skein::plan {
namespace {

std::multiset<std::string> lines_of_plan(const ReconcilePlan& plan) {
  const auto why = [](const DecisionCause& it) {
    return fmt::format("{} {} {}", static_cast<int>(it.kind), it.object, it.index);
  };
  std::multiset<std::string> lines{fmt::format("progress {} due {} again {} calm {}", plan.progress.has_value(),
                                               plan.job_due_at_ns, plan.look_again_at_ns, plan.calm)};
  for (const NewTask& task : plan.new_tasks)
    lines.insert(fmt::format("new {} {} {} {} {} {}", task.key.slot, task.key.node, TaskState_Name(task.desired),
                             task.start_not_before_ns, task.replaces, why(task.cause)));
  for (const DesiredChange& change : plan.desired_changes)
    lines.insert(
        fmt::format("{} {} {} {}", change.task_id, TaskState_Name(change.desired), change.why, why(change.cause)));
  return lines;
}

class SlotHistory {
 public:
  // `global_nodes`: the service is global, on so many nodes.
  explicit SlotHistory(std::uint64_t seed, std::uint64_t global_nodes = 0)
      : rng_{seed}, is_global_{global_nodes > 0}, node_count_{is_global_ ? global_nodes : 3} {
    world.now_ns = 1000 * kSecond_ns;
    for (std::uint64_t number = 0; number < node_count_; ++number) {
      const std::string id = fmt::format("n{}", number);
      world.nodes[id].set_id(id);
      world.nodes[id].mutable_status()->set_state(NodeStatus::READY);
    }
  }

  void draw_spec(bool is_job) {
    ServiceSpec spec;
    const auto label = [&](const char* key, const char* value) {
      if (!one_in(3)) return;
      Label& added = *spec.add_labels();
      added.set_key(key);
      added.set_value(value);
    };
    if (is_job) {
      spec.mutable_replicated_job()->set_total_completions(4 + rng_.below(6));
      spec.mutable_replicated_job()->set_max_concurrent(1 + rng_.below(3));
      label("skein.cron", "* * * * *");
    } else {
      spec.mutable_replicated()->set_replicas(5 + rng_.below(4));
      if (!is_global_) label("skein.rebalance", "true");
      label("skein.failover-after", "10s");
      draw_policy(*spec.mutable_update());
      draw_policy(*spec.mutable_rollback());
    }
    if (is_global_) is_job ? (void)spec.mutable_global_job() : (void)spec.mutable_global();
    TaskSpec& task = *spec.mutable_task();
    task.mutable_container()->set_image(std::to_string(rng_.below(3)));
    task.mutable_restart()->set_condition(static_cast<RestartPolicy::Condition>(rng_.below(3)));
    task.mutable_restart()->set_delay_ns(seconds_below(3));
    task.mutable_restart()->set_max_attempts(rng_.below(3));
    task.mutable_restart()->set_window_ns(seconds_below(20));
    if (!is_global_) task.mutable_placement()->set_max_replicas(rng_.below(4));
    if (one_in(4)) task.mutable_placement()->add_constraints("node.hostname!=bad");
    world.set_spec(spec);
  }

  void disturb() {
    if (one_in(60)) draw_spec(service::is_job(world.service()->spec()));
    if (one_in(10)) world.reap(static_cast<std::int64_t>(rng_.below(3)));
    for (auto& [id, task] : world.tasks) {
      if (one_in(100) && task.status().state() == TASK_RUNNING) world.observe(id, TASK_FAILED);
      if (one_in(2) && task.status().state() == TASK_PENDING) {
        task.mutable_status()->set_error("no suitable node");
        task.set_revision(task.revision() + 1'000'000);
      }
    }
    if (one_in(15)) change_node(draw_node());
  }

  void change_node(const std::string& id) {
    Node& node = world.nodes[id];
    node.set_id(id);
    node.mutable_status()->set_state(one_in(2) ? NodeStatus::DOWN : NodeStatus::READY);
    node.set_down_since_ns(world.now_ns);
    node.mutable_spec()->set_availability(one_in(5) ? NodeSpec::DRAIN : NodeSpec::ACTIVE);
    node.mutable_description()->set_hostname(one_in(3) ? "bad" : "good");
    if (one_in(4)) node.mutable_spec()->set_availability(NodeSpec::PAUSE);
    if (one_in(6)) world.nodes.erase(id);
    if (planner_) planner_->node_changed(id);
  }

  // Tasks go on, and both ways plan.
  void step() {
    world.now_ns += seconds_below(3);
    for (const auto& [id, task] : world.tasks)
      if (!ended(task) && !one_in(3)) move(task);
    follow();
    const ReconcilePlan expected = world.plan();
    ReconcileInput input = world.input();
    input.tasks.clear();
    if (const auto plan = planner_->plan(input)) {
      ASSERT_EQ(lines_of_plan(*plan), lines_of_plan(expected)) << world.service()->ShortDebugString();
    } else {
      tasks_read += world.tasks.size();
    }
    tasks_read += input.tasks.size();
    nodes_read += input.nodes.size();
    tasks_present += world.tasks.size();
    if (!one_in(8)) world.carry_out(expected);  // else the log has refused it
  }

  ServiceWorld world;
  std::size_t tasks_read = 0, nodes_read = 0, tasks_present = 0;  // summed over all plans

 private:
  bool one_in(std::uint64_t count) { return rng_.below(count) == 0; }
  std::int64_t seconds_below(std::uint64_t limit) { return static_cast<std::int64_t>(rng_.below(limit)) * kSecond_ns; }
  std::string draw_node() { return fmt::format("n{}", rng_.below(node_count_)); }
  void draw_policy(UpdateConfig& config) {
    config.set_parallelism(rng_.below(4));
    config.set_delay_ns(seconds_below(4));
    config.set_monitor_ns(seconds_below(9));
    config.set_failure_action(static_cast<UpdateConfig::FailureAction>(rng_.below(3)));
    config.set_max_failure_ratio(static_cast<double>(rng_.below(3)) / 5);
    config.set_order(static_cast<UpdateConfig::Order>(rng_.below(2)));
  }
  void move(const Task& task) {
    const TaskState state = task.status().state();
    if (state == TASK_PENDING) return (void)world.assign(task.id(), is_global_ ? task.node_id() : draw_node());
    const TaskState next = wanted(task) ? task.desired() : TASK_SHUTDOWN;
    if (next > state) world.observe(task.id(), next == TASK_COMPLETE && state < TASK_RUNNING ? TASK_RUNNING : next);
  }
  // As the service actor does.
  void follow() {
    if (std::exchange(revision_, world.service()->revision()) != world.service()->revision()) {
      planner_ = std::make_unique<SlotPlanner>(*world.service(), std::vector<TaskWithSpec>{},
                                               is_global_ ? world.input().nodes : std::vector<const Node*>{});
      known_.clear();
    }
    std::erase_if(known_, [this](const auto& each) {
      const auto now = world.tasks.find(each.first);
      if (now != world.tasks.end() && now->second.revision() == each.second.revision()) return false;
      planner_->remove(each.second);
      return true;
    });
    for (const auto& [id, task] : world.tasks)
      if (const auto [at, is_new] = known_.try_emplace(id, task); is_new)
        planner_->add({&at->second, &world.spec_of(task)});
  }

  SeededRng rng_;
  const bool is_global_;
  const std::uint64_t node_count_;
  std::map<std::string, Task> known_;
  std::unique_ptr<SlotPlanner> planner_;
  std::uint64_t revision_ = 0;
};

TEST(SlotPlannerTest, ItsPlansEqualThoseWithAllTasks) {
  std::size_t read = 0, present = 0;
  for (std::uint64_t seed = 1; seed <= 3000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SlotHistory history{seed, seed > 2000 ? 7U : 0U};
    history.draw_spec(seed % 3 == 0);
    for (int step = 0; step < 200 && !HasFailure(); ++step) {
      history.disturb();
      history.step();
    }
    read += history.tasks_read;
    present += history.tasks_present;
  }
  EXPECT_LT(read, present * 4 / 5);
}

std::size_t tasks_read_by_update(std::uint64_t replicas, bool is_global = false) {
  SlotHistory history{1, is_global ? replicas : 0};
  ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(replicas);
  if (is_global) spec.mutable_global();
  spec.mutable_update()->set_parallelism(4);
  history.world.set_spec(spec);
  for (int step = 0; step < 30; ++step) history.step();
  spec.mutable_task()->set_force_update(1);
  history.world.set_spec(spec);
  for (std::uint64_t step = 0; step < 4 * replicas; ++step) history.step();
  EXPECT_EQ(history.world.service()->update_status().state(), UpdateStatus::COMPLETED);
  return history.tasks_read + (is_global ? history.nodes_read : 0);
}

std::size_t tasks_read_by_job(std::uint64_t completions) {
  SlotHistory history{1};
  ServiceSpec spec;
  spec.mutable_replicated_job()->set_total_completions(completions);
  spec.mutable_replicated_job()->set_max_concurrent(4);
  history.world.set_spec(spec);
  for (std::uint64_t step = 0; step < 3 * completions; ++step) history.step();
  EXPECT_EQ(history.world.tasks.size(), completions);
  return history.tasks_read;
}

std::size_t tasks_read_by_second_run(std::uint64_t completions) {
  SlotHistory history{1};
  ServiceSpec spec;
  Label& schedule = *spec.add_labels();
  schedule.set_key("skein.cron");
  schedule.set_value("0 0 1 6 *");
  spec.mutable_replicated_job()->set_total_completions(completions);
  spec.mutable_replicated_job()->set_max_concurrent(4);
  history.world.set_spec(spec);
  for (std::uint64_t run = 1; run <= 2; ++run) {
    spec.mutable_task()->set_force_update(run);
    history.world.set_spec(spec);
    history.tasks_read = 0;
    for (int step = 0; step < 2000 && history.world.tasks.size() < run * completions; ++step) history.step();
    for (int step = 0; run == 1 && step < 30; ++step) history.step();
  }
  EXPECT_EQ(history.world.tasks.size(), 2 * completions);
  return history.tasks_read;
}

TEST(SlotPlannerTest, AChangeOfANodeReadsOnlyTheSlotsOnIt) {
  SlotHistory history{1};
  ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(90);
  history.world.set_spec(spec);
  for (int step = 0; step < 40; ++step) history.step();
  const auto is_on_node = [](const auto& each) { return each.second.node_id() == "n1"; };
  const auto on_node = static_cast<std::size_t>(std::ranges::count_if(history.world.tasks, is_on_node));
  ASSERT_GT(on_node, 0U);
  history.tasks_read = 0;
  history.change_node("n1");
  history.step();
  EXPECT_EQ(history.tasks_read, on_node);
}

TEST(SlotPlannerTest, TenTimesTheSlotsReadAtMostTwelveTimesTheTasks) {
  EXPECT_LE(tasks_read_by_update(400), 12 * tasks_read_by_update(40));
  EXPECT_LE(tasks_read_by_update(400, true), 12 * tasks_read_by_update(40, true));
  EXPECT_LE(tasks_read_by_job(400), 12 * tasks_read_by_job(40));
  EXPECT_LE(tasks_read_by_second_run(400), 12 * tasks_read_by_second_run(40));
}

}  // namespace
}  // namespace skein::plan
