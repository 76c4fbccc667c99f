// Several managers, one log: writes through any of them, leaders that die, networks that fall apart, roles that change.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

constexpr auto code = [](Errc errc) { return static_cast<std::uint32_t>(errc); };

bool has_service(const View& view, const std::string& name) { return view.service_named(name) != nullptr; }

TEST(SwarmTest, AnyManagerTakesCommandsAndShowsWhatAnyOtherDid) {
  TestSwarm swarm;
  swarm.found(3);
  for (std::size_t at = 1; at <= 3; ++at) {
    const std::string name = "by" + std::to_string(at);
    const Outcome outcome = swarm.done(swarm.host(at), create_service(name));
    ASSERT_EQ(outcome.code(), 0U) << outcome.text();
    swarm.host(at).read([&](const View& view) { EXPECT_TRUE(has_service(view, name)) << "without a barrier"; });
    for (const auto& host : swarm.hosts())
      ASSERT_TRUE(swarm.read(*host, [&](const View& view) { EXPECT_TRUE(has_service(view, name)); }));
  }
  const Outcome again = swarm.done(swarm.host(2), create_service("by1"));
  EXPECT_EQ(again.code(), code(Errc::already_exists)) << "refusals travel, too: " << again.text();
  swarm.expect_agreement();
}

