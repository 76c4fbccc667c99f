// An update whose tasks all fail costs no more replicas than its parallelism, whenever other commands arrive.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>

#include "tests/actors/plan/service_world.h"

namespace skein::plan {
namespace {

using SpecEdit = std::function<void(ServiceSpec&)>;

// Ten replicas, three at a time. Tasks of the image "bad" fail one after the other while they start.
class FailingUpdate {
 public:
  FailingUpdate(UpdateConfig::FailureAction action, UpdateConfig::Order order, const std::string& image = "bad") {
    world_.nodes["n"].set_id("n");
    world_.nodes["n"].mutable_status()->set_state(NodeStatus::READY);
    ServiceSpec spec;
    spec.set_name("web");
    spec.mutable_replicated()->set_replicas(10);
    spec.mutable_task()->mutable_container()->set_image("good");
    spec.mutable_update()->set_parallelism(3);
    spec.mutable_update()->set_failure_action(action);
    spec.mutable_update()->set_order(order);
    world_.set_spec(spec);
    run(10);
    set_image(image);
  }

  void set_image(const std::string& image) {
    change([&](ServiceSpec& next) { next.mutable_task()->mutable_container()->set_image(image); });
  }
  // The task that has started last is reported to have failed `age_ns` after its start.
  void report_late_failure(std::int64_t age_ns) {
    Task& task = std::ranges::max_element(world_.tasks, {}, [](const auto& each) {
                   return each.second.running_since_ns();
                 })->second;
    world_.observe(task.id(), TASK_FAILED);
    task.mutable_status()->set_at_ns(task.running_since_ns() + age_ns);
  }

  void change(const SpecEdit& edit) {
    UpdateService command;
    edit(*command.mutable_spec() = world_.service()->spec());
    ASSERT_TRUE(world_.update(command));
  }
  void run(int steps) {
    for (; steps > 0; --steps) {
      world_.now_ns += kSecond_ns;
      const auto failing = std::ranges::find_if(world_.tasks, [this](const auto& each) {
        return each.second.status().state() == TASK_STARTING && image_of(each.second) == "bad";
      });
      if (failing != world_.tasks.end()) world_.observe(failing->first, TASK_FAILED);
      for (const auto& [id, task] : world_.tasks) advance(task);
      world_.carry_out(world_.plan());
    }
  }

  UpdateStatus::State state() const { return world_.service()->update_status().state(); }
  std::size_t tasks_created() const { return world_.tasks.size(); }
  auto tasks_running() const {
    return std::ranges::count_if(world_.tasks, [](const auto& each) { return running(each.second); });
  }

 private:
  const std::string& image_of(const Task& task) const { return world_.spec_of(task).spec().task().container().image(); }
  void advance(const Task& task) {
    if (task.status().state() == TASK_PENDING) return (void)world_.assign(task.id(), "n");
    const TaskState furthest = image_of(task) == "bad" ? TASK_STARTING : TASK_RUNNING;
    const TaskState next = wanted(task) ? std::min(task.desired(), furthest) : TASK_SHUTDOWN;
    if (!ended(task) && next > task.status().state()) world_.observe(task.id(), next);
  }

  ServiceWorld world_;
};

void expect_pause_whenever(UpdateConfig::FailureAction action, const SpecEdit& edit) {
  int steps = 1;
  for (; steps < 50; ++steps) {
    FailingUpdate update{action, UpdateConfig::STOP_FIRST};
    update.run(steps);
    if (update.state() != UpdateStatus::UPDATING) break;
    update.change(edit);
    update.run(60);
    EXPECT_EQ(update.state(), UpdateStatus::PAUSED) << "after step " << steps;
    EXPECT_EQ(update.tasks_running(), 7) << "after step " << steps;
  }
  EXPECT_GT(steps, 4);
}

TEST(FailingUpdateTest, ChangesThatNeedNoOtherTasksCostNoReplica) {
  for (const auto action : {UpdateConfig::PAUSE, UpdateConfig::ROLLBACK}) {
    expect_pause_whenever(action, [](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(11); });
    expect_pause_whenever(action, [](ServiceSpec& spec) { spec.add_labels()->set_key("team"); });
  }
  expect_pause_whenever(UpdateConfig::PAUSE, [](ServiceSpec&) {});
}

TEST(FailingUpdateTest, TheSameSpecAgainIsStillRolledBack) {
  FailingUpdate update{UpdateConfig::ROLLBACK, UpdateConfig::STOP_FIRST};
  update.run(3);
  update.change([](ServiceSpec&) {});
  update.run(90);
  EXPECT_EQ(update.state(), UpdateStatus::ROLLBACK_COMPLETED);
  EXPECT_EQ(update.tasks_running(), 10);
}

TEST(FailingUpdateTest, AFailureWithinTheMonitorTimeCountsIfItIsReportedAfterwards) {
  for (const std::int64_t seconds : {3, 6}) {
    FailingUpdate update{UpdateConfig::ROLLBACK, UpdateConfig::STOP_FIRST, "new"};
    update.run(60);
    ASSERT_EQ(update.state(), UpdateStatus::COMPLETED);
    update.report_late_failure(seconds * kSecond_ns);
    update.run(90);
    EXPECT_EQ(update.state(), seconds == 3 ? UpdateStatus::ROLLBACK_COMPLETED : UpdateStatus::COMPLETED);
    EXPECT_EQ(update.tasks_running(), 10);
  }
}

TEST(FailingUpdateTest, NoRollbackReplacesRunningTasksByAVersionThatNeverRan) {
  FailingUpdate update{UpdateConfig::ROLLBACK, UpdateConfig::STOP_FIRST};
  update.run(2);
  update.change([](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->add_env("A=b"); });
  update.run(90);
  EXPECT_EQ(update.state(), UpdateStatus::PAUSED);
  EXPECT_EQ(update.tasks_running(), 7);
}

TEST(FailingUpdateTest, StartFirstTriesEachSlotOnce) {
  FailingUpdate update{UpdateConfig::PAUSE, UpdateConfig::START_FIRST};
  update.run(60);
  EXPECT_EQ(update.state(), UpdateStatus::PAUSED);
  EXPECT_EQ(update.tasks_running(), 10);
  EXPECT_EQ(update.tasks_created(), 13);
}

}  // namespace
}  // namespace skein::plan
