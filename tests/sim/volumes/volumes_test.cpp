// The promises of docs/dev/design/volumes.md, with the real leader and agents and simulated disks.
#include <gtest/gtest.h>

#include <gmock/gmock.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <string_view>

#include "events/domain/volume.h"
#include "tests/sim/volumes/volume_cluster.h"

namespace skein::sim {
namespace {

using namespace std::chrono_literals;

std::int64_t ns_of(std::chrono::nanoseconds time) { return time.count(); }

struct VolumeScenario : testing::Test, VolumeCluster {
  explicit VolumeScenario(Plan plan = {.on_workers = true}) : VolumeCluster{plan} {}
  void SetUp() override {
    ASSERT_TRUE(settle()) << story();
    pass(3s);
  }
  void TearDown() override {
    heal();
    if (settle()) check_rows();
    EXPECT_EQ(violation, "");
    if (HasFailure()) std::cout << story() << '\n';
  }
  VolumeMachine& owner() { return machine(volume().owner()); }
  VolumeMachine& standby() { return machine(volume().copies(0).node_id()); }
  bool writes_elsewhere(const std::string& name, const VolumeMachine& former, Time at_most) {
    return pass_until([&] { return writer(name) != nullptr && writer(name) != &former; }, at_most);
  }
  std::uint64_t freezes() const {
    std::uint64_t count = 0;
    for (const auto& one : machines) count += one->freezes;
    return count;
  }
};

TEST_F(VolumeScenario, ADrainMovesBothKindsWithAShortPause) {
  for (const std::string name : {"data", "files"}) {
    VolumeMachine& former = *writer(name);
    set_availability(former, NodeSpec::DRAIN);
    ASSERT_TRUE(writes_elsewhere(name, former, 10s)) << name;
    pass(1s);
    EXPECT_LT(longest_pause_ns[name], ns_of(1s)) << name;
    set_availability(former, NodeSpec::ACTIVE);
    ASSERT_TRUE(settle());
  }
  EXPECT_EQ(owner().pool_named("data")->live.size(), rows.size());
  EXPECT_EQ(world.whole_sends, 1U);
}

TEST_F(VolumeScenario, APowerOffLosesAtMostOneInterval) {
  VolumeMachine& former = owner();
  const std::int64_t off_ns = world.now_ns;
  power_off(former);
  ASSERT_TRUE(writes_elsewhere("data", former, 20 * kPeriod));
  view();
  EXPECT_EQ(openings.rbegin()->second.reason(), VolumeOpening::FAILED_OVER);
  EXPECT_LE(off_ns - openings.rbegin()->second.data_at_ns(), ns_of(kInterval + 100ms));
  start(former);
  ASSERT_TRUE(settle());
  EXPECT_EQ(world.whole_sends, 1U) << "the former owner gets only differences";
}

TEST_F(VolumeScenario, AnOwnerThatIsCutOffFreezesBeforeTheFailover) {
  VolumeMachine& former = owner();
  cut_off(former);
  ASSERT_TRUE(writes_elsewhere("data", former, 20 * kPeriod));
  EXPECT_EQ(former.freezes, 1U);
  pass(5s);
}

TEST_F(VolumeScenario, AForcedFailoverWaitsForAnOwnerThatOnlyTheLeaderMisses) {
  VolumeMachine& former = owner();
  for (std::size_t manager = 0; manager < 3; ++manager) cut(former, *machines[manager]);
  Command command;
  command.mutable_fail_over_volume()->set_volume_id(volume().id());
  const auto is_down = [&] { return view().node(former.host.id())->status().state() == NodeStatus::DOWN; };
  ASSERT_TRUE(pass_until(is_down, 30s));
  ASSERT_EQ(give(command).code(), 0U);
  ASSERT_TRUE(writes_elsewhere("data", former, 20 * kPeriod));
  EXPECT_EQ(former.freezes, 1U);
}

TEST_F(VolumeScenario, StoppedDaemonsAndALostMajorityFreezeNothing) {
  VolumeMachine& first = owner();
  first.kill_daemon();
  pass(25 * kPeriod);
  EXPECT_EQ(&owner(), &first);
  EXPECT_EQ(writer("data"), &first);
  start(first);
  ASSERT_TRUE(settle());
  pass(3s);

  VolumeMachine& copy = standby();
  VolumeMachine& second = owner();
  longest_pause_ns.clear();
  for (std::size_t manager = 0; manager < 3; ++manager) power_off(*machines[manager]);
  pass(15 * kPeriod);
  copy.kill_daemon();
  pass(15 * kPeriod);
  second.kill_daemon();
  start(second);
  pass(15 * kPeriod);
  EXPECT_EQ(freezes(), 0U);
  EXPECT_LT(longest_pause_ns["data"], ns_of(100ms));
}

TEST_F(VolumeScenario, WhatIsWrittenWithoutTheDaemonCountsAsLoss) {
  VolumeMachine& former = owner();
  former.kill_daemon();
  pass(60s);
  const std::int64_t off_ns = world.now_ns;
  power_off(former);
  ASSERT_TRUE(writes_elsewhere("data", former, 20 * kPeriod));
  view();
  const VolumeOpened& opened = openings.rbegin()->second;
  EXPECT_LE(std::abs(off_ns - opened.data_at_ns() - opened.lost_ns()), ns_of(4 * kPeriod));
}

TEST_F(VolumeScenario, ACopyThatIsOlderThanMaxLossDoesNotTakeOver) {
  VolumeMachine& former = owner();
  former.kill_daemon();
  pass(330s);
  power_off(former);
  EXPECT_FALSE(writes_elsewhere("data", former, 40 * kPeriod));
}

struct WithoutMaxLoss : VolumeScenario {
  explicit WithoutMaxLoss(int copies = 2)
      : VolumeScenario{{.copies = copies, .on_workers = copies == 2, .accepts_loss = false}} {}
  VolumeStatus status() {
    Command command;
    command.mutable_read_volume_status();
    return give(command).volume_status().volumes(0);
  }
  void expect_all_rows_elsewhere(const VolumeMachine& former) {
    ASSERT_TRUE(writes_elsewhere("data", former, 40 * kPeriod));
    view();
    EXPECT_TRUE(openings.rbegin()->second.loses_nothing());
    EXPECT_EQ(owner().pool_named("data")->live.size(), rows.size());
  }
};

TEST_F(WithoutMaxLoss, APowerOffWaitsForAPersonAndNamesTheLoss) {
  VolumeMachine& former = owner();
  power_off(former);
  EXPECT_FALSE(writes_elsewhere("data", former, 60 * kPeriod));
  EXPECT_TRUE(status().needs_failover());
  EXPECT_THAT(status().problem(), testing::ContainsRegex("lacks up to [1-4]s of writes.*skein volume failover data"));
  EXPECT_THAT(status().problem(), testing::ContainsRegex("up to 1[1-4]s if it is only cut off"));
}

TEST_F(WithoutMaxLoss, AShutdownFailsOverWithEveryRow) {
  VolumeMachine& former = owner();
  former.shut_down();
  expect_all_rows_elsewhere(former);
}

TEST_F(WithoutMaxLoss, AnOwnerThatReturnsFromAShutdownEndsTheSealBeforeItWrites) {
  VolumeMachine& former = owner();
  former.shut_down();
  ASSERT_TRUE(pass_until([&] { return !former.is_on; }, 3s));  // a sealed copy takes over within seconds
  start(former);
  ASSERT_TRUE(pass_until([&] { return writer("data") == &former; }, 30s));
  pass(200ms);
  power_off(former);
  EXPECT_FALSE(writes_elsewhere("data", former, 60 * kPeriod));
}

struct ThreeCopiesWithoutMaxLoss : WithoutMaxLoss {
  ThreeCopiesWithoutMaxLoss() : WithoutMaxLoss{3} {}
};

TEST_F(ThreeCopiesWithoutMaxLoss, AnOwnerThatFreezesSendsItsLastChangesToTheCopyThatItReaches) {
  ASSERT_EQ(give(move_to(*this, *machines[4])).code(), 0U);
  ASSERT_TRUE(settle());
  for (const std::size_t manager : {0U, 1U}) set_availability(*machines[manager], NodeSpec::DRAIN);
  pass(20s);
  ASSERT_NE(volume::find_copy(volume(), machines[3]->host.id()), nullptr);
  for (std::size_t manager = 0; manager < 3; ++manager) cut(*machines[4], *machines[manager]);
  expect_all_rows_elsewhere(*machines[4]);
}

TEST_F(VolumeScenario, ALostStandbyFreezesNothing) {
  power_off(standby());
  pass(20 * kPeriod);
  EXPECT_EQ(freezes(), 0U);
  EXPECT_LT(longest_pause_ns["data"], ns_of(100ms));
}

TEST_F(VolumeScenario, AnIdleVolumeAddsNoRecordAndLosesNothing) {
  client_writes = false;
  pass(70s);  // for the snapshot of the last writes
  const LogIndex before = view().index();
  pass(130s);
  EXPECT_EQ(view().index(), before);
  VolumeMachine& former = owner();
  const std::int64_t off_ns = world.now_ns;
  power_off(former);
  ASSERT_TRUE(writes_elsewhere("data", former, 20 * kPeriod));
  EXPECT_EQ(owner().pool_named("data")->live.size(), rows.size());
  EXPECT_LE(off_ns - openings.rbegin()->second.data_at_ns(), ns_of(kInterval + kPeriod + 100ms));
}

TEST_F(VolumeScenario, ARestoreKeepsThePresent) {
  Command command;
  command.mutable_snapshot_volume()->set_volume_id(volume().id());
  ASSERT_EQ(give(command).code(), 0U);
  pass(3s);
  const VolumeSnapshot taken = *volume().snapshots().rbegin();
  client_writes = false;
  command.mutable_restore_volume()->set_volume_id(volume().id());
  command.mutable_restore_volume()->set_number(taken.number());
  ASSERT_EQ(give(command).code(), 0U);
  ASSERT_TRUE(settle());
  const VolumeRows& live = owner().pool_named("data")->live;
  ASSERT_LT(live.size(), rows.size());
  EXPECT_LE(rows[live.size() - 1].at_ns, taken.at_ns());
  EXPECT_GE(rows[live.size()].at_ns, taken.at_ns());
}

// As after a restore of the log. The copy is off while the user removes one of them.
TEST_F(VolumeScenario, SnapshotsOfAnotherLogStayUntilTheyAreRemoved) {
  const auto has = [](VolumeMachine& node, const std::string& name) {
    return node.pool_named("data") != nullptr && node.pool_named("data")->find(name) != nullptr;
  };
  const auto listed = [&](const std::string& name) {
    const ClusterVolume now = volume();
    const auto found = std::ranges::find(now.snapshots(), name, &VolumeSnapshot::name);
    return found == now.snapshots().end() ? VolumeSnapshot{} : *found;
  };
  VolumeMachine &first = owner(), &second = standby(), &third = *machines[leader() == machines[0].get() ? 1 : 0];
  const std::string on_both = add_unlisted_snapshot(first, 1), on_third = add_unlisted_snapshot(third, 2);
  ASSERT_TRUE(settle());
  add_unlisted_snapshot(second, 1);
  ASSERT_TRUE(settle());
  Command command;
  command.mutable_snapshot_volume()->set_volume_id(volume().id());
  for (int i = 0; i < 3; ++i) ASSERT_EQ(give(command).code(), 0U);
  pass(10s);
  EXPECT_TRUE(has(first, on_both) && has(second, on_both) && has(third, on_third));
  EXPECT_EQ(listed(on_both).node_id(), first.host.id());
  EXPECT_EQ(listed(on_third).node_id(), third.host.id());

  power_off(second);
  for (const std::string& name : {on_both, on_third}) {
    command.mutable_remove_volume_snapshot()->set_volume_id(volume().id());
    command.mutable_remove_volume_snapshot()->set_number(listed(name).number());
    ASSERT_EQ(give(command).code(), 0U);
  }
  leader()->kill_daemon();
  heal();
  pass(10s);
  EXPECT_FALSE(has(first, on_both) || has(second, on_both) || has(third, on_third));
  EXPECT_EQ(counts["snapshots found"], 2U);
}

TEST_F(VolumeScenario, ASnapshotIsDroppedOnlyWhenAllItsNodesHaveReportedWithoutIt) {
  Command command;
  command.mutable_snapshot_volume()->set_volume_id(volume().id());
  for (int i = 0; i < 2; ++i) ASSERT_EQ(give(command).code(), 0U);
  pass(10s);
  const VolumeSnapshot lost = volume().snapshots(volume().snapshots_size() - 2);
  const auto is_listed = [&] { return volume::find_snapshot(volume(), lost.number()) != nullptr; };
  const auto restart_without_it = [&](VolumeMachine& node) {
    node.kill_daemon();
    const auto is_lost = [&](const VolumeMachine::Snapshot& one) { return one.held.name() == lost.name(); };
    EXPECT_EQ(std::erase_if(node.pools.at(volume().id()).snapshots, is_lost), 1U);
    start(node);
    pass(20s);
  };
  VolumeMachine& copy = standby();
  copy.kill_daemon();
  restart_without_it(owner());
  EXPECT_TRUE(is_listed());
  restart_without_it(copy);
  EXPECT_FALSE(is_listed());
  EXPECT_NE(volume::find_snapshot(volume(), lost.number() + 1), nullptr);
}

TEST_F(VolumeScenario, ANodeCannotFillTheListOfSnapshots) {
  VolumeMachine& other = *machines[leader() == machines[0].get() ? 1 : 0];
  const std::string id = volume().id();
  other.kill_daemon();
  VolumeMachine::Pool& pool = other.pools.try_emplace(id, VolumeMachine::Pool{{id, "data"}}).first->second;
  for (std::uint64_t number = 1; number <= 600; ++number) {
    HeldSnapshot held;
    held.set_name((number % 2 == 0 ? "s" : "../") + std::to_string(number));
    held.set_number(number);
    held.set_is_protected(true);
    pool.add({held, {}});
  }
  start(other);
  pass(10s);
  const ClusterVolume now = volume();
  EXPECT_EQ(now.snapshots_size(), 250);
  for (const VolumeSnapshot& each : now.snapshots()) EXPECT_TRUE(each.name().starts_with('s')) << each.name();
  EXPECT_EQ(pool.snapshots.size(), 600U);
  // TearDown() accepts no unlisted ones.
  std::erase_if(pool.snapshots, [&](const VolumeMachine::Snapshot& one) {
    return std::ranges::count(now.snapshots(), one.held.name(), &VolumeSnapshot::name) == 0;
  });
}

TEST(VolumeOfARemovedNode, FailsOverWhetherItsMachineAnswersOrNot) {
  for (const bool is_off : {false, true}) {
    VolumeCluster cluster{{.on_workers = true}};
    ASSERT_TRUE(cluster.settle()) << cluster.story();
    cluster.pass(3s);
    VolumeMachine& former = cluster.machine(cluster.volume().owner());
    if (is_off) cluster.power_off(former);
    Command command;
    command.mutable_remove_node()->set_node_id(former.host.id());
    command.mutable_remove_node()->set_force(true);
    ASSERT_EQ(cluster.give(command).code(), 0U);
    const auto writes_elsewhere = [&] {
      return cluster.writer("data") != nullptr && cluster.writer("data") != &former;
    };
    EXPECT_TRUE(cluster.pass_until(writes_elsewhere, 20 * VolumeCluster::kPeriod)) << cluster.story();
    cluster.pass(3s);
    EXPECT_EQ(cluster.violation, "");
  }
}

TEST(VolumeRemoval, LeavesNoPoolAndNoPort) {
  VolumeCluster cluster{{}};
  ASSERT_TRUE(cluster.settle()) << cluster.story();
  Command command;
  command.mutable_remove_service()->set_service_id(cluster.view().service_named("db")->id());
  ASSERT_EQ(cluster.give(command).code(), 0U);
  cluster.pass(3s);
  command.mutable_remove_volume()->set_volume_id(cluster.volume().id());
  ASSERT_EQ(cluster.give(command).code(), 0U);
  cluster.pass(3s);
  EXPECT_EQ(cluster.volume().id(), "");
  for (const auto& machine : cluster.machines) {
    EXPECT_TRUE(machine->pools.empty() && machine->found().notes.empty());
    EXPECT_FALSE(machine->listens);
  }
}

}  // namespace
}  // namespace skein::sim
