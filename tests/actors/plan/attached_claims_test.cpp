// What a node may say of containers, and what it may not: names and addresses of others are not to be had that way.
#include <gtest/gtest.h>

#include <algorithm>

#include "actors/plan/network/attached_addresses.h"
#include "actors/plan/network/encoded_changes.h"
#include "events/base/clock.h"
#include "tests/support/network_fold.h"

namespace skein::plan {
namespace {

const std::string kContainerId(64, 'a');  // NOLINT(cert-err58-cpp)

class AttachedClaimsTest : public testing::Test {
 protected:
  AttachedClaimsTest() {
    for (const char* id : {"ingress", "back"}) {
      auto network = std::make_shared<Network>();
      network->set_id(id);
      network->mutable_spec()->set_name(id);
      network->mutable_spec()->set_driver("overlay");
      network->mutable_spec()->set_ingress(id == std::string{"ingress"});
      network->mutable_spec()->set_attachable(id == std::string{"back"});
      network->add_ipam()->set_subnet(id == std::string{"back"} ? "10.77.0.0/24" : "10.0.0.0/24");
      news.set_network(network);
      book.set_network(*network);
    }
    for (const char* id : {"honest", "greedy", "other"}) say(id, {});
    spec.mutable_spec()->set_name("web");
    spec.mutable_spec()->mutable_task()->add_networks()->set_target("back");
    Task task;
    task.set_id("victim");
    task.set_service_id("web-id");
    task.set_node_id("honest");
    task.set_desired(TASK_RUNNING);
    task.mutable_status()->set_state(TASK_RUNNING);
    *task.add_networks() = on_back("10.77.0.2/24");
    book.holds("victim", {{"back", "10.77.0.2/24"}}, 1, 0);
    run(task);
  }

  static TaskNetwork on_back(const std::string& address = {}) {
    TaskNetwork network;
    network.set_network_id("back");
    if (!address.empty()) network.add_addresses(address);
    return network;
  }
  static AttachedContainer container(const std::string& id, const std::string& chosen = {}) {
    AttachedContainer one;
    one.set_id(id);
    one.set_name("tool");
    *one.add_networks() = on_back();
    if (!chosen.empty()) one.mutable_networks(0)->add_chosen(chosen);
    return one;
  }
  void run(const Task& task) {
    victim = task;
    news.set_task(task, spec);
  }
  // The log has these containers on the node.
  void say(const std::string& node_id, const std::vector<AttachedContainer>& attached,
           NodeStatus::State state = NodeStatus::READY) {
    Node node;
    node.set_id(node_id);
    node.mutable_status()->set_state(state);
    for (const AttachedContainer& one : attached) *node.add_attached() = one;
    news.set_node(node);
  }
  // Of a node that is told the whole now.
  NetworkState told_to(const std::string& node_id) {
    news.listen(node_id);
    NetworkState state;
    for (const NetworkTelling& telling : news.take())
      if (std::count(telling.node_ids.begin(), telling.node_ids.end(), node_id) == 1)
        for (const auto& message : network_messages(telling.parts, telling.complete, 0))
          take_changes(state, message.whole()->networks());
    return state;
  }
  std::string attach_at(const std::string& node_id, const AttachedContainer& wanted) {
    const auto given = attach(book, news, node_id, wanted);
    return given ? given->at(0).addresses(0) : given.refusal().text;
  }

