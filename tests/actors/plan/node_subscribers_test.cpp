#include "actors/plan/service/node_subscribers.h"

#include <gtest/gtest.h>

namespace skein::plan {
namespace {

// 100 services; service N has the task N on node N.
class NodeSubscribersTest : public testing::Test {
 protected:
  using Ids = std::vector<std::string>;

  NodeSubscribersTest() {
    for (int number = 0; number < 100; ++number) {
      const std::string text = std::to_string(number);
      audience.set_service(replicated("s" + text), false);
      audience.set_task(task_on("t" + text, "s" + text, "n" + text), false);
    }
  }
  static Service replicated(const std::string& id) {
    Service made;
    made.set_id(id);
    made.mutable_spec()->mutable_replicated();
    return made;
  }
  static Task task_on(const std::string& id, const std::string& service_id, const std::string& node_id) {
    Task made;
    made.set_id(id);
    made.set_service_id(service_id);
    made.set_node_id(node_id);
    return made;
  }

  NodeSubscribers audience;
};

TEST_F(NodeSubscribersTest, AServiceHearsOfANodeUntilItsLastTaskThereIsRemoved) {
  EXPECT_EQ(audience.node_changed("new"), Ids{});
  audience.set_task(task_on("t7", "s7", "n7"), false);
  audience.set_task(task_on("second", "s7", "n7"), false);
  EXPECT_EQ(audience.node_changed("n7"), Ids{"s7"});
  audience.set_task(task_on("t7", "s7", "n7"), true);
  EXPECT_EQ(audience.node_changed("n7"), Ids{"s7"});
  audience.set_task(task_on("second", "s7", "n7"), true);
  EXPECT_EQ(audience.node_changed("n7"), Ids{});
}

TEST_F(NodeSubscribersTest, GlobalAndRebalancedServicesHearOfAllNodes) {
  Service global = replicated("global"), rebalanced = replicated("s1");
  global.mutable_spec()->mutable_global();
  Label& label = *rebalanced.mutable_spec()->add_labels();
  label.set_key("skein.rebalance");
  label.set_value("true");
  audience.set_service(global, false);
  audience.set_service(rebalanced, false);
  EXPECT_EQ(audience.node_changed("new"), (Ids{"s1", "global"}));
  audience.set_service(global, true);
  audience.set_service(replicated("s1"), false);
  EXPECT_EQ(audience.node_changed("new"), Ids{});
}

TEST_F(NodeSubscribersTest, ARemovedServiceHearsNothing) {
  audience.set_service(replicated("s7"), true);
  EXPECT_EQ(audience.node_changed("n7"), Ids{});
  EXPECT_FALSE(audience.catch_up("s7"));
}

TEST_F(NodeSubscribersTest, AServiceThatHasMissedChangesGetsOneTable) {
  audience.node_changed("n1");
  audience.node_changed("n2");
  EXPECT_FALSE(audience.catch_up("s2"));
  EXPECT_TRUE(audience.catch_up("s3"));
  EXPECT_FALSE(audience.catch_up("s3"));
}

}  // namespace
}  // namespace skein::plan
