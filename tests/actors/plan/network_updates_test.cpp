// What nodes are told of networks: folded changes are the whole, whatever happened, and nobody hears what he need not.
#include <gtest/gtest.h>

#include <algorithm>

#include "actors/plan/network/encoded_changes.h"
#include "actors/plan/network/network_fold.h"
#include "actors/plan/network/network_updates.h"
#include "events/base/rng.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

// The part of the log that counts here, and what becomes of it in a NetworkUpdates.
struct NewsWorld {
  std::map<std::string, Node> nodes;
  std::map<std::string, NetworkPtr> networks;
  std::map<std::string, Service> services;
  std::map<std::string, Task> tasks;

  void node(const std::string& id, bool down = false) {
    Node& node = nodes[id];
    node.set_id(id);
    node.mutable_status()->set_addr("192.0.2." + id);
    node.mutable_status()->set_state(down ? NodeStatus::DOWN : NodeStatus::READY);
  }
  void network(const std::string& id) {
    auto network = std::make_shared<Network>();
    network->set_id(id);
    network->mutable_spec()->set_name(id);
    network->mutable_spec()->set_driver("overlay");
    network->mutable_spec()->set_ingress(id == "ingress");
    networks[id] = std::move(network);
  }
  void service(const std::string& id, const std::vector<std::string>& on, bool publishes = false) {
    Service& service = services[id];
    service.set_id(id);
    *service.mutable_previous_spec() = service.spec();
    service.mutable_spec()->Clear();
    service.mutable_spec()->set_name("name-" + id);
    for (const std::string& network : on) service.mutable_spec()->mutable_task()->add_networks()->set_target(network);
    if (publishes) service.mutable_spec()->mutable_endpoint()->add_ports()->set_published_port(80);
    *service.mutable_endpoint()->mutable_ports() = service.spec().endpoint().ports();
  }
  void task(const std::string& id, const std::string& of, const std::string& on_node, TaskState state) {
    Task& task = tasks[id];
    task.set_id(id);
    task.set_service_id(of);
    task.set_slot(1);
    task.set_desired(TASK_RUNNING);
    task.mutable_status()->set_state(state);
    if (!task.node_id().empty()) return;
    task.set_node_id(on_node);
    const Service& service = services.at(of);
    if (!service.spec().endpoint().ports().empty()) attach(task, "ingress");
    for (const auto& attached : service.spec().task().networks()) attach(task, attached.target());
  }
  static void attach(Task& task, const std::string& network) {
    TaskNetwork& attached = *task.add_networks();
    attached.set_network_id(network);
    attached.add_addresses("10.0.0.9/24");
  }
  SpecVersion spec_of(const Task& task) const {
    SpecVersion spec;
    const auto service = services.find(task.service_id());
    if (service != services.end()) *spec.mutable_spec() = service->second.spec();
    spec.mutable_spec()->set_name("name-" + task.service_id());
    return spec;
  }

  // What a new leader would make of it.
  void tell(NetworkUpdates& news) const {
    for (const auto& [id, network] : networks) news.network_is(network);
    for (const auto& [id, node] : nodes) news.node_is(node);
    for (const auto& [id, service] : services) news.service_is(service);
    for (const auto& [id, task] : tasks) news.task_is(task, spec_of(task));
  }
};

std::string ids(const auto& list) {
  std::string text;
  for (const auto& one : list) text += (text.empty() ? "" : " ") + one.id();
  return text;
}

// As another node parses them. The leader's own agent must get the same.
std::vector<NetworkChanges> parts_of(const NetworkTelling& telling) {
  std::vector<NetworkChanges> parts;
  for (const auto& message : network_messages(telling.parts, telling.complete, 0)) {
    const auto parsed = std::make_shared<wire::ToAgent>();
    EXPECT_TRUE(parsed->ParseFromString(message->SerializeAsString()));
    EXPECT_TRUE(same(parsed->networks(), *network_changes_in(message)));
    EXPECT_EQ(network_changes_in(parsed).get(), &parsed->networks());
    parts.push_back(parsed->networks());
  }
  return parts;
}

