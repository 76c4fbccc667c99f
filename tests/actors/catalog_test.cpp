// The catalog on its way from the log to nodes that follow it, over sessions that break and leaders that change.
#include <gtest/gtest.h>

#include <map>

#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

// What a node was told, folded by id as runtime/catalog does; its own containers are the test's.
struct NotedFeed final : CatalogFeed {
  explicit NotedFeed(bool its_follows) : wants{its_follows} {}
  bool follows() const override { return wants; }
  void told(std::shared_ptr<const CatalogChanges> changes) override {
    indexes.push_back(changes->index());
    if (changes->complete()) {
      containers.clear();
      ++complete;
      unreported = changes->unreported_size();
    }
    for (const CatalogContainer& container : changes->containers()) containers[container.id()] = container;
    for (const std::string& id : changes->containers_gone()) containers.erase(id);
  }
  void leader_lost() override { ++losses; }
  void alone() override {}
  void joined(const std::string&) override {}
  CatalogReport own_containers() const override { return own; }
  void report_to(Report) override {}

  const bool wants;
  CatalogReport own;
  std::map<std::string, CatalogContainer> containers;
  std::vector<std::uint64_t> indexes;
  int complete = 0, losses = 0, unreported = 0;
};

class CatalogTest : public testing::Test {
 protected:
  CatalogTest() {
    node.found();
    follower = std::make_unique<TestAgent>(node, "worker1");
    other = std::make_unique<TestAgent>(node, "worker2");
    begin(*follower, following);
    begin(*other, reporting);
    node.actors.pass(1s);
  }
  ~CatalogTest() override {
    follower->die();
    other->die();
  }
  static void begin(TestAgent& agent, NotedFeed& feed) {
    agent.die();
    agent.catalog = &feed;
    agent.start();
  }
  std::string publish(const std::string& name, std::uint64_t count) {
    return node.create(name, [&](ServiceSpec& spec) {
      replicas(spec, count);
      spec.mutable_task()->mutable_container()->set_image("team/" + name + ":1");
      PortConfig& port = *spec.mutable_endpoint()->add_ports();
      port.set_target_port(80);
      port.set_publish_mode(PortConfig::INGRESS);
    });
  }

  TestNode node;
  NotedFeed following{true}, reporting{false};
  std::unique_ptr<TestAgent> follower, other;
};

TEST_F(CatalogTest, AFollowerIsToldTheWholeThenWhatChangesAndNobodyElseIs) {
  EXPECT_EQ(following.complete, 1);
  const std::string web = publish("web", 3);
  node.create("hidden", [](ServiceSpec& spec) { replicas(spec, 2); });
  node.actors.pass(3s);
  ASSERT_EQ(following.containers.size(), 3U);
  EXPECT_EQ(following.containers.begin()->second.services(0).name(), "web");
  EXPECT_GT(following.containers.begin()->second.services(0).port(), 0U);
  EXPECT_EQ(following.complete, 1);
  EXPECT_TRUE(std::ranges::is_sorted(following.indexes));
  EXPECT_TRUE(reporting.indexes.empty());
  node.remove(web);
  node.actors.pass(3s);
  EXPECT_TRUE(following.containers.empty());
}

TEST_F(CatalogTest, AnIdleClusterTellsNothing) {
  publish("web", 2);
  node.actors.pass(10s);
  const std::size_t before = following.indexes.size();
  node.actors.pass(120s);
  EXPECT_EQ(following.indexes.size(), before);
}

TEST_F(CatalogTest, StandaloneContainersOfOtherNodesAreThereAndSurviveAChangeOfLeader) {
  CatalogReport changed;
  CatalogContainer& container = *changed.add_containers();
  container.set_id("c1");
  container.add_services()->set_name("cache");
  node.actors.notify(other->session, OwnContainersChanged{changed});
  node.actors.pass(100ms);
  EXPECT_TRUE(following.containers.contains("worker2/c1"));
  reporting.own = changed;
  reporting.own.set_complete(true);
  const std::uint64_t before = following.indexes.back();
  node.lose_lead();
  node.regain_lead();
  node.actors.pass(30s);
  EXPECT_GE(following.complete, 2);
  EXPECT_GE(following.losses, 1);
  EXPECT_TRUE(following.containers.contains("worker2/c1"));
  EXPECT_GT(following.indexes.back(), before);
  EXPECT_TRUE(std::ranges::is_sorted(following.indexes));
}

TEST_F(CatalogTest, AFollowerThatComesBackIsToldTheWholeAgain) {
  follower->die();
  publish("web", 2);
  node.actors.pass(2s);
  follower->start();
  node.actors.pass(3s);
  EXPECT_EQ(following.complete, 2);
  EXPECT_EQ(following.containers.size(), 2U);
}

}  // namespace
}  // namespace skein::test
