// What the leader tells entry nodes, and when it lets a task stop.
#include "actors/plan/route/route_updates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>

#include "actors/plan/route/entry_nodes.h"
#include "actors/plan/route/route_weights.h"
#include "events/domain/entry_label.h"
#include "events/domain/settings.h"

namespace skein::plan {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// States that change at random, and the hosts with their tasks that follow from them.
class RandomRoutes {
 public:
  explicit RandomRoutes(unsigned seed) : random_{seed} {
    auto ingress = std::make_shared<Network>();
    ingress->set_id("ingress");
    ingress->mutable_spec()->set_ingress(true);
    updates.set_object({Aggregate::network, NetworkPtr{ingress}}, false);
  }

  void change() {
    const unsigned what = below(4);
    what == 0 ? change_service() : what == 1 ? change_node() : change_task();
  }

  std::map<std::string, std::set<std::string>> expected() const {
    std::map<std::string, std::set<std::string>> tasks;
    for (const auto& [id, host] : hosts_) tasks[host];
    for (const auto& [id, task] : tasks_)
      if (hosts_.contains(task->service_id()) && task->status().state() == TASK_RUNNING &&
          task->desired() == TASK_RUNNING && !down_.contains(task->node_id()))
        tasks[hosts_.at(task->service_id())].insert(id);
    return tasks;
  }

  RouteUpdates updates{[](const std::string&) -> Result<Payload> { return Payload{}; }};

 private:
  unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }

  void change_service() {
    auto service = std::make_shared<Service>();
    service->set_id("s" + std::to_string(below(3)));
    const std::string host = service->id() + "." + std::to_string(below(2));
    const bool is_routed = below(4) != 0;
    const bool removed = below(8) == 0;
    for (const auto& [key, value] : std::map<std::string, std::string>{{"host", host}, {"port", "80"}}) {
      Label& label = *service->mutable_spec()->add_labels();
      label.set_key((is_routed ? "skein.http." : "other.") + key);
      label.set_value(value);
    }
    is_routed && !removed ? void(hosts_[service->id()] = host) : void(hosts_.erase(service->id()));
    if (!updates.set_service(service, removed)) return;
    for (const auto& [id, task] : tasks_)
      if (task->service_id() == service->id()) updates.set_task(task, spec_, false);
  }

  void change_node() {
    Node node;
    node.set_id("n" + std::to_string(below(3)));
    node.mutable_status()->set_state(below(3) == 0 ? NodeStatus::DISCONNECTED : NodeStatus::READY);
    node.status().state() == NodeStatus::READY ? void(down_.erase(node.id())) : void(down_.insert(node.id()));
    updates.set_node(node, false);
  }

  void change_task() {
    const unsigned number = below(12);
    auto task = std::make_shared<Task>();
    task->set_id("t" + std::to_string(number));
    task->set_service_id("s" + std::to_string(number % 3));
    task->set_node_id("n" + std::to_string(number / 4));
    task->set_desired(below(4) == 0 ? TASK_SHUTDOWN : TASK_RUNNING);
    task->mutable_status()->set_state(below(4) == 0 ? TASK_FAILED : TASK_RUNNING);
    task->add_networks()->set_network_id("ingress");
    task->mutable_networks(0)->add_addresses("10.255.0.9/16");
    const bool removed = below(8) == 0;
    removed ? void(tasks_.erase(task->id())) : void(tasks_[task->id()] = task);
    updates.set_task(task, spec_, removed);
  }

  std::mt19937 random_;
  SpecPtr spec_ = std::make_shared<SpecVersion>();
  std::map<std::string, std::string> hosts_;
  std::map<std::string, TaskPtr> tasks_;
  std::set<std::string> down_;
};

std::map<std::string, std::set<std::string>> tasks_by_host(const std::map<std::string, EntryRoute>& routes) {
  std::map<std::string, std::set<std::string>> tasks;
  for (const auto& [key, route] : routes) {
    std::set<std::string>& ids = tasks[route.spec().hosts(0)];
    for (const RouteTarget& target : route.targets()) ids.insert(target.task_id());
  }
  return tasks;
}

void fold_routes(RouteChanges changes, std::map<std::string, EntryRoute>& routes) {
  for (const RouteChanges& part : in_parts(std::move(changes), 1)) {
    for (const std::string& key : part.routes_gone()) routes.erase(key);
    for (const EntryRoute& route : part.routes()) routes[route.key()] = route;
  }
}

