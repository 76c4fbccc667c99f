// What nodes are told of networks, case by case.
#include <gtest/gtest.h>

#include "tests/actors/plan/news_world.h"

namespace skein::plan {
namespace {

std::string ids(const auto& list) {
  std::string text;
  for (const auto& one : list) text += (text.empty() ? "" : " ") + one.id();
  return text;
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
  world.notify(news);
  for (const char* id : {"1", "2", "3"}) news.listen(id);
  news.take();
  world.task("d2", "db", "2", TASK_ASSIGNED);
  news.set_task(world.tasks["d2"], world.spec_of(world.tasks["d2"]));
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
    world.notify(news);
    news.listen("1");
    news.take();
    news.hold_joins(true);
    world.node("4");
    news.set_node(world.nodes["4"]);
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
  news.set_task(world.tasks["d4"], world.spec_of(world.tasks["d4"]));
  EXPECT_EQ(ids(told_to(news, "1").nodes()), "4");
}

TEST_F(HeldJoinsTest, ARemovalDoesNotWait) {
  news.node_gone("2");
  EXPECT_EQ(told_to(news, "1").nodes_gone_size(), 1);
}

TEST_F(NetworkUpdatesTest, NodesThatAreOnTheSameNetworksAreToldTheSameOnce) {
  for (const char* id : {"1", "2"}) world.task("d" + std::string{id}, "db", id, TASK_RUNNING);
  NetworkUpdates news;
  world.notify(news);
  for (const char* id : {"1", "2", "3"}) news.listen(id);
  const auto whole = news.take();
  ASSERT_EQ(whole.size(), 2U);
  EXPECT_EQ(whole[0].node_ids, (std::vector<std::string>{"1", "2"}));
  EXPECT_EQ(whole[1].node_ids, std::vector<std::string>{"3"});
  world.node("4");
  news.set_node(world.nodes["4"]);
  const auto more = news.take();
  ASSERT_EQ(more.size(), 1U) << "this concerns all, whatever their networks";
  EXPECT_EQ(ids(changes_of(more[0]).nodes()), "4");
  EXPECT_FALSE(changes_of(more[0]).complete());
}

TEST_F(NetworkUpdatesTest, ANodeThatIsDownIsToldTheWholeWhenItIsBack) {
  NetworkUpdates news;
  world.notify(news);
  news.listen("1");
  news.take();
  world.node("1", true);
  news.set_node(world.nodes["1"]);
  world.task("w2", "web", "2", TASK_RUNNING);
  news.set_task(world.tasks["w2"], world.spec_of(world.tasks["w2"]));
  news.listen("1");  // its new session is open before the log says that it is back
  EXPECT_TRUE(news.take().empty());
  world.node("1");
  news.set_node(world.nodes["1"]);
  const NetworkChanges told = told_to(news, "1");
  EXPECT_TRUE(told.complete());
  EXPECT_EQ(ids(told.tasks()), "w2");
}

TEST_F(NetworkUpdatesTest, TheTasksOfANodeThatIsDownAreWithdrawnOnce) {
  world.task("d1", "db", "1", TASK_RUNNING);
  world.task("d2", "db", "2", TASK_RUNNING);
  NetworkUpdates news;
  world.notify(news);
  news.listen("1");
  news.take();
  world.node("2", true);
  news.set_node(world.nodes["2"]);
  const NetworkChanges told = told_to(news, "1");
  ASSERT_EQ(told.tasks_gone_size(), 1);
  EXPECT_EQ(told.tasks_gone(0), "d2");
  world.tasks["d2"].set_desired(TASK_SHUTDOWN);
  news.set_task(world.tasks["d2"], world.spec_of(world.tasks["d2"]));
  EXPECT_TRUE(news.take().empty());
}

TEST_F(NetworkUpdatesTest, WhoWasOnARemovedNetworkHearsOfIt) {
  world.task("d1", "db", "1", TASK_RUNNING);
  NetworkUpdates news;
  world.notify(news);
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
  news.set_network(world.networks["ingress"]);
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
  world.notify(news);
  news.listen("3");
  const NetworkChanges first = told_to(news, "3");
  EXPECT_TRUE(first.tasks(0).serving());
  EXPECT_FALSE(first.tasks(1).serving());
  canary.set_percent(10);
  news.set_service(world.services["web"]);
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
  world.notify(news);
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
  world.notify(news);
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

TEST_F(NetworkUpdatesTest, OtherAliasesOfAContainerDoNotRepeatItsNetwork) {
  AttachedContainer& tool = *world.nodes["2"].add_attached();
  tool.set_id("c1");
  tool.add_networks()->set_network_id("back");
  tool.mutable_networks(0)->add_addresses("10.0.1.9/24");
  world.task("d1", "db", "1", TASK_RUNNING);
  NetworkUpdates news;
  world.notify(news);
  news.listen("2");
  NetworkState state;
  take_changes(state, told_to(news, "2"));

  tool.mutable_networks(0)->add_aliases("store");
  news.set_node(world.nodes["2"]);
  const NetworkChanges changes = told_to(news, "2");
  EXPECT_EQ(ids(changes.tasks()), "c1");
  take_changes(state, changes);
  EXPECT_EQ(state.ShortDebugString(), whole(world, "2").ShortDebugString());
}

TEST_F(NetworkUpdatesTest, ANewLeaderSendsOnlyTheTasksOfNetworksThatHaveChanged) {
  world.task("w1", "web", "1", TASK_RUNNING);
  world.task("d1", "db", "1", TASK_RUNNING);
  world.task("d2", "db", "2", TASK_RUNNING);
  NetworkState state;
  HeldDigests held;
  const auto from_new_leader = [&] {
    NetworkUpdates news;
    world.notify(news);
    news.listen("1", held.offer());
    NetworkChanges changes = told_to(news, "1");
    EXPECT_TRUE(held.follow(changes));
    take_changes(state, changes);
    EXPECT_EQ(state.ShortDebugString(), whole(world, "1").ShortDebugString());
    return changes;
  };
  EXPECT_EQ(ids(from_new_leader().tasks()), "w1 d1 d2");
  const NetworkChanges unchanged = from_new_leader();
  EXPECT_EQ(ids(unchanged.tasks()), "");
  world.nodes["2"].mutable_status()->set_state(NodeStatus::DISCONNECTED);
  EXPECT_EQ(ids(from_new_leader().tasks()), "d1 d2");
  EXPECT_EQ(ids(from_new_leader().tasks()), "");

  EXPECT_FALSE(held.follow(unchanged)) << "it was made for an earlier session";
  EXPECT_EQ(ids(from_new_leader().tasks()), "w1 d1 d2");
  NetworkChanges of_release_02;
  of_release_02.set_complete(true);
  EXPECT_TRUE(held.follow(of_release_02));
  EXPECT_TRUE(held.offer().empty());
}

}  // namespace
}  // namespace skein::plan