TEST(SwarmTest, PayloadsTravelWithTheirRecords) {
  TestSwarm swarm;
  swarm.found(1);
  const auto create = [&](const std::string& name, const std::string& data) {
    Command command;
    command.mutable_create_config()->mutable_spec()->set_name(name);
    command.mutable_create_config()->set_data(data);
    return swarm.done(swarm.host(1), command).object_id();
  };
  const std::string gone = create("gone", "to be erased");
  for (int i = 0; i < 5; ++i) create("big" + std::to_string(i), std::string(700'000, static_cast<char>('a' + i)));
  std::string erased;
  swarm.host(1).read([&](const View& view) { erased = view.config(gone)->spec().payload(); });
  Command remove;
  remove.mutable_remove_config()->set_config_id(gone);
  ASSERT_EQ(swarm.done(swarm.host(1), remove).code(), 0U);
  Command purge;
  purge.mutable_purge_config()->set_name("gone");
  ASSERT_EQ(swarm.done(swarm.host(1), purge).code(), 0U);
  swarm.join(swarm.add());
  swarm.pass_until("the newcomer votes", [&] { return swarm.voters().size() == 2; });
  create("late", "the newest");
  swarm.expect_agreement();
  swarm.host(2).read([&](const View& view) {
    EXPECT_EQ(view.configs().size(), 6U);
    for (const FilePtr& config : view.configs()) {
      const Result<Payload> payload = swarm.host(2).log->payload(config->spec().payload());
      ASSERT_TRUE(payload) << config->spec().name() << ": " << payload.refusal().text;
      EXPECT_EQ(payload->data().size(), config->spec().payload_size());
    }
    const Result<Payload> token = swarm.host(2).log->payload(view.cluster()->manager_token_payload());
    ASSERT_TRUE(token);
    EXPECT_EQ(token->data(), "manager token");
  });
  EXPECT_FALSE(swarm.host(2).log->payload(erased));
}

TEST(SwarmTest, ANewcomerToALongLogHasTheStateAtOnceAndAllRecordsLater) {
  TestSwarm swarm;
  swarm.found(1);
  TestHost& first = swarm.host(1);
  first.kill();
  first.records_for_snapshot = 50;
  first.start(TestHost::Start::joins);
  swarm.pass_until("it leads", [&] { return swarm.leader() != nullptr; });
  swarm.snapshot_every(100);
  Command config;
  config.mutable_create_config()->mutable_spec()->set_name("kept");
  config.mutable_create_config()->set_data("what it says");
  ASSERT_EQ(swarm.done(first, config).code(), 0U);
  for (int i = 0; i < 2500; ++i) ASSERT_EQ(swarm.done(first, create_service("s" + std::to_string(i))).code(), 0U);

  swarm.net.set_odds({5, milliseconds{10}});
  TestHost& late = swarm.add();
  late.on_state = [&](const View& view) {
    const bool whole = !view.cluster() || late.log->payload(view.cluster()->manager_token_payload());
    EXPECT_TRUE(whole) << "told too early";
  };
  swarm.join(late);
  swarm.pass_until("it has the state", [&] {
    bool has = false;
    late.read([&](const View& view) { has = view.service_named("s2499") != nullptr; });
    return has;
  });
  EXPECT_GT(late.log->snapshots()->front(), LogIndex{1000}) << "it began with one, and not with the first record";
  swarm.pass_until("it votes", [&] { return swarm.voters().size() == 2; });
  late.kill();  // in the middle of the old records
  late.start(TestHost::Start::joins);
  swarm.pass_until(
      "it has all records", [&] { return late.log->first() == LogIndex{1}; }, 60s);
  swarm.net.set_odds({});
  ASSERT_EQ(swarm.done(late, create_service("after")).code(), 0U);
  swarm.expect_agreement();
  const auto records = [](TestHost& host) { return *host.log->read(LogIndex{1}, {100'000, 1'000'000'000}); };
  const auto here = records(first), there = records(late);
  ASSERT_EQ(here.size(), there.size());
  for (std::size_t i = 0; i < here.size(); ++i) EXPECT_EQ(here[i]->digest(), there[i]->digest());
  late.read([&](const View& view) {
    const Result<Payload> payload = late.log->payload(view.config_named("kept")->spec().payload());
    ASSERT_TRUE(payload) << payload.refusal().text;
    EXPECT_EQ(payload->data(), "what it says");
  });
}

TEST(SwarmTest, AManagerThatWasAwayForLongKeepsItsRecords) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& away = swarm.host(3);
  for (const auto& host : swarm.hosts()) {
    host->kill();
    host->records_for_snapshot = 50;
    if (host.get() != &away) host->start(TestHost::Start::joins);
  }
  swarm.pass_until("there is a leader", [&] { return swarm.leader() != nullptr; });
  swarm.snapshot_every(100);
  const LogIndex before = away.log->last();
  for (int i = 0; i < 200; ++i)
    ASSERT_EQ(swarm.done(swarm.host(1), create_service("s" + std::to_string(i))).code(), 0U);
  ASSERT_FALSE(swarm.leader()->log->snapshots()->empty());
  bool replaced = false;
  away.on_state = [&](const View& view) { replaced |= away.manages() && view.index() > before; };
  away.start(TestHost::Start::joins);
  swarm.pass_until("it has the others, too", [&] { return away.log->last() >= swarm.host(1).log->last(); });
  EXPECT_GT(away.log->last().value(), before.value() + 200);
  EXPECT_EQ(away.log->first(), LogIndex{1});
  EXPECT_FALSE(replaced) << "by a snapshot";
  swarm.expect_agreement();
}

TEST(SwarmTest, TasksOfALeaderThatDiedRunElsewhereSoon) {
  TestSwarm swarm;
  swarm.found(3);
  swarm.pass(2s);  // all take tasks
  Command create = create_service("web");
  create.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(6);
  ASSERT_EQ(swarm.done(swarm.host(1), std::move(create)).code(), 0U);
  const auto running = [&] {
    std::size_t all = 0;
    for (const auto& host : swarm.hosts()) all += host->up() ? host->executor.running() : 0;
    return all;
  };
  swarm.pass_until("they run", [&] { return running() == 6; });
  TestHost& dies = *swarm.leader();
  ASSERT_EQ(dies.executor.running(), 2U);
  dies.kill();
  const milliseconds waited = swarm.pass_until("they run again", [&] { return running() == 6; });
  EXPECT_GE(waited, 15s) << "its daemon may come back, and its containers run on";
  EXPECT_LE(waited, 17s);
}

TEST(SwarmTest, NewKindsOfEventsWaitUntilTheLastManagerIsUpdated) {
  TestSwarm swarm;
  swarm.found(3);
  const auto level = [&] {
    std::uint32_t seen = 0;
    swarm.leader()->read([&](const View& view) { seen = view.log_level(); });
    return seen;
  };
  const auto run_release = [&](TestHost& host, std::uint32_t readable) {
    host.kill();
    host.log_level = readable;
    host.start(TestHost::Start::joins);
    swarm.pass(5s);
  };
  Command newer;
  AccessToken& token = *newer.mutable_create_access_token()->mutable_token();
  token.set_name("reader");
  token.set_digest(std::string(32, 'x'));
  token.add_scopes(AccessToken::CATALOG);
  for (std::size_t at = 1; at <= 3; ++at) run_release(swarm.host(at), kPreviousLogLevel);
  for (std::size_t at = 1; at <= 3; ++at) {
    EXPECT_EQ(swarm.done(*swarm.leader(), newer).code(), static_cast<std::uint32_t>(Errc::failed_precondition));
    EXPECT_LT(level(), kLogLevel) << at - 1 << " of them are new";
    run_release(swarm.host(at), kLogLevel);
    EXPECT_EQ(swarm.done(swarm.host(at), create_service("s" + std::to_string(at))).code(), 0U);
  }
  EXPECT_EQ(swarm.done(*swarm.leader(), newer).code(), 0U);
  EXPECT_EQ(level(), kLogLevel);
  swarm.expect_agreement();
}

TEST(SwarmTest, AnotherLeaderIsThereAtOnceWhenItsProcessEnds) {
  std::vector<milliseconds> waits;
  for (std::uint64_t seed = 1; seed <= 9; ++seed) {
    TestSwarm swarm{{seed, false}};
    swarm.found(3);
    TestHost& dies = *swarm.leader();
    dies.kill();
    TestHost& other = dies.id() == swarm.host(1).id() ? swarm.host(2) : swarm.host(1);
    const Told told = swarm.submit(other, create_service("web"));
    waits.push_back(swarm.pass_until("somebody else takes it", [&] { return told->has_value(); }));
    EXPECT_EQ((*told)->code(), 0U) << (*told)->text();
    dies.start(TestHost::Start::joins);
    swarm.expect_agreement();
  }
  std::ranges::sort(waits);
  EXPECT_LE(waits[waits.size() / 2], 100ms);
  EXPECT_LE(waits.back(), 500ms);
}

TEST(SwarmTest, ALeaderThatFallsSilentIsReplacedAndItsCommandsHappenOnce) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& old = *swarm.leader();
  swarm.net.cut_off(old.id());
  const Told alone = swarm.submit(old, create_service("alone"));
  TestHost& other = old.id() == swarm.host(1).id() ? swarm.host(2) : swarm.host(1);
  const Told told = swarm.submit(other, create_service("web"));
  const milliseconds waited = swarm.pass_until("the others go on", [&] { return told->has_value(); });
  EXPECT_EQ((*told)->code(), 0U) << (*told)->text();
  EXPECT_LE(waited, 5s);
  EXPECT_FALSE(alone->has_value() && (*alone)->code() == 0) << "a minority decides nothing";
  swarm.net.mend();
  swarm.pass_until(
      "it is answered", [&] { return alone->has_value(); }, 40s);
  swarm.expect_agreement();
  swarm.host(1).read([&](const View& view) {
    EXPECT_EQ(has_service(view, "alone"), (*alone)->code() == 0) << (*alone)->text();
    EXPECT_TRUE(has_service(view, "web"));
  });
}