TEST(RouteUpdates, TheChangesAndTheWholeNameTheTasksThatServe) {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    RandomRoutes world{seed};
    std::map<std::string, EntryRoute> folded;
    for (unsigned step = 0; step < 100; ++step) {
      for (unsigned i = 0; i <= step % 3; ++i) world.change();
      fold_routes(world.updates.take(), folded);
      std::map<std::string, EntryRoute> whole;
      fold_routes(world.updates.whole(), whole);
      ASSERT_EQ(tasks_by_host(folded), world.expected()) << "seed " << seed << ", step " << step;
      ASSERT_EQ(tasks_by_host(whole), world.expected());
      ASSERT_FALSE(has_news(world.updates.take()));
    }
  }
}

TEST(RouteWeights, GiveTheNewTasksTheirShare) {
  for (const unsigned percent : {0U, 1U, 10U, 50U, 99U, 100U}) {
    for (const std::size_t old_tasks : {1U, 3U, 40U}) {
      const std::size_t new_tasks = std::max<std::size_t>(1, old_tasks * percent / 100);
      const RouteWeights weights = route_weights(percent, new_tasks, old_tasks);
      const auto to_new = static_cast<double>(weights.of_new * new_tasks);
      EXPECT_NEAR(100 * to_new / (to_new + static_cast<double>(weights.of_old * old_tasks)), percent, 0.2);
    }
  }
}

TEST(RouteUsers, OnlyHashesThatTheProxyCanCheckQuicklyAreAccepted) {
  const std::string bcrypt = std::string(53, 'a');
  EXPECT_TRUE(parse_route_users("ann:$2y$05$" + bcrypt + "\r\n\r\nbob@x:$6$rounds=9000$salt$hash"));
  for (const std::string& hash : {"$2y$14$" + bcrypt, std::string{"$apr1$a$b"}, std::string{"{SHA}abc"},
                                  std::string{"$6$rounds=999999999$s$h"}, std::string{"$6$s$h groups x"}})
    EXPECT_THAT(parse_route_users("# users\nann:" + hash).refusal().text, HasSubstr("line 2: "));
  EXPECT_FALSE(parse_route_users(""));
}

TEST(EntryNodes, TheLabelsOfAnUpgradeChangeNoNodesPart) {
  Cluster upgraded;
  for (const Event& event : settings::complete(upgraded, false).events)
    settings::evolve(*upgraded.mutable_spec(), event.setting_changed());
  ASSERT_EQ(route::entry_rule(upgraded.spec(), true), route::EntryRule::managers);
  for (const bool any_has_label : {false, true})
    for (const NodeRole role : {MANAGER, WORKER}) {
      const route::EntryRule before = route::entry_rule({}, any_has_label);
      Node node;
      node.set_role(role);
      EXPECT_EQ(route::is_entry_node(node, route::EntryRule::managers), role == MANAGER);
      *node.mutable_spec() = route::labelled_for_upgrade(node, before).value_or(node.spec());
      EXPECT_FALSE(route::has_entry_label(node.spec())) << "that would change the rule for the next node";
      for (const route::EntryRule rule : {before, route::EntryRule::managers})
        EXPECT_EQ(route::is_entry_node(node, rule), !any_has_label);
    }
}

TEST(EntryNodes, ATaskIsDrainedWhenEveryProxyThatMayRunHasFinishedWithIt) {
  EntryNodes entries;
  entries.set_cluster(std::make_shared<Cluster>());
  const auto set_node = [&entries](const char* id, NodeStatus::State state) {
    auto node = std::make_shared<Node>();
    node->set_id(id);
    node->mutable_status()->set_state(state);
    entries.set_node(node, false);
  };
  set_node("a", NodeStatus::READY);
  set_node("restarting", NodeStatus::READY);
  entries.set_session("a", true);
  EXPECT_THAT(entries.take(1, true, true).whole, ElementsAre("a"));
  EXPECT_THAT(entries.take(2, true, true).changes, ElementsAre("a"));
  RouteReport report;
  report.set_number(2);
  report.add_busy("slow");
  entries.confirm("a", report);
  EXPECT_FALSE(entries.is_drained("quick", 2));
  set_node("restarting", NodeStatus::DOWN);
  EXPECT_TRUE(entries.is_drained("quick", 2));
  EXPECT_FALSE(entries.is_drained("slow", 2));
  EXPECT_THAT(entries.take(3, false, true).nothing, ElementsAre("a"));
  EXPECT_FALSE(entries.is_drained("last", 3)) << "it has not confirmed that";
}

}  // namespace
}  // namespace skein::plan