NetworkChanges changes_of(const NetworkTelling& telling) {
  EXPECT_EQ(telling.parts.size(), 1U);
  return parts_of(telling).at(0);
}

// What one node is told next.
NetworkChanges told_to(NetworkUpdates& news, const std::string& node) {
  for (const NetworkTelling& telling : news.take())
    if (std::count(telling.node_ids.begin(), telling.node_ids.end(), node) == 1) return changes_of(telling);
  return {};
}

NetworkState whole(const NewsWorld& world, const std::string& node) {
  NetworkUpdates news;
  world.tell(news);
  news.listen(node);
  NetworkState state;
  take_changes(state, told_to(news, node));
  return state;
}

class NetworkUpdatesTest : public testing::Test {
 protected:
  NetworkUpdatesTest() {
    for (const char* id : {"1", "2", "3"}) world.node(id);
    for (const char* id : {"ingress", "back", "front"}) world.network(id);
    world.service("web", {"front"}, true);
    world.service("db", {"back"});
  }
  NewsWorld world;
};

TEST_F(NetworkUpdatesTest, ANodeKnowsItsTasksNetworksAndTheIngress) {
  world.task("w1", "web", "1", TASK_RUNNING);
  world.task("d2", "db", "2", TASK_RUNNING);
  const NetworkState first = whole(world, "1");
  EXPECT_EQ(ids(first.networks()), "front ingress");
  EXPECT_EQ(ids(first.services()), "web");
  EXPECT_EQ(ids(first.tasks()), "w1");
  EXPECT_EQ(ids(first.nodes()), "1 2 3");
  const NetworkState second = whole(world, "2");
  EXPECT_EQ(ids(second.networks()), "back ingress");
  EXPECT_EQ(ids(second.tasks()), "d2 w1") << "w1 is on the ingress network, which every node carries";
  const NetworkState third = whole(world, "3");
  EXPECT_EQ(ids(third.networks()), "ingress");
  EXPECT_EQ(ids(third.services()), "web");
}

TEST_F(NetworkUpdatesTest, AChangeTouchesOnlyTheNodesItConcerns) {
  world.task("d1", "db", "1", TASK_RUNNING);
  NetworkUpdates news;
  world.tell(news);
  for (const char* id : {"1", "2", "3"}) news.listen(id);
  news.take();
  world.task("d2", "db", "2", TASK_ASSIGNED);
  news.task_is(world.tasks["d2"], world.spec_of(world.tasks["d2"]));
  const auto told = news.take();
  ASSERT_EQ(told.size(), 2U);
  EXPECT_EQ(told[0].node_ids, std::vector<std::string>{"1"});
  EXPECT_EQ(ids(changes_of(told[0]).tasks()), "d2");
  EXPECT_TRUE(changes_of(told[0]).networks().empty());
  EXPECT_EQ(told[1].node_ids, std::vector<std::string>{"2"});
  EXPECT_EQ(ids(changes_of(told[1]).networks()), "back") << "its first task there: it hears the whole network";
  EXPECT_EQ(ids(changes_of(told[1]).tasks()), "d2 d1");
  EXPECT_TRUE(news.take().empty());
}

class HeldJoinsTest : public NetworkUpdatesTest {
 protected:
  HeldJoinsTest() {
    world.tell(news);
    news.listen("1");
    news.take();
    news.hold_joins(true);
    world.node("4");
    news.node_is(world.nodes["4"]);
    EXPECT_TRUE(news.take().empty());
  }
  NetworkUpdates news;
};

TEST_F(HeldJoinsTest, TheNewNodeKnowsAllBeforeItIsAnnounced) {
  news.listen("4");
  EXPECT_EQ(ids(told_to(news, "4").nodes()), "1 2 3 4");
  news.hold_joins(false);
  EXPECT_EQ(ids(told_to(news, "1").nodes()), "4");
  EXPECT_FALSE(news.has_joins());
}

TEST_F(HeldJoinsTest, ANodeIsAnnouncedWithItsFirstTask) {
  world.task("d4", "db", "4", TASK_ASSIGNED);
  news.task_is(world.tasks["d4"], world.spec_of(world.tasks["d4"]));
  EXPECT_EQ(ids(told_to(news, "1").nodes()), "4");
}