TEST(SwarmTest, ALeaderWhoseDiskHangsIsReplaced) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& old = *swarm.leader();
  old.disk->hang();
  const Told told = swarm.submit(old, create_service("web"));
  const milliseconds waited = swarm.pass_until(
      "another takes it", [&] { return told->has_value() || swarm.leader() != &old; }, 30s);
  EXPECT_GE(waited, 9s) << "a busy disk is no reason";
  TestHost& other = old.id() == swarm.host(1).id() ? swarm.host(2) : swarm.host(1);
  EXPECT_EQ(swarm.done(other, create_service("more")).code(), 0U);
  old.disk->resume();
  swarm.pass_until("it is answered", [&] { return told->has_value(); });
  EXPECT_EQ((*told)->code(), 0U) << (*told)->text();
  swarm.expect_agreement();
}

TEST(SwarmTest, TheOnlyManagerSaysSoWhenItsDiskHangs) {
  TestSwarm swarm;
  swarm.found(1);
  swarm.host(1).disk->hang();
  const Outcome outcome = swarm.done(swarm.host(1), create_service("web"));
  EXPECT_EQ(outcome.code(), code(Errc::outcome_unknown));
  EXPECT_NE(outcome.text().find("the disk that holds the event log does not respond"), std::string::npos)
      << outcome.text();
  swarm.host(1).disk->resume();
  EXPECT_EQ(swarm.done(swarm.host(1), create_service("more")).code(), 0U);
  swarm.host(1).read([](const View& view) { EXPECT_TRUE(has_service(view, "web")) << "it happened after all"; });
}

