// What one node may say: the budget by itself, and an agent that says as much as it can.
#include "actors/leader/node_budget.h"

#include <gtest/gtest.h>

#include "actors/leader/leader_log_relay.h"
#include "actors/ports/remote_logs.h"
#include "events/base/clock.h"
#include "events/domain/task_state.h"
#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

TaskReport report(const std::string& task, TaskState state, const std::string& message = {}) {
  TaskReport report;
  report.set_task_id(task);
  report.mutable_status()->set_state(state);
  report.mutable_status()->set_message(message);
  return report;
}

TEST(TokenBucketTest, GivesABurstThenOneAtATime) {
  plan::TokenBucket bucket{3, kSecondNs};
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(bucket.take(1, 100 * kSecondNs));
  EXPECT_FALSE(bucket.take(1, 100 * kSecondNs));
  EXPECT_EQ(bucket.ready_ns(1), 101 * kSecondNs);
  EXPECT_TRUE(bucket.take(1, 101 * kSecondNs));
  EXPECT_FALSE(bucket.take(2, 102 * kSecondNs));
  EXPECT_TRUE(bucket.take(2, 103 * kSecondNs));
  EXPECT_TRUE(bucket.take(1000, 200 * kSecondNs)) << "more than a burst is a burst";
  EXPECT_FALSE(bucket.take(1, 200 * kSecondNs));
}

TEST(NodeBudgetTest, ATasksWayForwardIsFreeAndTheRestWaitsAsItsNewestWord) {
  NodeBudget budget;
  for (int task = 0; task < 5000; ++task)
    for (const TaskState state : {TASK_PREPARING, TASK_STARTING, TASK_RUNNING})
      ASSERT_TRUE(budget.may_report(report(std::to_string(task), state), TASK_ASSIGNED, kSecondNs));
  int written = 0;
  for (int word = 0; word < 5000; ++word)
    written += budget.may_report(report("7", TASK_RUNNING, std::to_string(word)), TASK_RUNNING, kSecondNs) ? 1 : 0;
  EXPECT_EQ(written, 1000);
  EXPECT_FALSE(budget.next_report(kSecondNs));
  ASSERT_GT(budget.next_ns(), kSecondNs);
  const auto waited = budget.next_report(budget.next_ns());
  ASSERT_TRUE(waited);
  EXPECT_EQ(waited->status().message(), "4999");
  EXPECT_EQ(budget.next_ns(), 0);
}

TEST(NodeBudgetTest, RemembersAReportedStateOnlyUntilItIsLogged) {
  NodeBudget budget;
  const auto is_free = [&budget] { return budget.may_report(report("a", TASK_RUNNING), TASK_ASSIGNED, kSecondNs); };
  for (int word = 0; word <= 1000; ++word) ASSERT_TRUE(is_free());
  budget.logged("a", TASK_STARTING);
  EXPECT_FALSE(is_free());
  budget.logged("a", TASK_RUNNING);
  EXPECT_TRUE(is_free()) << "only the caller's state counts";
}

TEST(NodeBudgetTest, AHelloThatSaysNothingNewIsFree) {
  NodeBudget budget;
  wire::AgentHello hello;
  hello.set_addr("10.0.0.1");
  for (int i = 0; i < 5000; ++i) ASSERT_TRUE(budget.may_say_hello(hello, kSecondNs));
  int taken = 0;
  for (int i = 0; i < 5000; ++i) {
    hello.mutable_description()->set_hostname(std::to_string(i));
    taken += budget.may_say_hello(hello, kSecondNs) ? 1 : 0;
  }
  EXPECT_LE(taken, 1000);
  EXPECT_FALSE(budget.may_report(report("7", TASK_RUNNING), TASK_RUNNING, 2 * kSecondNs)) << "who waits has his turn";
  const auto waited = budget.next_hello(3 * kSecondNs);
  ASSERT_TRUE(waited);
  EXPECT_EQ(waited->description().hostname(), "4999");
}

TEST(NodeBudgetTest, MessagesBeyondTheRateAreLetGoLater) {
  NodeBudget budget;
  auto message = std::make_shared<const wire::FromAgent>();
  for (int i = 0; i < 6000; ++i) budget.heard(message, kSecondNs);
  EXPECT_EQ(message.use_count(), 65);
  budget.let_go(kSecondNs + 10'000'000);
  EXPECT_EQ(message.use_count(), 55);
  budget.let_go(2 * kSecondNs);
  EXPECT_EQ(message.use_count(), 1);
}