TEST_F(HeldJoinsTest, ARemovalDoesNotWait) {
  news.node_gone("2");
  EXPECT_EQ(told_to(news, "1").nodes_gone_size(), 1);
}

TEST_F(NetworkUpdatesTest, NodesThatAreOnTheSameNetworksAreToldTheSameOnce) {
  for (const char* id : {"1", "2"}) world.task("d" + std::string{id}, "db", id, TASK_RUNNING);
  NetworkUpdates news;
  world.tell(news);
  for (const char* id : {"1", "2", "3"}) news.listen(id);
  const auto whole = news.take();
  ASSERT_EQ(whole.size(), 2U);
  EXPECT_EQ(whole[0].node_ids, (std::vector<std::string>{"1", "2"}));
  EXPECT_EQ(whole[1].node_ids, std::vector<std::string>{"3"});
  world.node("4");
  news.node_is(world.nodes["4"]);
  const auto more = news.take();
  ASSERT_EQ(more.size(), 1U) << "this concerns all, whatever their networks";
  EXPECT_EQ(ids(changes_of(more[0]).nodes()), "4");
  EXPECT_FALSE(changes_of(more[0]).complete());
}

TEST_F(NetworkUpdatesTest, ANodeThatIsDownIsToldTheWholeWhenItIsBack) {
  NetworkUpdates news;
  world.tell(news);
  news.listen("1");
  news.take();
  world.node("1", true);
  news.node_is(world.nodes["1"]);
  world.task("w2", "web", "2", TASK_RUNNING);
  news.task_is(world.tasks["w2"], world.spec_of(world.tasks["w2"]));
  news.listen("1");  // its new session is open before the log says that it is back
  EXPECT_TRUE(news.take().empty());
  world.node("1");
  news.node_is(world.nodes["1"]);
  const NetworkChanges told = told_to(news, "1");
  EXPECT_TRUE(told.complete());
  EXPECT_EQ(ids(told.tasks()), "w2");
}

TEST_F(NetworkUpdatesTest, WhoWasOnARemovedNetworkHearsOfIt) {
  world.task("d1", "db", "1", TASK_RUNNING);
  NetworkUpdates news;
  world.tell(news);
  for (const char* id : {"1", "2"}) news.listen(id);
  news.take();
  news.task_gone("d1");
  news.service_gone("db");
  news.network_gone("back");
  const auto back = news.take();
  ASSERT_EQ(back.size(), 1U);
  EXPECT_EQ(back[0].node_ids, std::vector<std::string>{"1"});
  EXPECT_EQ(changes_of(back[0]).networks_gone(0), "back");
  EXPECT_EQ(changes_of(back[0]).services_gone(0), "db");
  EXPECT_EQ(changes_of(back[0]).tasks_gone(0), "d1");
  news.network_gone("ingress");
  world.network("ingress");
  news.network_is(world.networks["ingress"]);
  news.network_gone("ingress");
  const auto ingress = news.take();
  ASSERT_EQ(ingress.size(), 1U);
  EXPECT_EQ(ingress[0].node_ids, (std::vector<std::string>{"1", "2"})) << "all nodes are on that one";
  EXPECT_EQ(changes_of(ingress[0]).networks_gone(0), "ingress");
}

TEST_F(NetworkUpdatesTest, OnlyWhatRunsAndIsMeantToStayServes) {
  world.task("w1", "web", "1", TASK_STARTING);
  EXPECT_FALSE(whole(world, "3").tasks(0).serving());
  world.task("w1", "web", "1", TASK_RUNNING);
  EXPECT_TRUE(whole(world, "3").tasks(0).serving());
  world.tasks["w1"].set_desired(TASK_SHUTDOWN);
  EXPECT_FALSE(whole(world, "3").tasks(0).serving()) << "it drains";
  world.tasks["w1"].set_desired(TASK_RUNNING);
  world.nodes["1"].mutable_status()->set_state(NodeStatus::DISCONNECTED);
  EXPECT_FALSE(whole(world, "3").tasks(0).serving()) << "its machine does not answer";
  world.node("1", true);
  EXPECT_TRUE(whole(world, "3").tasks().empty()) << "its node is down";
  world.node("1");
  world.task("w1", "web", "1", TASK_FAILED);
  EXPECT_TRUE(whole(world, "3").tasks().empty()) << "it has no address any more";
}