TEST(SwarmTest, NobodyWaitsForEverForARecordThatNeverComes) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& alone = swarm.host(3);
  std::optional<Result<void>> told;
  caf::anon_send(alone.manager().view,
                 WhenFolded{LogIndex{1'000'000}, [&](const Result<void>& outcome) { told = outcome; }});
  swarm.pass(10s);
  EXPECT_FALSE(told) << "while there is a leader, it may";
  swarm.net.cut_off(alone.id());
  swarm.pass_until("it is told", [&] { return told.has_value(); });
  EXPECT_EQ(told->refusal().text, kNoLeader);
}

TEST(SwarmTest, AManagerThatHungUpOnceAndCameBackIsInReachOfTheNextLeader) {
  TestSwarm swarm;
  swarm.found(3);
  ASSERT_EQ(swarm.leader(), &swarm.host(1));
  swarm.host(3).kill();
  swarm.pass(5s);
  swarm.host(3).start(TestHost::Start::joins);
  swarm.pass(5s);
  swarm.host(1).kill();
  swarm.pass_until("another leads", [&] { return swarm.leader() != nullptr && swarm.leader() != &swarm.host(1); });
  const std::string other = swarm.leader() == &swarm.host(2) ? swarm.host(3).id() : swarm.host(2).id();
  EXPECT_TRUE(swarm.leader()->peers()->find(other)->reachable);
}

TEST(SwarmTest, WithoutAQuorumCommandsAndReadsSaySo) {
  TestSwarm swarm;
  swarm.found(3);
  swarm.host(2).kill();
  swarm.host(3).kill();
  swarm.pass(10s);
  const Outcome outcome = swarm.done(swarm.host(1), create_service("web"));
  EXPECT_EQ(outcome.code(), code(Errc::unavailable));
  EXPECT_EQ(outcome.text(), kNoLeader);
  const Result<void> read = swarm.read(swarm.host(1), [](const View&) {});
  ASSERT_FALSE(read);
  EXPECT_EQ(read.refusal().code, Errc::unavailable);
  EXPECT_EQ(read.refusal().text, kNoLeader);
  swarm.host(3).start(TestHost::Start::joins);
  swarm.pass_until("there is a leader", [&] { return swarm.leader() != nullptr; });
  EXPECT_EQ(swarm.done(swarm.host(1), create_service("web")).code(), 0U);
}

TEST(SwarmTest, RolesChangeTheMembershipAndTheLeaderHandsOver) {
  TestSwarm swarm;
  swarm.found(3);
  const auto role = [](NodeRole request) { return [request](NodeSpec& spec) { spec.set_role(request); }; };
  TestHost& host = *swarm.leader();
  const std::string first = host.id();
  swarm.pass(2s);  // all take tasks
  Command create = create_service("web");
  create.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(3);
  ASSERT_EQ(swarm.done(host, std::move(create)).code(), 0U);
  swarm.pass_until("its task runs", [&] { return host.executor.running() == 1; });
  const std::vector<std::string> calls = host.executor.calls;
  swarm.update(first, role(WORKER));
  swarm.pass_until("it votes no more", [&] { return swarm.voters().size() == 2; });
  ASSERT_NE(swarm.leader()->id(), first) << "handed over";
  swarm.pass_until("it has a worker's certificate", [&] { return host.role == WORKER; });
  EXPECT_FALSE(host.manages());
  EXPECT_EQ(host.log->last(), LogIndex{}) << "a worker keeps no log";
  swarm.leader()->read([&](const View& view) {
    EXPECT_EQ(view.node(first)->role(), WORKER);
    EXPECT_FALSE(view.node(first)->has_manager());
  });
  swarm.update(first, role(MANAGER));
  swarm.pass_until("it votes again", [&] { return swarm.voters().size() == 3; });
  swarm.pass(100ms);
  swarm.leader()->read([&](const View& view) {
    EXPECT_EQ(view.node(first)->role(), MANAGER);
    EXPECT_EQ(view.node(first)->manager().addr(), first + ":2377");
  });
  EXPECT_EQ(host.executor.calls, calls) << "containers do not notice";
  swarm.expect_agreement();
}

