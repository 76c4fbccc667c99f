// Alarms: what a receiver is told, in virtual time.
#include "actors/plan/problem/alarm_sender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "events/base/rng.h"
#include "events/domain/alarms.h"
#include "events/domain/problems.h"

namespace skein::plan {
namespace {

Problem alarming(const std::string& name, const char* code, Problem::Severity severity = Problem::CRITICAL,
                 const std::string& down_node = {}) {
  Problem problem;
  problem.set_object_id(name);
  problem.set_name(name);
  problem.set_code(code);
  problem.set_severity(severity);
  problem.set_down_node_id(down_node);
  return problem;
}

class AlarmSenderTest : public testing::Test {
 protected:
  void SetUp() override { change_leader(); }

  void add_receiver(AlarmReceiver::Type type, Problem::Severity least = Problem::WARNING) {
    Command command;
    AlarmReceiver& receiver = *command.mutable_add_alarm_receiver()->mutable_receiver();
    receiver.set_name("ops");
    receiver.set_secret("address");
    receiver.set_cluster_name("shop");
    receiver.set_type(type);
    receiver.set_least_severity(least);
    submit(command);
  }
  void silence(const std::string& name, int seconds) {
    Command command;
    command.mutable_silence_alarms()->set_name(name);
    command.mutable_silence_alarms()->set_for_ns(seconds * kSecondNs);
    submit(command);
  }
  void submit(const Command& command) {
    const Result<Decision> decision = alarms::decide(state, command, now);
    ASSERT_TRUE(decision) << decision.refusal().text;
    log(decision->events.front());
  }
  void log(const Event& event) {
    if (problems::of_event(event) != nullptr)
      problems::evolve(open, event, {});
    else
      alarms::evolve(state, event, {1, now.ns});
    notify();
  }
  void notify() {
    sender->follow({Aggregate::alarms, {}, false, std::make_shared<const Alarms>(state)});
    sender->follow({Aggregate::open_problems, {}, false, std::make_shared<const ProblemList>(open)});
  }
  void change_leader() {
    sender = std::make_unique<AlarmSender>([](const std::string&) { return Payload{}; });
    auto secret = std::make_shared<File>();
    secret->mutable_spec()->set_name("address");
    sender->follow({Aggregate::secret, "id", false, FilePtr{secret}});
    notify();
  }
  void deliver(const std::string& receiver, const AlarmMessage& message) {
    ++attempts;
    for (const AlarmNews& news : message.news)
      if (works) told.push_back((news.is_over() ? "-" : news.former ? "~" : "+") + news.alarm.name());
    sender->on_result(receiver, works ? Result<void>{} : Refusal{Errc::unavailable, "no answer"}, now);
  }
  // Returns what the receiver has got meanwhile.
  std::vector<std::string> pass(int seconds) {
    for (; seconds > 0; --seconds, now.ns += kSecondNs) {
      for (const auto& [receiver, message] : sender->step(now, true).messages) deliver(receiver, message);
      if (!logs) continue;
      for (const Event& event : std::vector<Event>{sender->unlogged()}) log(event);
      sender->forget_unlogged(sender->unlogged().size());
    }
    return std::exchange(told, {});
  }