TEST(NodeBudgetTest, OnlyOutputThatAReaderHasAskedForIsFree) {
  struct Nowhere final : Sink<wire::ToAgent> {
    void put(std::shared_ptr<const wire::ToAgent> /*message*/) override {}
    void end(const Refusal& /*why*/) override {}
  };
  const auto agent = std::make_shared<Nowhere>();
  LeaderLogRelay relay{NodeRouter{}};
  const auto lines = std::make_shared<wire::FromAgent>();
  lines->mutable_log_lines()->set_order_id("order");
  const auto count_free = [&] {
    int count = 0;
    for (int i = 0; i < 100; ++i) {
      count += relay.is_paced_by_reader(*lines) ? 1 : 0;
      relay.lines_from_agent(lines);
    }
    return count;
  };
  EXPECT_EQ(count_free(), 0);
  ReadLogsOf read;
  read.order.set_id("order");
  relay.read(read, "worker", agent);
  EXPECT_EQ(count_free(), kLogWindow);
  wire::FromAgent credit;
  credit.mutable_log_credit()->set_order_id("order");
  credit.mutable_log_credit()->set_messages(3);
  relay.credit_agent(credit.log_credit(), agent);
  EXPECT_EQ(count_free(), 3);
  Node node;
  for (const auto role : {WORKER, MANAGER}) {
    node.set_role(role);
    relay.ask(read.order, node, {}, agent);
    EXPECT_EQ(relay.is_paced_by_reader(credit), role == MANAGER);
  }
}

TEST(NodeBudgetTest, LongTextsAreCutBetweenCharacters) {
  const std::string all_that_fits(kStatusTextMax - 1, 'a');
  TaskStatus status;
  status.set_message(all_that_fits);
  status.mutable_message()->append("\xc3\xa4 b");  // the first is a character of two bytes
  status.set_error("short");
  EXPECT_EQ(bounded(status).message(), all_that_fits);
  EXPECT_EQ(bounded(status).error(), "short");
}

// ---- a flooding agent ----------------------------------------------------------------------------------------------

struct FloodTest : testing::Test {
  FloodTest() {
    node.found();
    agents.push_back(std::make_unique<TestAgent>(node, "worker1"));
    agents.push_back(std::make_unique<TestAgent>(node, "worker2"));
    node.actors.pass(1s);
    node.create("web", [](ServiceSpec& spec) {
      replicas(spec, 2);
      spec.mutable_task()->mutable_placement()->add_constraints("node.id==worker1");
    });
    node.actors.pass(3s);
  }
  ~FloodTest() override {
    for (auto& agent : agents) agent->die();
  }
  TestNode node;
  std::vector<std::unique_ptr<TestAgent>> agents;
};

TEST_F(FloodTest, OfReportsMakesTheLogGrowByItsBudgetAndEndsWithTheTruth) {
  const TaskPtr task = node.tasks(TASK_RUNNING).front();
  const LogIndex before = node.log.last();
  TaskReport word;
  word.set_task_id(task->id());
  *word.mutable_status() = task->status();
  for (int second = 0; second < 10; ++second) {
    for (int i = 0; i < 1000; ++i) {
      word.mutable_status()->set_message(std::to_string(second * 1000 + i));
      caf::anon_send(agents[0]->session, Reports{std::make_shared<const std::vector<TaskReport>>(1, word)});
    }
    node.actors.pass(1s);
  }
  EXPECT_LE(node.log.last().value() - before.value(), 1100U) << "of 10,000";
  node.actors.pass(5s);
  EXPECT_EQ(node.tasks(TASK_RUNNING).size(), 2U);
  EXPECT_TRUE(std::ranges::any_of(node.tasks(TASK_RUNNING),
                                  [](const TaskPtr& now) { return now->status().message() == "9999"; }));
}

TEST_F(FloodTest, OfSessionsIsRefusedAndTheOneBeforeGoesOn) {
  struct Answers final : Sink<wire::ToAgent> {
    void put(std::shared_ptr<const wire::ToAgent> message) override { ++(message->ByteSizeLong() == 0 ? empty : told); }
    void end(const Refusal& why) override { whys.push_back(why.text); }
    int told = 0, empty = 0;
    std::vector<std::string> whys;
  };
  std::vector<std::shared_ptr<Answers>> sessions;
  for (int i = 0; i < 1000; ++i) {
    sessions.push_back(std::make_shared<Answers>());
    node.endpoint->attend("worker2", sessions.back());
    ASSERT_EQ(sessions.back()->empty, 1) << "the request is confirmed before any actor runs";
  }
  node.actors.run();
  const auto refused = std::ranges::count_if(sessions, [](const auto& one) { return one->told == 0; });
  EXPECT_GE(refused, 900);
  EXPECT_EQ(std::ranges::count_if(sessions, [](const auto& one) { return one->whys.empty(); }), 1) << "one goes on";
  EXPECT_EQ(sessions.back()->whys.front(), "this node opens sessions too quickly");
  EXPECT_EQ(node.state_of("worker1"), NodeStatus::READY);
}

}  // namespace
}  // namespace skein::test
