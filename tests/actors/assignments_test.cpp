// What an agent is sent with its tasks, and what it is not: secrets, the log driver, tasks there is no room for.
#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

class AssignmentsTest : public testing::Test {
 protected:
  AssignmentsTest() {
    node.found();
    first.emplace(node, "worker1");
    second.emplace(node, "worker2");
    node.actors.pass(1s);
  }

  std::string create_secret(const std::string& name, const std::string& data) {
    Command command;
    command.mutable_create_secret()->mutable_spec()->set_name(name);
    command.mutable_create_secret()->set_data(data);
    return node.done(std::move(command)).object_id();
  }
  // One task on `first`, which reads the secret `key`.
  std::string create_reader(const std::string& secret_id) {
    const std::string id = node.create("reader", [&](ServiceSpec& spec) {
      replicas(spec, 1);
      spec.mutable_task()->mutable_placement()->add_constraints("node.id==worker1");
      FileReference& key = *spec.mutable_task()->mutable_container()->add_secrets();
      key.set_id(secret_id);
      key.set_name("key");
      key.set_file_name("key");
    });
    node.actors.pass(1s);
    return id;
  }
  void reconnect(TestAgent& agent) {
    agent.die();
    agent.start();
    node.actors.pass(1s);
  }

  TestNode node;
  std::optional<TestAgent> first, second;
};

TEST_F(AssignmentsTest, ASecretGoesWhereATaskNeedsItAndOnlyWhileItDoes) {
  const std::string reader = create_reader(create_secret("key", "open sesame"));
  ASSERT_EQ(first->executor.running(), 1U);
  EXPECT_EQ(first->executor.containers.begin()->second.files.at(0).data, "open sesame");
  EXPECT_TRUE(first->was_sent("open sesame"));
  reconnect(*first);
  EXPECT_TRUE(first->was_sent("open sesame")) << "a new session, and the task runs";
  node.update(reader, [](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->clear_secrets(); });
  node.actors.pass(2s);
  ASSERT_EQ(node.tasks(TASK_SHUTDOWN).size(), 1U);
  reconnect(*first);
  EXPECT_EQ(first->executor.containers.size(), 2U) << "the old one is kept for its logs";
  EXPECT_FALSE(first->was_sent("open sesame")) << "neither with the order to stop nor later";
  EXPECT_FALSE(second->was_sent("open sesame"));
}

TEST_F(AssignmentsTest, WithoutItsSecretATaskDoesNotStartAndSaysWhy) {
  const std::string key = create_secret("key", "open sesame");
  node.read([&](const View& view) { ASSERT_TRUE(node.log.erase_payload(view.secret(key)->spec().payload())); });
  create_reader(key);
  EXPECT_TRUE(first->executor.containers.empty());
  const std::vector<TaskPtr> rejected = node.tasks(TASK_REJECTED);
  ASSERT_FALSE(rejected.empty());
  EXPECT_EQ(rejected.front()->status().error(), "secret key is not available on the manager");
}

TEST_F(AssignmentsTest, TheClustersLogDriverIsForTasksThatNameNone) {
  node.update_cluster([](ClusterSpec& spec) { spec.mutable_default_log_driver()->set_name("journald"); });
  node.create("web", [](ServiceSpec& spec) { replicas(spec, 1); });
  node.create("own", [](ServiceSpec& spec) {
    replicas(spec, 1);
    spec.mutable_task()->mutable_log_driver()->set_name("none");
  });
  node.actors.pass(1s);
  std::map<std::string, std::string> drivers;
  for (const FakeExecutor* executor : {&node.executor, &first->executor, &second->executor})
    for (const auto& [id, container] : executor->containers)
      drivers[container.task->service_name()] = container.task->spec().log_driver().name();
  EXPECT_EQ(drivers, (std::map<std::string, std::string>{{"own", "none"}, {"web", "journald"}}));
}

TEST_F(AssignmentsTest, ANodeThatIsLeftWithLessMemoryGivesUpWhatDoesNotFitAnyMore) {
  node.create("web", [](ServiceSpec& spec) {
    replicas(spec, 2);
    spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
    spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(3LL << 30);
  });
  node.actors.pass(10s);  // until its actor on the leader is at rest
  ASSERT_EQ(first->executor.running(), 1U);
  HelloChanged changed;
  *changed.hello.mutable_description() = described(first->id);
  changed.hello.mutable_description()->mutable_resources()->set_memory_bytes(2LL << 30);
  node.actors.notify(first->session, changed);
  node.actors.pass(10s);
  EXPECT_EQ(first->executor.running(), 0U);
  EXPECT_EQ(second->executor.running(), 2U);
  EXPECT_EQ(node.tasks(TASK_REJECTED).size() + node.tasks(TASK_SHUTDOWN).size(), 1U);
}

}  // namespace
}  // namespace skein::test