  WallTime now{1000 * kSecondNs};
  Alarms state;
  ProblemList open;
  std::unique_ptr<AlarmSender> sender;
  std::vector<std::string> told;
  int attempts = 0;
  bool works = true, logs = true;
};

using Told = std::vector<std::string>;

TEST_F(AlarmSenderTest, ANodeAndAllThatItTakesAlongAreOneAlarm) {
  add_receiver(AlarmReceiver::SLACK);
  const std::vector all{alarming("node2", "manager-unreachable"), alarming("node2", "node-down"),
                        alarming("db", "service-replicas", Problem::CRITICAL, "node2")};
  log(problems::began(all[0]));
  EXPECT_EQ(pass(5), Told{"+node2"});
  log(problems::began(all[1]));
  EXPECT_EQ(pass(5), Told{}) << "another symptom of the same object";
  log(problems::began(all[2]));
  EXPECT_EQ(pass(5), Told{"~node2"});
  change_leader();
  log(problems::ended(all[0]));
  log(problems::ended(all[1]));
  EXPECT_EQ(pass(100), Told{});
  log(problems::ended(all[2]));
  EXPECT_EQ(pass(100), Told{"-node2"});
}

TEST_F(AlarmSenderTest, ASilenceHoldsBeginningsBackButNoEnds) {
  add_receiver(AlarmReceiver::PAGERDUTY, Problem::CRITICAL);
  log(problems::began(alarming("shop_web", "service-replicas")));
  log(problems::began(alarming("node1", "node-clock", Problem::WARNING)));
  EXPECT_EQ(pass(5), Told{"+shop_web"});
  silence("shop", 60);
  log(problems::began(alarming("shop_db", "service-replicas")));
  log(problems::began(alarming("shopping", "service-replicas")));
  EXPECT_EQ(pass(5), Told{"+shopping"});
  log(problems::ended(alarming("shop_web", "service-replicas")));
  EXPECT_EQ(pass(50), Told{"-shop_web"});
  EXPECT_EQ(pass(10), Told{"+shop_db"});
}

TEST_F(AlarmSenderTest, AReceiverThatFailsIsReportedAndLearnsWhatItHasMissed) {
  add_receiver(AlarmReceiver::MAIL);
  works = false;
  log(problems::began(alarming("web", "service-replicas")));
  pass(600);
  EXPECT_EQ(state.receivers(0).failure(), "no answer");
  EXPECT_LT(attempts, 30);
  log(problems::ended(alarming("web", "service-replicas")));
  works = true;
  EXPECT_EQ(pass(60), Told{"-web"});
  EXPECT_EQ(state.receivers(0).failure(), "");
}

TEST_F(AlarmSenderTest, NothingIsRepeatedWhileTheLogTakesNoRecord) {
  add_receiver(AlarmReceiver::WEBHOOK);
  log(problems::began(alarming("web", "service-replicas")));
  logs = false;
  EXPECT_EQ(pass(100), Told{"+web"});
}

TEST_F(AlarmSenderTest, AHeartbeatGoesOnceAMinuteWhileTheClusterCanLog) {
  add_receiver(AlarmReceiver::HEARTBEAT);
  log(problems::began(alarming("web", "service-replicas")));
  EXPECT_EQ(pass(150), Told{});
  EXPECT_EQ(attempts, 3);
  now.ns += 100 * kSecondNs;
  EXPECT_TRUE(sender->step(now, false).messages.empty());
}

TEST_F(AlarmSenderTest, BeginningsAndEndsAlternateThroughFailuresAndChangesOfLeader) {
  add_receiver(AlarmReceiver::PAGERDUTY);
  SeededRng rng{1};
  std::map<std::string, bool> is_open;
  const auto follow = [&is_open](const Told& all) {
    for (const std::string& one : all) EXPECT_NE(std::exchange(is_open[one.substr(1)], one[0] == '+'), one[0] == '+');
  };
  for (int step = 0; step < 5000; ++step) {
    const Problem problem = alarming("s" + std::to_string(rng.below(5)), "service-replicas");
    log(rng.below(2) == 0 ? problems::began(problem) : problems::ended(problem));
    if (rng.below(10) == 0) works = !works;
    if (rng.below(10) == 0) change_leader();
    follow(pass(static_cast<int>(rng.below(4))));
  }
  works = true;
  follow(pass(60));
  EXPECT_EQ(is_open.size(), 5U);
  for (const auto& [name, has_begun] : is_open)
    EXPECT_EQ(has_begun, std::ranges::contains(open.problems(), name, &Problem::name)) << name;
}

}  // namespace
}  // namespace skein::plan
