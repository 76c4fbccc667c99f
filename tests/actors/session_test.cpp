// Conversations of an agent's session actor with managers that the test plays.
#include "actors/agent/session_actor.h"

#include <gtest/gtest.h>

#include <caf/typed_event_based_actor.hpp>

#include "tests/support/actor_fixture.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

// One dialled session, as the manager sees it.
struct Call : Sink<wire::FromAgent> {
  void put(std::shared_ptr<const wire::FromAgent> message) override { said.push_back(std::move(message)); }
  void end(const Refusal&) override { ended = true; }
  void cancel(const Refusal&) override { ended = cancelled = true; }
  int count(wire::FromAgent::BodyCase kind) const {
    int count = 0;
    for (const auto& message : said) count += message->body_case() == kind ? 1 : 0;
    return count;
  }
  std::string addr;
  ToAgentSink to_agent;
  std::vector<std::shared_ptr<const wire::FromAgent>> said;
  bool ended = false, cancelled = false;
};

struct Managers : SessionWire, ManagerEndpoint {
  FromAgentSink dial(const std::string& addr, ToAgentSink told) override {
    calls.push_back(std::make_shared<Call>());
    calls.back()->addr = addr;
    calls.back()->to_agent = std::move(told);
    return calls.back();
  }
  FromAgentSink attend(const std::string&, ToAgentSink answers) override { return dial("here", std::move(answers)); }
  void deliver(std::vector<raft::Message>) override {}
  void hung_up(const std::string&) override {}
  void take_forwarded(Command, const Caller&, std::function<void(const Outcome&)>) override {}
  std::vector<std::shared_ptr<Call>> calls;
};

class SessionTest : public testing::Test {
 protected:
  SessionTest() {
    auto behavior = [this](AgentSession::pointer) -> AgentSession::behavior_type {
      return {[this](const SessionOpened& told) {
                ++opened;
                to_session = told.session;
              },
              [this](const AssignmentsFor& told) { assigned.push_back(*told.assignments); }};
    };
    agent = actors.root(actors.system().spawn(behavior));
    const auto ignores = [](NetworkFollower::pointer) -> NetworkFollower::behavior_type {
      return {[](const NetworkChangesFor&) {}};
    };
    mesh = actors.root(actors.system().spawn(ignores));
  }

