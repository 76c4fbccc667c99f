// Who did what on a node, on its way into the log; who may read it, on the way to the nodes; and what is seen of tasks
// that fail.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "events/domain/access.h"
#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

struct NotedAccess final : AccessFeed {
  void report_to(Send) override {}
  void session_opened() override { ++sessions; }
  void logged(const std::string& report_id) override { answered.push_back(report_id); }
  void tokens_are(std::vector<AccessToken> now) override { tokens = std::move(now); }
  int sessions = 0;
  std::vector<std::string> answered;
  std::vector<AccessToken> tokens;
};

class AccessReportsTest : public testing::Test {
 protected:
  AccessReportsTest() {
    node.found();
    worker = std::make_unique<TestAgent>(node, "worker1");
    worker->die();
    worker->access = &feed;
    worker->start();
    node.actors.pass(1s);
  }
  ~AccessReportsTest() override { worker->die(); }

  // `at_ns`: when the first of them was, by which a repeated report is recognized.
  void report(const std::string& id, int accesses, std::int64_t at_ns) {
    auto report = std::make_shared<wire::AccessReport>();
    report->set_id(id);
    report->set_principal("alice (uid 1000)");
    report->set_acting_as("root (uid 0)");
    report->set_reason("T-1");
    report->mutable_what()->set_node_id("another node");
    for (int i = 0; i < accesses; ++i) {
      NodeAccess& access = *report->mutable_what()->add_accesses();
      access.set_id("c1");
      access.mutable_access()->set_action("container exec");
      access.mutable_access()->set_at_ns(at_ns + i);
      access.mutable_access()->set_program(std::string(200, 'x'));
    }
    node.actors.notify(worker->session, ReportAccesses{std::move(report)});
    node.actors.pass(100ms);
  }
  std::vector<RecordPtr> records_with(Event::BodyCase kind) {
    std::vector<RecordPtr> out;
    const auto all = node.log.read(LogIndex{1}, {100'000, 100'000'000});
    for (const RecordPtr& record : *all)
      if (std::ranges::any_of(record->events(), [&](const Event& event) { return event.body_case() == kind; }))
        out.push_back(record);
    return out;
  }

  TestNode node;
  NotedAccess feed;
  std::unique_ptr<TestAgent> worker;
};

TEST_F(AccessReportsTest, AreLoggedInTheNameOfThePersonAndOfTheNodeThatSaysSo) {
  report("r1", 1, 7);
  const auto records = records_with(Event::kAccessLogged);
  ASSERT_EQ(records.size(), 1U);
  const Origin& origin = records[0]->origin();
  EXPECT_EQ(origin.principal(), "alice (uid 1000)");
  EXPECT_EQ(origin.acting_as(), "root (uid 0)");
  EXPECT_EQ(origin.reason(), "T-1");
  EXPECT_EQ(origin.node_id(), "worker1");
  EXPECT_EQ(origin.command_id(), "") << "it pushes no command out of the memory";
  EXPECT_TRUE(records[0]->events(0).ignorable());
  EXPECT_EQ(feed.answered, std::vector<std::string>{"r1"});
  const std::string digest = node.state_digest();  // with the key that the first program has needed
  report("r2", 1, 8);
  EXPECT_EQ(records_with(Event::kAccessLogged).size(), 2U);
  EXPECT_EQ(node.state_digest(), digest);
}

TEST_F(AccessReportsTest, BeyondWhatANodeMayLogAreNotAnswered) {
  constexpr int kReports = 200;
  for (int i = 0; i < kReports; ++i) report(std::to_string(i), access::kAccessesMax, 1000 * (i + 1));
  EXPECT_LT(feed.answered.size(), std::size_t{kReports});
  const std::size_t before = feed.answered.size();
  node.actors.pass(60s);
  report("later", 1, 7);
  EXPECT_EQ(feed.answered.size(), before + 1);
}

TEST_F(AccessReportsTest, OneThatIsRepeatedIsAnsweredAndNotLoggedAgainAlsoByTheNextLeader) {
  report("r1", 3, 7);
  report("r1", 3, 7);
  EXPECT_EQ(feed.answered, (std::vector<std::string>{"r1", "r1"}));
  EXPECT_EQ(records_with(Event::kAccessLogged).size(), 1U);
  worker->die();
  node.restart();
  worker->start();
  node.actors.pass(30s);
  report("r1", 3, 7);
  EXPECT_EQ(feed.answered.size(), 3U);
  EXPECT_EQ(records_with(Event::kAccessLogged).size(), 1U);
  report("r2", 3, 20);
  EXPECT_EQ(feed.answered.size(), 4U);
  EXPECT_EQ(records_with(Event::kAccessLogged).size(), 2U);
}

TEST_F(AccessReportsTest, NodesAreToldWhoMayReadAndAnotherLeaderKnowsItToo) {
  Command create;
  AccessToken& token = *create.mutable_create_access_token()->mutable_token();
  token.set_name("grafana");
  token.set_digest(std::string(32, 'x'));
  ASSERT_EQ(node.done(create).code(), 0U);
  create.set_id("again");
  EXPECT_EQ(static_cast<Errc>(node.done(create).code()), Errc::already_exists);
  node.actors.pass(1s);
  ASSERT_EQ(feed.tokens.size(), 1U);
  EXPECT_EQ(feed.tokens[0].name(), "grafana");
  EXPECT_EQ(feed.tokens[0].created_by(), "root");
  worker->die();
  feed.tokens.clear();
  node.restart();
  worker->start();
  node.actors.pass(30s);
  ASSERT_EQ(feed.tokens.size(), 1U);
  Command remove;
  remove.mutable_remove_access_token()->set_name("grafana");
  ASSERT_EQ(node.done(remove).code(), 0U);
  node.actors.pass(1s);
  EXPECT_TRUE(feed.tokens.empty());
  remove.set_id("again");
  EXPECT_EQ(static_cast<Errc>(node.done(remove).code()), Errc::not_found);
}

TEST_F(AccessReportsTest, WhatWasSeenOfAFailureStandsBesideIt) {
  node.create("web", [](ServiceSpec& spec) {
    replicas(spec, 1);
    spec.mutable_task()->mutable_placement()->add_constraints("node.id==worker1");
  });
  node.actors.pass(3s);
  const std::string task = node.tasks(TASK_RUNNING).front()->id();
  TaskFailureDescribed seen;
  seen.add_output()->set_text("the last words");
  worker->executor.failure = std::make_shared<const TaskFailureDescribed>(seen);
  worker->executor.exit(task, 3);
  node.actors.pass(3s);
  const auto records = records_with(Event::kTaskFailureDescribed);
  ASSERT_EQ(records.size(), 1U);
  ASSERT_EQ(records[0]->events_size(), 2);
  EXPECT_EQ(records[0]->events(0).task_observed().status().state(), TASK_FAILED);
  EXPECT_EQ(records[0]->events(1).id(), task);
  EXPECT_EQ(records[0]->events(1).task_failure_described().output(0).text(), "the last words");
}

}  // namespace
}  // namespace skein::test
