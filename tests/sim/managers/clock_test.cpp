// Clocks that are wrong or jump, on whole nodes. Every expectation is measured in the simulation's true time.
#include <gtest/gtest.h>

#include <algorithm>
#include <caf/typed_event_based_actor.hpp>
#include <cstdlib>

#include "actors/manager/past/time_search.h"
#include "events/proto/history.pb.h"
#include "events/store/log_time.h"
#include "tests/actors/test_swarm.h"
#include "tests/support/parsed_delta.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

class ClockTest : public testing::Test {
 protected:
  ServicePtr service(const std::string& name) {
    ServicePtr found;
    if (TestHost* leader = swarm.leader()) leader->read([&](const View& view) { found = view.service_named(name); });
    return found;
  }
  NodeStatus status_of(const TestHost& host) {
    NodeStatus status;
    if (TestHost* leader = swarm.leader())
      leader->read([&](const View& view) { status = view.node(host.id())->status(); });
    return status;
  }
  void run(Command command) {
    const Outcome outcome = swarm.done(swarm.host(1), std::move(command));
    ASSERT_EQ(outcome.code(), 0U) << outcome.text();
  }
  std::vector<RecordPtr> records() { return *swarm.host(1).log->read(LogIndex{1}, {100'000, std::size_t{1} << 30}); }
  std::ptrdiff_t steps() {
    return std::ranges::count_if(records(), [](const RecordPtr& record) { return steps_clock(*record); });
  }
  void set_all_clocks(std::chrono::seconds ahead) {
    for (const auto& host : swarm.hosts()) host->set_clock(ahead);
  }
  static void restart(TestHost& host) {
    host.kill();
    host.start(TestHost::Start::joins);
  }
  // How far the time of a new record is ahead of the true time.
  std::chrono::seconds log_ahead() {
    const std::string name = "probe" + std::to_string(++probes_);
    run(create_service(name));
    return std::chrono::round<std::chrono::seconds>(
        std::chrono::nanoseconds{service(name)->created_at_ns() - swarm.true_time().ns});
  }
  static std::size_t running_on(const TestHost& host) {
    return static_cast<std::size_t>(
        std::ranges::count_if(host.executor.containers, [](const auto& each) { return each.second.running; }));
  }

  // One manager, and two tasks on a worker, with 15 s between their updates and a monitor of 5 s.
  TestHost& deploy_on_worker() {
    swarm.found(1);
    TestHost& worker = swarm.add();
    swarm.join(worker, WORKER);
    Command command = create_service("web");
    ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
    spec.mutable_replicated()->set_replicas(2);
    spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
    spec.mutable_update()->set_parallelism(1);
    spec.mutable_update()->set_delay_ns(15 * kSecondNs);
    spec.mutable_update()->set_monitor_ns(5 * kSecondNs);
    run(std::move(command));
    swarm.pass_until("both run", [&] { return running_on(worker) == 2; });
    swarm.pass(1s);
    return worker;
  }

  // `meanwhile` happens 3 s after the start.
  milliseconds time_update(const std::function<void()>& meanwhile) {
    const ServicePtr before = service("web");
    Command command;
    UpdateService& update = *command.mutable_update_service();
    update.set_service_id(before->id());
    update.set_expected_revision(before->revision());
    *update.mutable_spec() = before->spec();
    update.mutable_spec()->mutable_task()->set_force_update(before->spec().task().force_update() + 1);
    run(std::move(command));
    swarm.pass(3s);
    meanwhile();
    const auto completed = [&] {
      const ServicePtr now = service("web");
      return now && now->update_status().state() == UpdateStatus::COMPLETED;
    };
    return 3s + swarm.pass_until("the update is complete", completed, 60s);
  }

  TestSwarm swarm;

 private:
  int probes_ = 0;
};

TEST_F(ClockTest, TheLeadersClockAloneChangesNothingAndIsReported) {
  swarm.found(3);
  TestHost& leader = *swarm.leader();
  leader.set_clock(24h);
  swarm.pass_until("it is reported", [&] { return !status_of(leader).message().empty(); });
  EXPECT_EQ(status_of(leader).message(), "the clock of this node is 86400 s ahead of the cluster's time");
  EXPECT_EQ(log_ahead(), 0s);
  for (int round = 0; round < 3; ++round) {  // whoever leads after a restart of all
    for (const auto& host : swarm.hosts()) host->kill();
    for (const auto& host : swarm.hosts()) host->start(TestHost::Start::joins);
    EXPECT_EQ(log_ahead(), 0s);
  }
  swarm.pass_until("it is reported again", [&] { return !status_of(leader).message().empty(); });
  leader.set_clock(0s);
  swarm.pass_until("the report ends", [&] { return status_of(leader).message().empty(); });
  EXPECT_EQ(steps(), 0);
}

TEST_F(ClockTest, OfTwoManagersNeitherClockMovesTheTime) {
  swarm.found(2);
  swarm.pass(1s);
  swarm.leader()->set_clock(24h);
  swarm.pass(3s);
  EXPECT_EQ(log_ahead(), 0s);
}

TEST_F(ClockTest, AJumpThatEndsAtOnceLeavesNoTrace) {
  swarm.found(1);
  swarm.host(1).set_clock(24h);
  EXPECT_EQ(log_ahead(), 0s);
  swarm.pass(500ms);
  swarm.host(1).set_clock(0s);
  swarm.pass(2s);
  EXPECT_EQ(steps(), 0);
}

TEST_F(ClockTest, AJobKeepsItsScheduleAfterTheOnlyManagerStartedWithAWrongClock) {
  swarm.found(1);
  TestHost& host = swarm.host(1);
  Command command = create_service("tick");
  ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
  spec.mutable_replicated_job()->set_total_completions(1);
  spec.mutable_replicated_job()->set_max_concurrent(1);
  spec.add_labels()->set_key("skein.cron");
  spec.mutable_labels(0)->set_value("* * * * *");
  run(std::move(command));
  const auto pass_with_jobs = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      swarm.pass(1s);
      std::vector<std::string> running;
      for (const auto& [task, container] : host.executor.containers)
        if (container.running) running.push_back(task);
      for (const std::string& task : running) host.executor.exit(task, 0);
    }
  };
  pass_with_jobs(2);
  host.set_clock(24h);
  restart(host);
  pass_with_jobs(5);
  ASSERT_EQ(log_ahead(), 24h);
  host.set_clock(0s);
  restart(host);
  pass_with_jobs(3);
  EXPECT_EQ(log_ahead(), 0s);
  const std::uint64_t before = service("tick")->job_status().iteration();
  pass_with_jobs(120);
  EXPECT_EQ(service("tick")->job_status().iteration(), before + 2);
}

TEST_F(ClockTest, AfterStepsBackObjectsKeepTheirOrderAndRecordsAreFoundByTime) {
  swarm.found(3);
  std::vector<std::pair<WallTime, LogIndex>> seen;  // the end of the log at true times, while the clocks were right
  for (const std::chrono::seconds ahead : {24h + 0s, 60s, 240h + 0s}) {
    set_all_clocks(ahead);
    swarm.pass(2s);
    EXPECT_EQ(log_ahead(), ahead);
    EXPECT_EQ(log_ahead(), ahead);
    set_all_clocks(0s);
    swarm.pass(2s);
    EXPECT_EQ(log_ahead(), 0s);
    swarm.pass(500ms);
    swarm.expect_agreement();
    seen.emplace_back(swarm.true_time(), swarm.host(1).log->last());
    swarm.pass(100ms);
  }
  EXPECT_EQ(steps(), 6);
  swarm.host(1).read([&](const View& view) {
    for (const auto& [time, last] : seen)
      EXPECT_EQ(*last_index_until(*swarm.host(1).log, view.set_back(), view.index(), time), last);
    std::int64_t before = 0;
    for (int probe = 1; probe <= 9; ++probe) {
      const std::int64_t created = view.service_named("probe" + std::to_string(probe))->created_at_ns();
      EXPECT_LT(before, created);
      before = created;
    }
    EXPECT_LE(before, swarm.true_time().ns);
    EXPECT_EQ(View::from_snapshot(view.to_snapshot()).set_back().size(), 3U);
    const std::array whole{parsed_delta(view.whole_state())};
    EXPECT_EQ(View::from_deltas(whole).set_back().size(), 3U);
  });
}

TEST_F(ClockTest, ManagersThatBootWithClocksFarBehindChangeNoDates) {
  swarm.found(3);
  run(create_service("old"));
  const std::int64_t created = service("old")->created_at_ns();
  swarm.pass(100s);
  ASSERT_EQ(log_ahead(), 0s);
  set_all_clocks(-24h * 365);
  for (const auto& host : swarm.hosts()) host->kill();
  for (const auto& host : swarm.hosts()) host->start(TestHost::Start::joins);
  swarm.pass(30s);
  EXPECT_LT(std::chrono::abs(log_ahead()), 5s);
  EXPECT_NE(status_of(swarm.host(1)).message().find("s behind the cluster's time"), std::string::npos);
  set_all_clocks(0s);
  swarm.pass(100s);
  EXPECT_EQ(log_ahead(), 0s);
  EXPECT_EQ(service("old")->created_at_ns(), created);
  EXPECT_EQ(steps(), 0);
}

TEST_F(ClockTest, AClusterThatWasFoundedWithAWrongClockIsSetBackAfterAsLongAsItHasRun) {
  swarm.found(1);
  swarm.pass(100s);
  set_all_clocks(-1h);
  swarm.pass(95s);
  EXPECT_EQ(log_ahead(), 0s);
  swarm.pass(15s);
  EXPECT_EQ(log_ahead(), -1h);
}

TEST_F(ClockTest, JumpsForwardAreTakenBackAtOnceAlsoAfterSeveralTerms) {
  swarm.found(1);
  for (const std::chrono::seconds ahead : {1h, 48h, 24h}) {
    set_all_clocks(ahead);
    if (ahead == 48h) restart(swarm.host(1));
    swarm.pass(3s);
    EXPECT_EQ(log_ahead(), ahead);
    swarm.pass(100s);
    EXPECT_EQ(log_ahead(), ahead);
  }
  set_all_clocks(0s);
  swarm.pass(3s);
  EXPECT_EQ(log_ahead(), 0s);
}

TEST_F(ClockTest, AnUpdateKeepsItsPaceWhateverAnyClockDoes) {
  TestHost& worker = deploy_on_worker();
  const milliseconds usual = time_update([] {});
  ASSERT_GE(usual, 20s);
  for (const std::chrono::seconds ahead : {120s, -120s}) {
    worker.set_clock(ahead);
    EXPECT_LT(std::chrono::abs(time_update([] {}) - usual), 1s) << "worker: " << ahead.count();
  }
  for (const std::chrono::seconds ahead : {3'600s, 0s})
    EXPECT_LT(std::chrono::abs(time_update([&] { set_all_clocks(ahead); }) - usual), 1s) << "all: " << ahead.count();
}

TEST_F(ClockTest, TasksOfANodeThatIsDownAreNotGivenUpByAJump) {
  TestHost& worker = deploy_on_worker();
  worker.kill();
  swarm.pass_until(
      "it is down", [&] { return status_of(worker).state() == NodeStatus::DOWN; }, 60s);
  swarm.host(1).set_clock(48h);
  swarm.pass(5s);
  ASSERT_EQ(log_ahead(), 48h);
  swarm.host(1).read([&](const View& view) {
    EXPECT_FALSE(view.tasks_on_node(worker.id()).empty());
    for (const TaskPtr& task : view.tasks()) EXPECT_NE(task->status().state(), TASK_ORPHANED);
  });
}

}  // namespace
}  // namespace skein::test