TEST(SwarmTest, OfTwoManagersDemotedAtOnceOneStays) {
  TestSwarm swarm;
  swarm.found(2);
  std::vector<Told> told;
  for (std::size_t at = 1; at <= 2; ++at) {
    Command demote;
    UpdateNode& update = *demote.mutable_update_node();
    update.set_node_id(swarm.host(at).id());
    swarm.leader()->read([&](const View& view) {
      update.set_expected_revision(view.node(update.node_id())->revision());
      *update.mutable_spec() = view.node(update.node_id())->spec();
    });
    update.mutable_spec()->set_role(WORKER);
    told.push_back(swarm.submit(*swarm.leader(), std::move(demote)));
  }
  swarm.pass_until("both are answered", [&] { return told[0]->has_value() && told[1]->has_value(); });
  EXPECT_EQ((*told[0])->code(), 0U);
  EXPECT_EQ((*told[1])->code(), code(Errc::failed_precondition)) << (*told[1])->text();
  swarm.pass_until("the other one is a worker", [&] { return !swarm.host(1).manages(); });
  EXPECT_EQ(swarm.voters(), std::vector<std::string>{swarm.host(2).id()});
}

TEST(SwarmTest, WhoIsDemotedAndPromotedAtOnceLosesNoLogThatRaftCountsOn) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    TestSwarm swarm{{seed, false}};
    swarm.found(2);
    const std::string other = swarm.leader() == &swarm.host(1) ? swarm.host(2).id() : swarm.host(1).id();
    swarm.update(other, [](NodeSpec& spec) { spec.set_role(WORKER); });
    swarm.pass_until("one votes", [&] { return swarm.voters().size() == 1; });
    swarm.pass(milliseconds{seed * 5});
    swarm.update(other, [](NodeSpec& spec) { spec.set_role(MANAGER); });
    swarm.pass_until("both vote", [&] { return swarm.voters().size() == 2; });
    swarm.pass(3s);  // a worker's certificate may still be on its way
    ASSERT_EQ(swarm.done(swarm.host(1), create_service("web")).code(), 0U);
    swarm.expect_agreement();
  }
}

TEST(SwarmTest, RefusesWhatWouldCostTheQuorum) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& leader = *swarm.leader();
  TestHost& dead = leader.id() == swarm.host(3).id() ? swarm.host(2) : swarm.host(3);
  dead.kill();
  swarm.pass_until("it is missed", [&] { return !leader.peers()->find(dead.id())->reachable; });
  Command demote;
  demote.mutable_update_node()->set_node_id(leader.id());
  leader.read([&](const View& view) {
    demote.mutable_update_node()->set_expected_revision(view.node(leader.id())->revision());
    *demote.mutable_update_node()->mutable_spec() = view.node(leader.id())->spec();
  });
  demote.mutable_update_node()->mutable_spec()->set_role(WORKER);
  const Outcome refused = swarm.done(leader, demote);
  EXPECT_EQ(refused.code(), code(Errc::failed_precondition)) << refused.text();
  swarm.update(dead.id(), [](NodeSpec& spec) { spec.set_role(WORKER); });
  swarm.pass_until("the dead one is out", [&] { return swarm.voters().size() == 2; });
}