  void start(const std::vector<std::string>& managers) {
    const auto world = std::make_shared<const World>(World{&clock, [] { return std::make_unique<SeededRng>(1); }, {}});
    SessionArgs args{"me",  {},   &wire, {}, [this](const wire::SwarmNews& told) { news.push_back(told); },
                     agent, mesh, world};
    args.hello.set_addr("10.0.0.7");
    for (const std::string& id : managers) {
      args.managers.emplace_back().set_node_id(id);
      args.managers.back().set_addr(id);
    }
    session = actors.root(spawn_session(actors.system(), args));
    actors.run();
  }
  template <class Fill>
  void say(Call& call, Fill fill) {
    auto message = std::make_shared<wire::ToAgent>();
    fill(*message);
    call.to_agent->put(std::move(message));
    actors.run();
  }
  void welcome(Call& call, std::uint64_t term) {
    say(call, [&](wire::ToAgent& m) {
      m.mutable_welcome()->set_term(term);
      m.mutable_welcome()->set_heartbeat_ns(5'000'000'000);
    });
  }
  void end(Call& call) {
    call.to_agent->end({Errc::unavailable, "gone"});
    actors.run();
  }
  Call& last() { return *wire.calls.back(); }

  Managers wire;
  std::vector<wire::SwarmNews> news;
  std::vector<Assignments> assigned;
  int opened = 0;
  ActorFixture actors;
  FixtureClock clock{actors};
  NodeSession to_session;
  AgentSession agent;
  NetworkFollower mesh;
  SessionActor session;
};

TEST_F(SessionTest, OnlyAnAttemptWithoutAnAnswerIsCancelled) {
  start({"a", "b"});
  actors.pass(6s);
  ASSERT_EQ(wire.calls.size(), 2U);
  EXPECT_TRUE(wire.calls[0]->cancelled);
  welcome(last(), 1);
  actors.notify(session, LeaveSwarm{});
  actors.run();
  EXPECT_TRUE(last().ended);
  EXPECT_FALSE(last().cancelled) << "the leader must get the last message";
}

TEST_F(SessionTest, SaysHelloFirstAndThenOnlyHeartbeats) {
  start({"a"});
  ASSERT_EQ(wire.calls.size(), 1U);
  ASSERT_EQ(last().said.size(), 1U);
  EXPECT_EQ(last().said[0]->hello().addr(), "10.0.0.7");
  welcome(last(), 3);
  EXPECT_EQ(opened, 1);
  for (int i = 0; i < 12; ++i) {
    actors.pass(5s);
    say(last(), [](wire::ToAgent& m) { m.mutable_heartbeat(); });
  }
  EXPECT_GE(last().count(wire::FromAgent::kHeartbeat), 12);
  EXPECT_LE(last().count(wire::FromAgent::kHeartbeat), 14);
  EXPECT_EQ(last().said.size(), 1U + static_cast<std::size_t>(last().count(wire::FromAgent::kHeartbeat)));
  EXPECT_EQ(wire.calls.size(), 1U);
}

TEST_F(SessionTest, MessagesInBothDirectionsReplaceHeartbeats) {
  start({"a"});
  welcome(last(), 1);
  Call& call = last();
  for (std::uint64_t round = 1; round <= 30; ++round) {
    actors.pass(2s);
    say(call, [](wire::ToAgent& m) { m.mutable_assignments(); });
    actors.notify(session, MeshIsTrue{round});
    actors.run();
  }
  EXPECT_EQ(call.count(wire::FromAgent::kHeartbeat), 1);
  actors.pass(5s);
  EXPECT_EQ(call.count(wire::FromAgent::kHeartbeat), 2);
  for (int second = 6; second <= 20; ++second) {
    EXPECT_FALSE(call.ended) << second;
    actors.notify(session, MeshIsTrue{30});
    actors.pass(1s);
  }
  EXPECT_TRUE(call.ended) << "its own messages do not show that the leader is there";
}

TEST_F(SessionTest, IsSentOnToTheLeader) {
  start({"a"});
  say(last(), [](wire::ToAgent& m) {
    for (const char* id : {"a", "b", "c"}) {
      m.mutable_news()->add_managers()->set_node_id(id);
      m.mutable_news()->mutable_managers()->rbegin()->set_addr(id);
    }
    m.mutable_news()->set_leader_id("c");
  });
  end(last());
  ASSERT_EQ(wire.calls.size(), 2U);
  EXPECT_EQ(last().addr, "c");
  EXPECT_EQ(news.size(), 1U);
}

TEST_F(SessionTest, ALeaderThatFallsSilentIsLeft) {
  start({"a", "b"});
  const std::string first = last().addr;
  welcome(last(), 3);
  for (int seconds = 0; seconds < 21 && wire.calls.size() == 1; ++seconds) actors.pass(1s);  // the first beat is drawn
  ASSERT_EQ(wire.calls.size(), 2U);
  EXPECT_TRUE(wire.calls[0]->ended);
  EXPECT_NE(last().addr, first);
  welcome(*wire.calls[0], 9);
  EXPECT_EQ(opened, 1) << "what it says now is not heard";
}

TEST_F(SessionTest, AManagerThatDoesNotAnswerIsGivenUpForTheNext) {
  start({"a", "b"});
  actors.pass(6s);
  EXPECT_EQ(wire.calls.size(), 2U);
  EXPECT_TRUE(wire.calls[0]->ended);
}

TEST_F(SessionTest, ALeaderThatHasTakenTheRequestGetsTwentySeconds) {
  start({"a", "b"});
  say(last(), [](wire::ToAgent&) {});
  actors.pass(19s);
  EXPECT_EQ(wire.calls.size(), 1U);
  actors.pass(2s);
  EXPECT_EQ(wire.calls.size(), 2U);
  EXPECT_TRUE(wire.calls[0]->cancelled);
}

TEST_F(SessionTest, AnEmptyMessageDoesNotDelayHeartbeats) {
  start({"a"});
  welcome(last(), 1);
  say(last(), [](wire::ToAgent&) {});
  actors.pass(6s);
  EXPECT_GE(last().count(wire::FromAgent::kHeartbeat), 1);
}

TEST_F(SessionTest, ALeaderOfAnOlderTermIsNotAttended) {
  start({"a", "b"});
  welcome(last(), 5);
  end(last());
  ASSERT_EQ(wire.calls.size(), 2U);
  welcome(last(), 4);
  EXPECT_TRUE(wire.calls[1]->ended);
  EXPECT_EQ(opened, 1);
}

TEST_F(SessionTest, PausesBetweenRoundsEvenWhenSessionsOpenAndEndAtOnce) {
  start({"a"});
  for (int i = 0; i < 500; ++i) {
    if (!last().ended) welcome(last(), 1);
    if (!last().ended) end(last());
    actors.pass(20ms);
  }
  EXPECT_LT(wire.calls.size(), 12U) << "ten seconds";
  EXPECT_GT(wire.calls.size(), 4U);
}

TEST_F(SessionTest, TheManagerOnThisNodeIsAskedFirstAndAtOnceWhenItLeads) {
  start({"a"});
  welcome(last(), 1);
  actors.notify(session, EndpointChanged{std::shared_ptr<ManagerEndpoint>{&wire, [](ManagerEndpoint*) {}}});
  EXPECT_EQ(wire.calls.size(), 1U) << "a session that works is kept";
  actors.notify(session, LookForLeader{Term{2}});
  ASSERT_EQ(wire.calls.size(), 2U);
  EXPECT_EQ(last().addr, "here");
  EXPECT_TRUE(wire.calls[0]->ended);
  welcome(last(), 2);
  EXPECT_EQ(opened, 2);
}

TEST_F(SessionTest, ReportsGoToWhoeverIsAttendedInBoundedMessages) {
  start({"a"});
  welcome(last(), 1);
  auto reports = std::make_shared<std::vector<TaskReport>>(2500);
  actors.notify(to_session, Reports{reports});
  EXPECT_EQ(last().count(wire::FromAgent::kReports), 3);
  end(last());
  const std::size_t calls = wire.calls.size();
  actors.notify(to_session, Reports{reports});
  EXPECT_EQ(wire.calls.size(), calls);
}

TEST_F(SessionTest, ARemovedNodeEndsItsTasksAndAsksNobodyAnyMore) {
  start({"a"});
  welcome(last(), 1);
  last().to_agent->end({Errc::removed, "this node was removed from the swarm"});
  actors.run();
  ASSERT_EQ(assigned.size(), 1U);
  EXPECT_TRUE(news.back().removed());
  EXPECT_TRUE(assigned[0].complete());
  EXPECT_TRUE(assigned[0].update().empty());
  actors.pass(60s);
  EXPECT_EQ(wire.calls.size(), 1U);
}

TEST_F(SessionTest, SaysAgainWhatChangedAboutItselfAndSaysGoodbye) {
  start({"a"});
  welcome(last(), 1);
  HelloChanged changed;
  changed.hello.set_manager_addr("10.0.0.7:2377");
  actors.notify(session, changed);
  EXPECT_EQ(last().said.back()->hello().manager_addr(), "10.0.0.7:2377");
  actors.notify(session, LeaveSwarm{});
  EXPECT_TRUE(last().said.back()->has_leaving());
  EXPECT_TRUE(last().ended);
}

}  // namespace
}  // namespace skein::test
