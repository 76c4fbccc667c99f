// SwarmNetworks beside a fold on plain messages.
#include "actors/plan/network/swarm_networks.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/network_fold.h"

namespace skein {
namespace {

class RandomNetworkChanges {
 public:
  SwarmNetworks::Changes next() {
    SwarmNetworks::Changes parts(pick(3));
    for (auto& part : parts) part = one_part();
    return parts;
  }

 private:
  static constexpr unsigned kTaskIds = 700;  // several in a bucket
  unsigned pick(unsigned limit) { return static_cast<unsigned>(random_() % limit); }
  std::string word(unsigned limit) { return std::to_string(pick(limit)); }

  std::shared_ptr<const NetworkChanges> one_part() {
    auto changes = std::make_shared<NetworkChanges>();
    changes->set_index(++index_);
    changes->set_complete(pick(40) == 0);
    for (unsigned left = changes->complete() ? pick(3) : 0; left > 0; --left)
      changes->add_kept()->set_network_id(word(3));
    changes->set_data_path_port(pick(10) == 0 ? 7789 : 0);
    for (unsigned left = pick(20); left > 0; --left) changes->add_tasks_gone(word(kTaskIds));
    for (unsigned left = pick(60), id = 0; left > 0; --left) add_task(id += 1 + pick(20), *changes->add_tasks());
    change_list(*changes->mutable_nodes(), *changes->mutable_nodes_gone());
    change_list(*changes->mutable_networks(), *changes->mutable_networks_gone());
    change_list(*changes->mutable_services(), *changes->mutable_services_gone());
    for (MeshNode& node : *changes->mutable_nodes()) node.set_addr(word(2));
    for (Network& network : *changes->mutable_networks()) network.set_vni(pick(2));
    for (MeshService& service : *changes->mutable_services()) service.set_name(word(2));
    if (pick(10) == 0) changes->add_keys()->set_number(pick(100));
    return changes;
  }

  void add_task(unsigned id, MeshTask& task) {
    task.set_id(std::to_string(id));
    if (pick(4) > 0) task.set_service_id(word(2));
    task.set_node_id("node" + word(2));
    task.set_serving(pick(2) == 0);
    for (unsigned left = pick(3); left > 0; --left) task.add_networks()->set_network_id(word(3));
  }

  template <class List>
  void change_list(List& told, google::protobuf::RepeatedPtrField<std::string>& gone) {
    for (unsigned left = pick(6) == 0 ? pick(4) : 0, id = 0; left > 0; --left)
      told.Add()->set_id(std::to_string(id += 1 + pick(5)));
    if (pick(12) == 0) *gone.Add() = word(12);
  }

  std::mt19937 random_{1};
  std::uint64_t index_ = 0;
};

std::string reencoded_state(const SwarmNetworks& networks) {
  NetworkState state;
  EXPECT_TRUE(state.ParseFromString(networks.encoded_state()));
  EXPECT_TRUE(state.keys().empty());
  *state.mutable_keys() = networks.keys();
  return state.SerializeAsString();
}

constexpr int kRandomNetworkSteps = 600;

TEST(SwarmNetworks, EqualsAPlainFoldAndLeavesEarlierValuesAlone) {
  RandomNetworkChanges random;
  SwarmNetworks networks;
  NetworkState fold;
  for (int step = 0; step < kRandomNetworkSteps; ++step) {
    const std::string before = fold.SerializeAsString();
    const SwarmNetworks::Changes changes = random.next();
    for (const auto& part : changes) plan::take_changes(fold, *part);
    const SwarmNetworks earlier = std::exchange(networks, networks.with(changes));
    ASSERT_EQ(reencoded_state(networks), fold.SerializeAsString()) << step;
    ASSERT_EQ(reencoded_state(earlier), before) << step;
    ASSERT_EQ(networks.tasks().size(), static_cast<std::size_t>(fold.tasks().size()));
    for (const MeshTask& task : fold.tasks()) {
      const MeshTaskPtr known = networks.tasks().find(task.id());
      ASSERT_TRUE(known && known->id() == task.id() && known->service_id() == task.service_id() &&
                  known->node_id() == task.node_id() && known->serving() == task.serving())
          << task.ShortDebugString();
    }
  }
}

// By id; empty: there is no such task.
using TaskBytes = std::map<std::string, std::pair<std::string, std::string>>;

TaskBytes differing_tasks(const NetworkState& before, const NetworkState& after) {
  TaskBytes tasks;
  for (const MeshTask& task : before.tasks()) tasks[task.id()].first = task.SerializeAsString();
  for (const MeshTask& task : after.tasks()) tasks[task.id()].second = task.SerializeAsString();
  std::erase_if(tasks, [](const auto& each) { return each.second.first == each.second.second; });
  return tasks;
}

TEST(SwarmNetworks, NamesExactlyTheTasksThatDiffer) {
  RandomNetworkChanges random;
  SwarmNetworks networks;
  NetworkState fold;
  for (int step = 0; step < kRandomNetworkSteps; ++step) {
    const NetworkState before = fold;
    const SwarmNetworks::Changes changes = random.next();
    for (const auto& part : changes) plan::take_changes(fold, *part);
    const SwarmNetworks earlier = std::exchange(networks, networks.with(changes));
    TaskBytes named;
    for (const auto& [old, task] : networks.tasks().changes_since(earlier.tasks()))
      ASSERT_TRUE(
          named.try_emplace(std::string{(old ? old : task)->id()}, old ? old->bytes() : "", task ? task->bytes() : "")
              .second);
    ASSERT_EQ(named, differing_tasks(before, fold)) << step;
  }
}

TEST(SwarmNetworks, EncodesTheChangesFromAnyOtherValue) {
  RandomNetworkChanges random;
  SwarmNetworks networks, written;
  NetworkState read;
  for (int step = 0; step < kRandomNetworkSteps; ++step) {
    networks = networks.with(random.next());
    if (step % 3 == 0) continue;
    if (networks.data_path_port() != written.data_path_port()) {
      ASSERT_TRUE(read.ParseFromString((written = networks).encoded_state()));
    }
    NetworkChanges changes;
    ASSERT_TRUE(changes.ParseFromString(networks.encoded_changes_since(written)));
    plan::take_changes(read, changes);
    ASSERT_EQ(read.SerializeAsString(), networks.encoded_state()) << step;
    written = step % 5 == 0 ? SwarmNetworks{read} : networks;  // the first shares no task with it
  }
}

}  // namespace
}  // namespace skein
