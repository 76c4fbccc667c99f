// Random histories: every node folds what it is told, and always ends where a new leader would start it.
#include <gtest/gtest.h>

#include <optional>
#include <set>

#include "events/base/rng.h"
#include "tests/actors/plan/news_world.h"

namespace skein::plan {
namespace {

class NewsHistory {
 public:
  explicit NewsHistory(std::uint64_t seed) : rng_{seed} {
    for (const char* id : {"ingress", "n1", "n2", "n3"}) change_network(id);
  }

  void step() {
    const std::string node = std::to_string(rng_.below(4));
    const std::string service = "s" + std::to_string(rng_.below(5));
    const std::string task = "t" + std::to_string(rng_.below(12));
    if (rng_.below(20) == 0) return change_leader();
    switch (rng_.below(8)) {
      case 0:
        return change_node(node);
      case 1:
        return change_service(service);
      case 2:
        return listen(node);
      default:
        return change_task(task, service, node);
    }
  }

  void check(const std::string& what) {
    for (const NetworkTelling& telling : news_->take(1 + rng_.below(400)))
      for (const std::string& node : telling.node_ids) deliver(node, telling);
    for (const auto& [node, state] : known_) {
      if (world_.nodes.at(node).status().state() == NodeStatus::DOWN) continue;  // told when it is back
      if (cut_off_.contains(node)) continue;
      ASSERT_EQ(state.ShortDebugString(), whole(world_, node).ShortDebugString()) << what << ", node " << node;
    }
  }

  int tasks_kept = 0;  // by nodes with a new session

 private:
  // A session may end before any part.
  void deliver(const std::string& node, const NetworkTelling& telling) {
    for (const NetworkChanges& part : parts_of(telling)) {
      if (rng_.below(40) == 0) cut_off_.insert(node);
      if (cut_off_.contains(node)) return;
      ASSERT_TRUE(held_[node].follow(part));
      take_changes(known_[node], part);
      if (part.complete()) tasks_kept += known_[node].tasks_size() - part.tasks_size();
    }
  }
  void change_leader() {
    world_.notify(news_.emplace());
    for (const auto& [id, node] : world_.nodes) listen(id);
  }
  void change_network(const std::string& id) {
    world_.network(id);
    news_->set_network(world_.networks[id]);
  }
  void change_node(const std::string& id) {
    const auto on_it = [&](const auto& task) { return task.second.node_id() == id; };
    if (world_.nodes.contains(id) && rng_.below(3) == 0) {
      for (const auto& [task, state] : world_.tasks)
        if (on_it(std::pair{task, state})) news_->task_gone(task);
      std::erase_if(world_.tasks, on_it);
      world_.nodes.erase(id);
      known_.erase(id);
      held_.erase(id);
      return news_->node_gone(id);
    }
    world_.node(id, rng_.below(2) == 0);
    if (rng_.below(4) == 0) world_.nodes[id].mutable_status()->set_state(NodeStatus::DISCONNECTED);
    world_.nodes[id].clear_attached();
    for (const char* container : {"a", "b"}) attach_perhaps(world_.nodes[id], id + container);
    news_->set_node(world_.nodes[id]);
  }
  // docker run --network
  void attach_perhaps(Node& node, const std::string& id) {
    if (rng_.below(2) == 0) return;
    AttachedContainer& container = *node.add_attached();
    container.set_id(id);
    container.set_name("name-" + id);
    TaskNetwork& network = *container.add_networks();
    network.set_network_id("n" + std::to_string(1 + rng_.below(3)));
    network.add_addresses("10.0.1.9/24");
  }
  void change_service(const std::string& id) {
    if (world_.services.contains(id) && rng_.below(4) == 0) {
      world_.services.erase(id);
      return news_->service_gone(id);
    }
    std::vector<std::string> on;
    for (const char* network : {"n1", "n2", "n3"})
      if (rng_.below(2) == 0) on.emplace_back(network);
    world_.service(id, on, rng_.below(3) == 0);
    news_->set_service(world_.services[id]);
  }
  void change_task(const std::string& id, const std::string& service, const std::string& node) {
    const auto known = world_.tasks.find(id);
    if (known == world_.tasks.end()) {
      if (!world_.services.contains(service) || !world_.nodes.contains(node)) return;
      world_.task(id, service, node, TASK_ASSIGNED);
    } else if (rng_.below(4) == 0) {
      world_.tasks.erase(known);
      return news_->task_gone(id);
    } else {
      known->second.mutable_status()->set_state(rng_.below(2) == 0 ? TASK_RUNNING : TASK_FAILED);
    }
    news_->set_task(world_.tasks[id], world_.spec_of(world_.tasks[id]));
  }
  void listen(const std::string& node) {
    if (!world_.nodes.contains(node)) return;
    cut_off_.erase(node);
    news_->listen(node, held_[node].offer());
  }

  SeededRng rng_;
  NewsWorld world_;
  std::optional<NetworkUpdates> news_{std::in_place};
  std::map<std::string, HeldDigests> held_;
  std::set<std::string> cut_off_;
  std::map<std::string, NetworkState> known_;
};

TEST(NetworkUpdatesProperty, FoldedChangesAreTheWhole) {
  int tasks_kept = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    NewsHistory history{seed};
    for (int i = 0; i < 150; ++i) {
      history.step();
      if (i % 3 != 0) continue;  // changes gather
      history.check("seed " + std::to_string(seed) + " step " + std::to_string(i));
      if (testing::Test::HasFatalFailure()) return;
    }
    tasks_kept += history.tasks_kept;
  }
  EXPECT_GT(tasks_kept, 1000);
}

}  // namespace
}  // namespace skein::plan
