// Random faults, with the real leader and agents and simulated disks.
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

// Mostly one that matters.
VolumeMachine& some_machine(VolumeCluster& cluster) {
  const ClusterVolume volume = cluster.volume();
  std::vector<std::string> ids{volume.owner(), volume.owner(), volume.move().to()};
  for (const VolumeCopy& copy : volume.copies()) ids.push_back(copy.node_id());
  for (const VolumeMove& move : cluster.view().storage()->local_moves())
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
    {"shut down", [](VolumeCluster&, VolumeMachine& one, VolumeMachine&) { one.shut_down(); }},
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
      inject_one_of(cluster, {"cut off", "power off", "shut down"});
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
    VolumeCluster cluster{
        {.seed = seed, .copies = seed % 3 == 0 ? 3 : 2, .starts_first = seed % 4 == 1, .accepts_loss = seed % 7 > 2}};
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
  for (const char* what : {"MOVED", "FAILED_OVER", "RESTORED", "plain moves", "freezes", "rows left behind",
                           "snapshots found", "failovers without a loss"})
    EXPECT_GT(counts[what], 0U) << what;
}

}  // namespace
}  // namespace skein::sim