TEST_F(NetworkUpdatesTest, ACanaryWithoutAShareServesNobody) {
  Canary& canary = *world.services["web"].mutable_canary();
  canary.set_active(true);
  canary.set_baseline_version(1);
  for (const char* id : {"w1", "w2"}) world.task(id, "web", "1", TASK_RUNNING);
  world.tasks["w2"].set_spec_version(2);
  NetworkUpdates news;
  world.tell(news);
  news.listen("3");
  const NetworkChanges first = told_to(news, "3");
  EXPECT_TRUE(first.tasks(0).serving());
  EXPECT_FALSE(first.tasks(1).serving());
  canary.set_percent(10);
  news.service_is(world.services["web"]);
  const NetworkChanges second = told_to(news, "3");
  ASSERT_EQ(ids(second.tasks()), "w2");
  EXPECT_TRUE(second.tasks(0).serving());
}

TEST_F(NetworkUpdatesTest, KeysAreToldToThoseWhoNeedThem) {
  auto vault = std::make_shared<Network>(*world.networks["back"]);
  vault->mutable_spec()->add_driver_options()->set_key("encrypted");
  world.networks["back"] = vault;
  world.task("d1", "db", "1", TASK_RUNNING);
  world.task("w2", "web", "2", TASK_RUNNING);
  NetworkUpdates news;
  world.tell(news);
  NetworkKey key;
  key.set_number(1);
  news.keys_are({key});
  news.listen("1");
  EXPECT_EQ(told_to(news, "1").keys_size(), 1);
  news.listen("2");
  EXPECT_EQ(told_to(news, "2").keys_size(), 0);
  key.set_number(2);
  news.keys_are({key});
  const auto told = news.take();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_EQ(told[0].node_ids, std::vector<std::string>{"1"});
  EXPECT_EQ(changes_of(told[0]).keys(0).number(), 2U);
}

TEST_F(NetworkUpdatesTest, ALargeStateComesInPartsThatMakeTheWhole) {
  for (int i = 0; i < 100; ++i) world.task("t" + std::to_string(i), "web", "1", TASK_RUNNING);
  NetworkUpdates news;
  world.tell(news);
  news.listen("1");
  NetworkState state;
  const std::vector<NetworkChanges> parts = parts_of(news.take(1000).at(0));
  ASSERT_GT(parts.size(), 3U);
  for (const NetworkChanges& part : parts) {
    EXPECT_LE(part.ByteSizeLong(), 1004U);  // with `complete` and `more`
    EXPECT_EQ(part.complete(), &part == &parts.front());
    EXPECT_EQ(part.more(), &part != &parts.back());
    take_changes(state, part);
  }
  EXPECT_EQ(state.ShortDebugString(), whole(world, "1").ShortDebugString());
}

TEST_F(NetworkUpdatesTest, ATaskIsKnownByItsNames) {
  world.services["web"].mutable_spec()->mutable_task()->mutable_container()->set_hostname("host");
  world.task("w1", "web", "1", TASK_RUNNING);
  const std::string container(64, 'f');
  world.tasks["w1"].mutable_status()->set_container_id(container);
  const NetworkState state = whole(world, "1");
  EXPECT_EQ(state.tasks(0).name(), "name-web.1.w1");
  EXPECT_EQ(std::vector<std::string>(state.tasks(0).names().begin(), state.tasks(0).names().end()),
            (std::vector<std::string>{"host", container, "ffffffffffff"}));
}