  AddressBook book;
  NetworkUpdates news;
  SpecVersion spec;
  Task victim;
};

TEST_F(AttachedClaimsTest, ATasksIdGivesNeitherItsAddressNorItsTraffic) {
  const std::string refused =
      "container victim does not belong to this node; if the node has joined again, remove its former entry with "
      "docker node rm";
  EXPECT_EQ(attach_at("greedy", container("victim")), refused);
  EXPECT_EQ(attach_at("honest", container("victim")), refused) << "nor at home";
  AttachedContainer logged = container("victim");
  *logged.mutable_networks(0) = on_back("10.77.0.9/24");
  say("greedy", {logged});  // a manager of an earlier release let it into the log
  say("greedy", {});
  const NetworkState state = told_to("honest");
  ASSERT_EQ(state.tasks_size(), 1);
  EXPECT_EQ(state.tasks(0).node_id(), "honest");
  EXPECT_EQ(state.tasks(0).networks(0).addresses(0), "10.77.0.2/24");
}

TEST_F(AttachedClaimsTest, ATaskReplacesAContainerThatWasLoggedByItsId) {
  news.task_gone("victim");
  AttachedContainer logged = container("victim");
  *logged.mutable_networks(0) = on_back("10.77.0.9/24");
  say("greedy", {logged});
  run(victim);
  say("greedy", {});
  const NetworkState state = told_to("honest");
  ASSERT_EQ(state.tasks_size(), 1);
  EXPECT_EQ(state.tasks(0).node_id(), "honest");
}

TEST_F(AttachedClaimsTest, ContainersOfTwoNodesWithOneIdHaveAnAddressEach) {
  EXPECT_EQ(attach_at("greedy", container("c1")), "10.77.0.3/24");
  EXPECT_EQ(attach_at("other", container("c1")), "10.77.0.4/24");
  EXPECT_EQ(attach_at("greedy", container("c1")), "10.77.0.3/24");
}

TEST_F(AttachedClaimsTest, OnlyTheIdOfAContainerBecomesAName) {
  const auto names = [&](const std::string& reported) {
    victim.mutable_status()->set_container_id(reported);
    run(victim);
    return told_to("honest").tasks(0).names_size();
  };
  EXPECT_EQ(names(kContainerId), 2) << "whole, and its first 12 digits";
  for (const std::string& claimed : {std::string{"db"}, std::string(64, 'x'), kContainerId + "a", std::string(64, 'A')})
    EXPECT_EQ(names(claimed), 0) << claimed;
}

TEST_F(AttachedClaimsTest, TasksOfASilentMachineGetNoNewConnectionsAndStayKnown) {
  EXPECT_TRUE(told_to("other").tasks().empty()) << "it is on no network";
  say("other", {[] {
        AttachedContainer one = container("c1");
        *one.mutable_networks(0) = on_back("10.77.0.9/24");
        return one;
      }()});
  const auto serves = [&] {
    const NetworkState told = told_to("other");
    for (const MeshTask& task : told.tasks())
      if (task.id() == "victim") return task.serving();
    ADD_FAILURE() << "the task is unknown";
    return false;
  };
  EXPECT_TRUE(serves());
  say("honest", {}, NodeStatus::DISCONNECTED);
  EXPECT_FALSE(serves());
  say("honest", {});
  EXPECT_TRUE(serves());
}

TEST_F(AttachedClaimsTest, AChosenAddressIsGivenOrRefusedInDockersWords) {
  EXPECT_EQ(attach_at("other", container("c1", "10.77.0.50")), "10.77.0.50/24");
  EXPECT_EQ(attach_at("other", container("c1", "10.77.0.50")), "10.77.0.50/24") << "asking again changes nothing";
  EXPECT_EQ(attach_at("other", container("c2", "10.77.0.50")), "Address already in use");
  EXPECT_EQ(attach_at("other", container("c2", "10.77.0.2")), "Address already in use") << "the task has it";
  EXPECT_EQ(attach_at("other", container("c2", "10.78.0.2")),
            "no configured subnet or ip-range contain the IP address 10.78.0.2");
  EXPECT_EQ(attach_at("other", container("c2")), "10.77.0.3/24") << "a refusal takes nothing";
}

TEST_F(AttachedClaimsTest, AChosenAddressThatRestsIsWaitedFor) {
  const std::string holder = attached_holder("other", "c1");
  attach_at("other", container("c1", "10.77.0.50"));
  book.holds(holder, {{"back", "10.77.0.50/24"}}, 5, kSecondNs);
  book.holds(holder, {}, 6, kSecondNs);
  const AttachedContainer next = container("c2", "10.77.0.50");
  EXPECT_TRUE(must_wait(book, news, next));
  book.settle(6, 2 * kSecondNs);
  EXPECT_FALSE(must_wait(book, news, next));
  EXPECT_EQ(attach_at("other", next), "10.77.0.50/24");
}

}  // namespace
}  // namespace skein::plan
