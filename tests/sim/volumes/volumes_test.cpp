// The promises of docs/dev/design/volumes.md, with the real leader and agents and simulated disks.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <string_view>

#include "tests/sim/volumes/volume_cluster.h"

namespace skein::sim {
namespace {

using namespace std::chrono_literals;

std::int64_t ns_of(std::chrono::nanoseconds time) { return time.count(); }

Command move_to(VolumeCluster& cluster, const VolumeMachine& to) {
  Command command;
  command.mutable_move_volume()->set_volume_id(cluster.volume().id());
  command.mutable_move_volume()->set_node_id(to.host.id());
  return command;
}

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

TEST_F(VolumeScenario, ALostStandbyFreezesNothing) {
  power_off(standby());
  pass(20 * kPeriod);
  EXPECT_EQ(freezes(), 0U);
  EXPECT_LT(longest_pause_ns["data"], ns_of(100ms));
}

TEST_F(VolumeScenario, AnIdleVolumeAddsNoRecordAndLosesNothing) {
  client_writes = false;
  pass(10s);
  const LogIndex before = view().index();
  pass(60s);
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

// ---- random faults -------------------------------------------------------------------------------------------------

// Mostly one that matters.
VolumeMachine& some_machine(VolumeCluster& cluster) {
  const ClusterVolume volume = cluster.volume();
  std::vector<std::string> ids{volume.owner(), volume.owner(), volume.move().to()};
  for (const VolumeCopy& copy : volume.copies()) ids.push_back(copy.node_id());
  for (const VolumeMove& move : cluster.view().cluster()->local_moves())
    ids.insert(ids.end(), {move.from(), move.to()});
  if (const VolumeMachine* const plain = cluster.writer("files")) ids.push_back(plain->host.id());
  ids.push_back(cluster.machines[cluster.world.rng.below(cluster.machines.size())]->host.id());
  std::erase(ids, "");
  return cluster.machine(ids[cluster.world.rng.below(ids.size())]);
}

struct VolumeFault {
  std::string_view name;
  void (*act)(VolumeCluster& cluster, VolumeMachine& one, VolumeMachine& other);
};

void move_plain(VolumeCluster& cluster, VolumeMachine&, VolumeMachine& to) {
  Command command;
  command.mutable_move_local_volume()->set_volume("files");
  command.mutable_move_local_volume()->set_node_id(to.host.id());
  cluster.submit(command);
}

void cancel_move(VolumeCluster& cluster, VolumeMachine& one, VolumeMachine&) {
  Command command = move_to(cluster, one);
  command.mutable_move_volume()->set_cancel(true);
  cluster.submit(command);
  command.mutable_move_local_volume()->set_volume("files");
  command.mutable_move_local_volume()->set_cancel(true);
  cluster.submit(command);
}

void take_snapshot(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  Command command;
  command.mutable_snapshot_volume()->set_volume_id(cluster.volume().id());
  cluster.submit(command);
}

void restore(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  const ClusterVolume volume = cluster.volume();
  Command command;
  command.mutable_restore_volume()->set_volume_id(volume.id());
  command.mutable_restore_volume()->set_number(1 + cluster.world.rng.below(volume.last_snapshot() + 1));
  cluster.submit(command);
}

void force_failover(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  Command command;
  command.mutable_fail_over_volume()->set_volume_id(cluster.volume().id());
  if (VolumeMachine* const leader = cluster.leader())
    cluster.forced.push_back(cluster.swarm.submit(leader->host, command));
}

void change_leader(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  VolumeMachine* const leader = cluster.leader();
  if (leader == nullptr) return;
  leader->kill_daemon();
  cluster.pass(500ms);
  cluster.start(*leader);
}

void lose_majority(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  const std::uint64_t spared = cluster.world.rng.below(3);
  for (std::uint64_t manager = 0; manager < 3; ++manager)
    if (manager != spared) cluster.machines[manager]->kill_daemon();
}

void start_all(VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) {
  for (const auto& one : cluster.machines) cluster.start(*one);
}

void end_faults(VolumeCluster& cluster, VolumeMachine& one, VolumeMachine& other) {
  start_all(cluster, one, other);
  cluster.mend_network();
  cluster.world.failing_percent = 0;
  for (const auto& each : cluster.machines) cluster.set_availability(*each, NodeSpec::ACTIVE);
}

const auto kVolumeFaults = std::to_array<VolumeFault>({
    {"drain", [](VolumeCluster& cluster, VolumeMachine& one,
                 VolumeMachine&) { cluster.set_availability(one, NodeSpec::DRAIN); }},
    {"move",
     [](VolumeCluster& cluster, VolumeMachine&, VolumeMachine& other) { cluster.submit(move_to(cluster, other)); }},
    {"move plain", move_plain},
    {"cancel", cancel_move},
    {"snapshot", take_snapshot},
    {"update", [](VolumeCluster& cluster, VolumeMachine&,
                  VolumeMachine&) { cluster.update(cluster.world.happens(70) ? "db" : "app"); }},
    {"restore", restore},
    {"force failover", force_failover},
    {"cut off", [](VolumeCluster& cluster, VolumeMachine& one, VolumeMachine&) { cluster.cut_off(one); }},
    {"cut one way", [](VolumeCluster& cluster, VolumeMachine& one, VolumeMachine& other) { cluster.cut(one, other); }},
    {"power off", [](VolumeCluster& cluster, VolumeMachine& one, VolumeMachine&) { cluster.power_off(one); }},
    {"kill daemon", [](VolumeCluster&, VolumeMachine& one, VolumeMachine&) { one.kill_daemon(); }},
    {"change leader", change_leader},
    {"lose majority", lose_majority},
    {"failing jobs",
     [](VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) { cluster.world.failing_percent = 30; }},
    {"mend network", [](VolumeCluster& cluster, VolumeMachine&, VolumeMachine&) { cluster.mend_network(); }},
    {"start all", start_all},
    {"end faults", end_faults},
    {"end faults", end_faults},
    {"end faults", end_faults},
});

void inject(VolumeCluster& cluster, const VolumeFault& fault) {
  Rng& rng = cluster.world.rng;
  VolumeMachine& one = some_machine(cluster);
  VolumeMachine& other = cluster.world.happens(50) ? some_machine(cluster) : *cluster.machines[rng.below(5)];
  cluster.note(std::string{fault.name} + " " + one.host.id().substr(0, 5) + " " + other.host.id().substr(0, 5));
  fault.act(cluster, one, other);
}

void inject_one_of(VolumeCluster& cluster, const std::vector<std::string_view>& names) {
  const std::string_view name = names[cluster.world.rng.below(names.size())];
  inject(cluster, *std::ranges::find(kVolumeFaults, name, &VolumeFault::name));
}

void pass_up_to(VolumeCluster& cluster, std::uint64_t milliseconds) {
  cluster.pass(VolumeCluster::Time{1 + cluster.world.rng.below(milliseconds)});
}

// Faults follow each other within the steps of a move, within a lease, or after a failover.
void disturb_at_random(VolumeCluster& cluster) {
  constexpr std::array<std::uint64_t, 4> kWaitsMaxMs{300, 1500, 16'000, 30'000};
  for (int step = 0; step < 16 && cluster.violation.empty(); ++step) {
    inject(cluster, kVolumeFaults[cluster.world.rng.below(kVolumeFaults.size())]);
    pass_up_to(cluster, kWaitsMaxMs[cluster.world.rng.below(kWaitsMaxMs.size())]);
  }
}

// Each round begins with a healthy cluster, and has a fault while the owner changes.
void disturb_changes(VolumeCluster& cluster) {
  for (int round = 0; round < 4 && cluster.violation.empty() && cluster.settle(); ++round) {
    inject_one_of(cluster, {"snapshot", "update"});
    pass_up_to(cluster, 3000);
    if (cluster.world.happens(60)) {
      inject_one_of(cluster, {"drain", "move", "move", "move plain", "restore"});
      pass_up_to(cluster, 12 * cluster.world.job_ms_max);
    } else {
      const std::uint64_t epoch = cluster.volume().epoch();
      inject_one_of(cluster, {"cut off", "power off"});
      cluster.pass_until([&] { return cluster.volume().epoch() != epoch; }, 20s);
    }
    inject_one_of(cluster, {"cut off", "cut one way", "power off", "power off", "kill daemon", "change leader",
                            "lose majority", "failing jobs", "cancel", "end faults"});
    pass_up_to(cluster, 30'000);
    if (cluster.world.happens(20)) inject_one_of(cluster, {"force failover"});
    pass_up_to(cluster, 5000);
    cluster.heal();
  }
}

std::uint64_t number_in(const char* variable, std::uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

// SKEIN_SEEDS=N runs more, and SKEIN_FIRST_SEED=N others.
TEST(RandomVolumeFaults, LoseOnlyWhatAFailoverHasStated) {
  const std::uint64_t first = number_in("SKEIN_FIRST_SEED", 1), seeds = number_in("SKEIN_SEEDS", 60);
  std::map<std::string, std::uint64_t> counts;
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    VolumeCluster cluster{{.seed = seed, .copies = seed % 3 == 0 ? 3 : 2, .starts_first = seed % 4 == 1}};
    cluster.world.job_ms_max = cluster.world.happens(30) ? 400 : 40;
    if (seed % 5 == 0 && cluster.settle())
      for (std::uint64_t number = 1; number <= 3; ++number)
        cluster.add_unlisted_snapshot(some_machine(cluster), number);
    if (cluster.settle()) cluster.world.happens(50) ? disturb_at_random(cluster) : disturb_changes(cluster);
    cluster.heal();
    if (cluster.violation.empty() && cluster.settle()) cluster.check_rows();
    EXPECT_EQ(cluster.violation, "") << "seed " << seed << '\n' << cluster.story();
    for (const auto& [what, count] : cluster.counts) counts[what] += count;
    for (const auto& machine : cluster.machines) counts["freezes"] += machine->freezes;
  }
  for (const auto& [what, count] : counts) std::cout << what << ": " << count << '\n';
  EXPECT_EQ(counts["snapshots missing"], 0U);  // no disk is lost
  if (seeds < 60) return;
  for (const char* what :
       {"MOVED", "FAILED_OVER", "RESTORED", "plain moves", "freezes", "rows left behind", "snapshots found"})
    EXPECT_GT(counts[what], 0U) << what;
}

}  // namespace
}  // namespace skein::sim