TEST(SwarmTest, TheLastOneGoesOnAloneIfToldTo) {
  TestSwarm swarm;
  swarm.found(3);
  ASSERT_EQ(swarm.done(swarm.host(1), create_service("web")).code(), 0U);
  for (std::size_t at = 1; at <= 3; ++at) swarm.host(at).kill();
  const std::string left = swarm.host(2).id();
  swarm.host(2).start(TestHost::Start::goes_on_alone);
  swarm.pass_until("it leads", [&] { return swarm.leader() != nullptr; });
  EXPECT_EQ(swarm.done(swarm.host(2), create_service("more")).code(), 0U);
  swarm.pass(2s);
  swarm.host(2).read([&](const View& view) {
    EXPECT_TRUE(has_service(view, "web"));
    for (const NodePtr& node : view.nodes()) {
      EXPECT_EQ(node->role(), node->id() == left ? MANAGER : WORKER);
      EXPECT_EQ(node->spec().role(), node->role());
    }
  });
  EXPECT_EQ(swarm.voters(), std::vector<std::string>{left});
  swarm.join(swarm.add());
  swarm.pass_until("somebody joins the new beginning", [&] { return swarm.voters().size() == 2; });
  swarm.expect_agreement();
}

// ---- many seeds ----------------------------------------------------------------------------------------------------

struct Story {
  Story(std::uint64_t seed, std::size_t managers) : swarm{{seed, true}}, rng{seed} {
    swarm.found(managers);
    swarm.net.set_odds({5, milliseconds{10}});
  }

  TestHost* any_up() {
    std::vector<TestHost*> up;
    for (const auto& host : swarm.hosts())
      if (host->up()) up.push_back(host.get());
    return up[rng.below(up.size())];
  }
  void disturb() {
    const std::uint64_t what = rng.below(10);
    TestHost& host = *any_up();
    if (what < 3 && dead() + 1 <= (swarm.hosts().size() - 1) / 2) host.kill();
    if (what == 3) swarm.net.cut_off(host.id());
    if (what == 4 || what == 5) swarm.net.mend();
    if (what >= 6)
      for (const auto& each : swarm.hosts())
        if (!each->up()) each->start(TestHost::Start::joins);
  }
  std::size_t dead() {
    return static_cast<std::size_t>(std::ranges::count_if(swarm.hosts(), [](const auto& host) { return !host->up(); }));
  }
  void run() {
    for (int i = 0; i < 40; ++i) {
      const std::string name = "s" + std::to_string(i);
      told[name] = swarm.submit(*any_up(), create_service(name));
      if (rng.below(4) == 0) disturb();
      swarm.pass(milliseconds{rng.below(120)});
    }
    swarm.net.set_odds({});
    swarm.net.mend();
    for (const auto& host : swarm.hosts())
      if (!host->up()) host->start(TestHost::Start::joins);
    swarm.pass(35s);  // who waits for an answer has it by then, or was killed
  }
  void judge() {
    swarm.expect_agreement();
    std::map<std::string, int> carried_out;
    const auto records = swarm.host(1).log->read(LogIndex{1}, {100'000, 1'000'000'000});
    for (const RecordPtr& record : *records) ++carried_out[record->origin().command_id()];
    carried_out.erase("");
    for (const auto& [command, times] : carried_out) EXPECT_EQ(times, 1) << command;
    swarm.host(1).read([&](const View& view) {
      for (const auto& [name, answer] : told) {
        if (!answer->has_value()) continue;
        const auto errc = static_cast<Errc>((*answer)->code());
        if (errc == Errc::outcome_unknown) continue;
        EXPECT_EQ(has_service(view, name), errc == Errc::ok) << name << ": " << (*answer)->text();
      }
    });
  }

  TestSwarm swarm;
  SeededRng rng;
  std::map<std::string, Told> told;
};

TEST(SwarmSeedsTest, WhatWasAcknowledgedIsThereOnceWhateverHappens) {
  for (std::uint64_t seed = 1; seed <= 16 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Story story{seed, seed % 4 == 0 ? 5U : 3U};
    story.run();
    story.judge();
  }
}

}  // namespace
}  // namespace skein::test