TEST_F(NetworkUpdatesTest, AContainerOfOneNodeIsKnownLikeATaskWithoutAService) {
  AttachedContainer& tool = *world.nodes["2"].add_attached();
  tool.set_id("c1");
  tool.set_name("tool");
  tool.add_networks()->set_network_id("front");
  tool.mutable_networks(0)->add_addresses("10.0.1.9/24");
  tool.mutable_networks(0)->add_aliases("store");
  world.task("w1", "web", "1", TASK_RUNNING);
  const NetworkState told = whole(world, "1");
  ASSERT_EQ(told.tasks_size(), 2);
  EXPECT_EQ(told.tasks(0).name(), "tool");
  EXPECT_EQ(told.tasks(0).names(0), "store");
  EXPECT_EQ(told.tasks(0).service_id(), "");
  EXPECT_TRUE(told.tasks(0).serving());
  EXPECT_EQ(whole(world, "2").networks_size(), 2) << "its node is on that network, too";
  EXPECT_EQ(ids(whole(world, "3").tasks()), "w1") << "that one is on the ingress network, where all nodes are";
}

// Random histories: every node folds what it is told, and always ends where a new leader would start it.
class NewsHistory {
 public:
  explicit NewsHistory(std::uint64_t seed) : rng_{seed} {
    for (const char* id : {"ingress", "n1", "n2", "n3"}) change_network(id);
  }

  void step() {
    const std::string node = std::to_string(rng_.below(4));
    const std::string service = "s" + std::to_string(rng_.below(5));
    const std::string task = "t" + std::to_string(rng_.below(12));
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
    for (const NetworkTelling& telling : news_.take())
      for (const std::string& node : telling.node_ids) take_changes(known_[node], changes_of(telling));
    for (const auto& [node, state] : known_) {
      if (world_.nodes.at(node).status().state() == NodeStatus::DOWN) continue;  // told when it is back
      ASSERT_EQ(state.ShortDebugString(), whole(world_, node).ShortDebugString()) << what << ", node " << node;
    }
  }

 private:
  void change_network(const std::string& id) {
    world_.network(id);
    news_.network_is(world_.networks[id]);
  }
  void change_node(const std::string& id) {
    const auto on_it = [&](const auto& task) { return task.second.node_id() == id; };
    if (world_.nodes.contains(id) && rng_.below(3) == 0) {
      for (const auto& [task, state] : world_.tasks)
        if (on_it(std::pair{task, state})) news_.task_gone(task);
      std::erase_if(world_.tasks, on_it);
      world_.nodes.erase(id);
      known_.erase(id);
      return news_.node_gone(id);
    }
    world_.node(id, rng_.below(2) == 0);
    world_.nodes[id].clear_attached();
    for (const char* container : {"a", "b"}) attach_perhaps(world_.nodes[id], id + container);
    news_.node_is(world_.nodes[id]);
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
      return news_.service_gone(id);
    }
    std::vector<std::string> on;
    for (const char* network : {"n1", "n2", "n3"})
      if (rng_.below(2) == 0) on.emplace_back(network);
    world_.service(id, on, rng_.below(3) == 0);
    news_.service_is(world_.services[id]);
  }
  void change_task(const std::string& id, const std::string& service, const std::string& node) {
    const auto known = world_.tasks.find(id);
    if (known == world_.tasks.end()) {
      if (!world_.services.contains(service) || !world_.nodes.contains(node)) return;
      world_.task(id, service, node, TASK_ASSIGNED);
    } else if (rng_.below(4) == 0) {
      world_.tasks.erase(known);
      return news_.task_gone(id);
    } else {
      known->second.mutable_status()->set_state(rng_.below(2) == 0 ? TASK_RUNNING : TASK_FAILED);
    }
    news_.task_is(world_.tasks[id], world_.spec_of(world_.tasks[id]));
  }
  void listen(const std::string& node) {
    if (!world_.nodes.contains(node)) return;
    news_.listen(node);
  }

  SeededRng rng_;
  NewsWorld world_;
  NetworkUpdates news_;
  std::map<std::string, NetworkState> known_;
};

TEST(NetworkUpdatesProperty, FoldedChangesAreTheWhole) {
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    NewsHistory history{seed};
    for (int i = 0; i < 150; ++i) {
      history.step();
      if (i % 3 != 0) continue;  // changes gather
      history.check("seed " + std::to_string(seed) + " step " + std::to_string(i));
      if (testing::Test::HasFatalFailure()) return;
    }
  }
}

}  // namespace
}  // namespace skein::plan
