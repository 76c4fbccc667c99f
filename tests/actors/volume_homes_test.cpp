// Tasks stay with their volumes. The truth is on which machines containers have run, not what the log says.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "events/domain/settings.h"
#include "tests/actors/volume_swarm.h"

namespace skein::test {
namespace {

struct VolumeHomesTest : testing::Test, VolumeSwarm {};

TEST_F(VolumeHomesTest, UpdatesStayOnTheNodeWithTheSettingOnOrOff) {
  spec.mutable_task()->mutable_placement()->set_max_replicas(1);  // the old task holds the room of the new one
  const std::string first = start();
  EXPECT_EQ(home().node_id(), first);
  crowd(first);
  for (const char* value : {"on", "off"}) {
    set_waiting(value);
    update();
    pass(4s);
    EXPECT_EQ(only_machine(), first) << value;
  }
  EXPECT_EQ(tasks_started.size(), 3U);
  EXPECT_EQ(ran_on[1], MachineIds{first});
  EXPECT_FALSE(ran_twice);
}

TEST_F(VolumeHomesTest, ADrainedNodeIsWaitedForUntilTheDataIsGivenUp) {
  const std::string first = start();
  set_availability(first, NodeSpec::DRAIN);
  pass(5s);
  EXPECT_TRUE(running().empty());
  EXPECT_EQ(why_waiting(),
            "volume data is on " + first + ", which is drained; to start without this data: skein volume release data");
  EXPECT_EQ(release().code(), 0U);
  pass(2s);
  ASSERT_EQ(running().size(), 1U);
  EXPECT_EQ(home().node_id(), only_machine());
  EXPECT_EQ(home().left_on(), first);
}

TEST_F(VolumeHomesTest, TheDataCanBeDeclaredToBeOnAnotherNode) {
  const std::string first = start();
  const std::string other = swarm.host(first == swarm.host(2).id() ? 3 : 2).id();
  crowd(other);
  set_availability(first, NodeSpec::DRAIN);
  EXPECT_EQ(release("nowhere").code(), static_cast<std::uint32_t>(Errc::not_found));
  EXPECT_EQ(release(other).code(), 0U);
  pass(3s);
  EXPECT_EQ(only_machine(), other);
}

TEST_F(VolumeHomesTest, ATaskThatWasOnlyCutOffGoesOnWhenItsNodeReturns) {
  const std::string first = start();
  swarm.net.cut_off(first);
  pass(90s);
  EXPECT_TRUE(why_waiting().starts_with("volume data is on " + first + ", which is down")) << why_waiting();
  swarm.net.mend();
  pass(15s);
  EXPECT_EQ(only_machine(), first);
  EXPECT_EQ(tasks_started.size(), 1U);
  EXPECT_EQ(why_waiting(), "");
}

TEST_F(VolumeHomesTest, WithTheSettingOffATaskMovesAsLateAsInSwarmAndTheLogSaysWhatWasLeft) {
  set_waiting("off");
  const std::string first = start();
  swarm.net.cut_off(first);
  pass(10s);  // three heartbeats after the last one, which was 5 s before the cut at most
  EXPECT_EQ(ran_on[1], MachineIds{first});
  pass(9s);
  EXPECT_EQ(ran_on[1].size(), 2U);
  EXPECT_EQ(home().left_on(), first);
}

TEST_F(VolumeHomesTest, AServiceThatIsRemovedAndCreatedAgainFindsItsData) {
  const std::string first = start();
  crowd(first);
  remove();
  EXPECT_EQ(start(), first);
  EXPECT_FALSE(ran_twice);
}

TEST_F(VolumeHomesTest, AServiceThatIsScaledDownToOneOwnsItsVolume) {
  spec.mutable_replicated()->set_replicas(3);
  start();
  EXPECT_EQ(home().node_id(), "");
  spec.mutable_replicated()->set_replicas(1);
  const std::string last = start();
  EXPECT_EQ(home().node_id(), last);
  EXPECT_EQ(home().left_on(), "");
}

TEST_F(VolumeHomesTest, AnotherServiceJoinsTheVolumeOrWaitsUntilItGivesTheDataUp) {
  const std::string first = start();
  const std::string other = swarm.host(first == swarm.host(2).id() ? 3 : 2).id();
  spec.set_name("backup");
  start();
  spec.set_name("apart");
  spec.mutable_task()->mutable_placement()->add_constraints("node.id==" + other);
  start();
  EXPECT_EQ(running("backup"), (std::multimap<std::uint64_t, std::string>{{1, first}}));
  EXPECT_TRUE(running("apart").empty());
  EXPECT_EQ(why_waiting(), "volume data is on " + first +
                               ", which cannot take the task (scheduling constraints not satisfied); to start without "
                               "this data: skein volume release --service apart data");
  EXPECT_EQ(release({}, "appart").code(), static_cast<std::uint32_t>(Errc::not_found));
  EXPECT_EQ(release({}, "apart").code(), 0U);
  pass(2s);
  EXPECT_EQ(running("apart"), (std::multimap<std::uint64_t, std::string>{{1, other}}));
  EXPECT_EQ(home().node_id(), first);
  EXPECT_NE(release().text().find("choose one with --service"), std::string::npos);
}

TEST_F(VolumeHomesTest, TheLabelLetsAWaitingTaskGo) {
  const std::string first = start();
  set_availability(first, NodeSpec::DRAIN);
  pass(2s);
  set_label(spec, "skein.volumes", "disposable");
  start();
  EXPECT_EQ(ran_on[1].size(), 2U);
}

TEST_F(VolumeHomesTest, AVolumeWithMountOptionsMovesOnlyToNodesThatHaveItToo) {
  const auto create_on = [&](const std::string& node) {
    Command command;
    command.mutable_describe_node()->set_node_id(node);
    *command.mutable_describe_node()->mutable_description() = description_of(node);
    command.mutable_describe_node()->mutable_description()->add_mounted_volumes("data");
    EXPECT_EQ(give(command).code(), 0U);
  };
  const std::string first = swarm.host(3).id();
  const std::string second = swarm.host(4).id();
  create_on(first);
  EXPECT_EQ(start(), first);
  set_availability(first, NodeSpec::DRAIN);
  pass(2s);
  EXPECT_TRUE(running().empty());
  create_on(second);
  pass(2s);
  EXPECT_EQ(only_machine(), second);
  EXPECT_EQ(home().node_id(), second);
  EXPECT_EQ(home().left_on(), "");
}

TEST_F(VolumeHomesTest, AMistakeInAConstraintStopsNothingAndAdvisesNoRelease) {
  const std::string first = start();
  spec.mutable_task()->mutable_placement()->add_constraints("node.labels.dsik==ssd");
  EXPECT_EQ(start(), first);
  EXPECT_EQ(why_waiting(),
            "volume data is on " + first +
                ", which cannot take the task (scheduling constraints not satisfied); no other node can take the task");
}

TEST_F(VolumeHomesTest, AReaderFollowsTheVolumeWithoutOwningIt) {
  const std::string first = start();
  crowd(first);
  spec.set_name("backup");
  mount().set_read_only(true);
  start();
  EXPECT_EQ(running("backup"), (std::multimap<std::uint64_t, std::string>{{1, first}}));
  read([](const View& view) { EXPECT_EQ(view.storage()->volumes_size(), 1); });
}

TEST_F(VolumeHomesTest, AHomeLeavesTheClusterAloneAndUpdatesNameTheJoinedRevision) {
  ClusterPtr before;
  read([&](const View& view) { before = view.cluster(); });
  start();
  Command command;
  read([&](const View& view) {
    EXPECT_EQ(view.cluster(), before);
    EXPECT_GT(view.storage()->revision(), before->revision());
    command.mutable_update_cluster()->set_expected_revision(view.joined_cluster()->revision() + 1);
  });
  command.mutable_update_cluster()->mutable_spec()->set_task_history_limit(3);
  EXPECT_EQ(static_cast<Errc>(give(command).code()), Errc::out_of_sequence);
  command.mutable_update_cluster()->set_expected_revision(command.update_cluster().expected_revision() - 1);
  EXPECT_EQ(give(command).code(), 0U);
}

TEST_F(VolumeHomesTest, ServicesThatWaitedForOneVolumeGoOnTogether) {
  const std::string first = start();
  spec.set_name("backup");
  start();
  set_availability(first, NodeSpec::DRAIN);
  pass(2s);
  EXPECT_EQ(release().code(), 0U);
  pass(2s);
  EXPECT_EQ(running().size(), 1U);
  EXPECT_EQ(running("backup"), running());
}

TEST_F(VolumeHomesTest, AServiceWithAnotherNameWaitsUntilTheRemovedOneHasStopped) {
  const std::string first = start();
  remove();
  spec.set_name("postgres");
  deploy();
  swarm.pass(1s);  // no container gets an answer, so the old one is still stopping
  EXPECT_EQ(why_waiting(), "volume data is on " + first + ", where the previous task has to stop first");
  pass(2s);
  EXPECT_EQ(running("postgres"), (std::multimap<std::uint64_t, std::string>{{1, first}}));
}

TEST_F(VolumeHomesTest, AReleaseThatWasNotNeededLosesNothing) {
  const std::string first = start();
  crowd(first);
  EXPECT_EQ(release().code(), 0U);
  update();
  pass(3s);
  EXPECT_EQ(ran_on[1], MachineIds{first});
  EXPECT_EQ(home().node_id(), first);
}

TEST_F(VolumeHomesTest, AHomeCanBeNamedBeforeTheServiceExists) {
  const std::string filled = swarm.host(4).id();
  crowd(filled);
  Command command;
  command.mutable_release_volume()->set_volume("data");
  command.mutable_release_volume()->set_service("db");
  command.mutable_release_volume()->set_node_id(filled);
  EXPECT_EQ(give(command).code(), 0U);
  EXPECT_EQ(start(), filled);
}

TEST(VolumesThatNobodyOwnsTest, MoveAsInSwarm) {
  const std::map<std::string, std::function<void(VolumeSwarm&)>> kinds{
      {"read-only", [](VolumeSwarm& s) { s.mount().set_read_only(true); }},
      {"anonymous", [](VolumeSwarm& s) { s.mount().clear_source(); }},
      {"NFS", [](VolumeSwarm& s) { s.mount().add_volume_options()->set_key("type"); }},
      {"one for each node", [](VolumeSwarm& s) { s.mount().set_source("data-{{.Node.Hostname}}"); }},
      {"two replicas", [](VolumeSwarm& s) { s.spec.mutable_replicated()->set_replicas(2); }}};
  for (const auto& [kind, change] : kinds) {
    VolumeSwarm s;
    change(s);
    s.start();
    s.set_availability(s.running().begin()->second, NodeSpec::DRAIN);
    s.pass(3s);
    EXPECT_EQ(s.ran_on[1].size(), 2U) << kind;
    s.read([](const View& view) { EXPECT_EQ(view.storage()->volumes_size(), 0); });
  }
}

// ---- failover without volumes --------------------------------------------------------------------------------------

// From the cut until a second container of the slot runs.
milliseconds failover_time(const std::function<void(VolumeSwarm&)>& change) {
  VolumeSwarm s;
  s.spec.mutable_task()->mutable_container()->clear_mounts();
  change(s);
  s.start();
  s.swarm.net.cut_off(s.running().begin()->second);
  milliseconds passed{0};
  for (; s.ran_on[1].size() < 2 && passed < 100s; passed += 200ms) s.pass(200ms);
  return passed;
}

TEST(FailoverTest, ReplicasAreReplacedSoonAndASingleOneAsInSwarm) {
  EXPECT_LE(failover_time([](VolumeSwarm& s) { s.spec.mutable_replicated()->set_replicas(2); }), 3s);
  const milliseconds single = failover_time([](VolumeSwarm&) {});
  EXPECT_GE(single, 10s);
  EXPECT_LE(single, 17s);
}

TEST(FailoverTest, TheHeartbeatPeriodDecides) {
  const milliseconds time = failover_time([](VolumeSwarm& s) {
    Command command;
    s.read(
        [&](const View& view) { command.mutable_update_cluster()->set_expected_revision(view.cluster()->revision()); });
    command.mutable_update_cluster()->mutable_spec()->set_dispatcher_heartbeat_ns(20 * kSecondNs);
    EXPECT_EQ(s.give(command).code(), 0U);
    s.read([](const View& view) { EXPECT_TRUE(settings::is_on(view.cluster()->spec(), settings::kVolumesWait)); });
  });
  EXPECT_GE(time, 40s);
  EXPECT_LE(time, 65s);
}

TEST(FailoverTest, TheLabelDecides) {
  EXPECT_LE(failover_time([](VolumeSwarm& s) { set_label(s.spec, "skein.failover-after", "0s"); }), 3s);
  const milliseconds time = failover_time([](VolumeSwarm& s) {
    s.spec.mutable_replicated()->set_replicas(2);
    set_label(s.spec, "skein.failover-after", "30s");
  });
  EXPECT_GE(time, 30s);
  EXPECT_LE(time, 33s);
}

// ---- random days ---------------------------------------------------------------------------------------------------

void power_off(VolumeSwarm& s, TestHost& host) {
  host.kill();
  s.swarm.net.cut_off(host.id());
  for (auto& [id, container] : host.executor.containers) container.running = false;
}

void power_on_all(VolumeSwarm& s) {
  s.swarm.net.mend();
  for (const auto& host : s.swarm.hosts())
    if (!host->up()) host->start(TestHost::Start::joins);
}

void end_a_container(TestHost& host) {
  for (const auto& [id, container] : host.executor.containers)
    if (container.running && host.up()) return host.executor.exit(id, 1);
}

void one_ordinary_thing(VolumeSwarm& s, Rng& rng, std::uint64_t replicas) {
  TestHost& worker = s.swarm.host(4 + rng.below(3));
  const std::vector<std::function<void()>> things{
      [&] { s.update(); },
      [&] { s.set_availability(worker.id(), static_cast<NodeSpec::Availability>(rng.below(3))); },
      [&] { s.swarm.net.cut_off(worker.id()); },
      [&] { worker.kill(); },
      [&] { power_off(s, worker); },
      [&] { power_on_all(s); },
      [&] { end_a_container(worker); },
      [&] {
        s.spec.mutable_replicated()->set_replicas(rng.below(replicas + 1));
        s.deploy();
      },
      [&] {
        s.remove();
        s.deploy();
      },
      [&] {
        TestHost& manager = s.swarm.host(1 + rng.below(3));
        manager.kill();
        s.pass(500ms);
        manager.start(TestHost::Start::joins);
      },
      [&] {
        for (const auto& host : s.swarm.hosts()) power_off(s, *host);
        power_on_all(s);
      }};
  things[rng.below(things.size())]();
  s.pass(milliseconds{rng.below(6) == 0 ? 20'000 : rng.below(2'500)});
}

class OrdinaryDaysTest : public testing::TestWithParam<std::uint64_t> {};

TEST_P(OrdinaryDaysTest, NoSlotRunsOnASecondMachineOrTwiceOnOne) {
  VolumeSwarm s{GetParam(), 3};
  SeededRng rng{GetParam()};
  const std::uint64_t replicas = GetParam() % 2 == 0 ? 3 : 1;
  if (replicas > 1) s.mount().set_source("data-{{ .Task.Slot }}");
  s.spec.mutable_replicated()->set_replicas(replicas);
  s.start();
  for (int step = 0; step < 25; ++step) one_ordinary_thing(s, rng, replicas);
  power_on_all(s);
  for (std::size_t worker = 4; worker <= 6; ++worker) s.set_availability(s.swarm.host(worker).id(), NodeSpec::ACTIVE);
  s.spec.mutable_replicated()->set_replicas(replicas);
  s.update();
  s.pass(30s);
  EXPECT_EQ(s.running().size(), replicas) << s.why_waiting();
  EXPECT_EQ(s.ran_on.size(), replicas);
  for (const auto& [slot, machines] : s.ran_on) EXPECT_EQ(machines.size(), 1U) << "slot " << slot;
  EXPECT_FALSE(s.ran_twice);
  s.swarm.expect_agreement();
}
INSTANTIATE_TEST_SUITE_P(Seeds, OrdinaryDaysTest, testing::Range<std::uint64_t>(1, 13));

}  // namespace
}  // namespace skein::test
