// What followers of the catalog are told: folded changes are the whole, and nothing is told that did not change.
#include "actors/plan/catalog/catalog_updates.h"

#include <gtest/gtest.h>

#include "actors/plan/catalog/catalog_index.h"

namespace skein::plan {
namespace {

class CatalogUpdatesTest : public testing::Test {
 protected:
  CatalogUpdatesTest() { node("n1", "host", 1); }

  void node(const std::string& id, const std::string& hostname, std::int64_t created,
            NodeStatus::State state = NodeStatus::READY) {
    Node node;
    node.set_id(id);
    node.set_created_at_ns(created);
    node.mutable_description()->set_hostname(hostname);
    node.mutable_status()->set_state(state);
    node.mutable_status()->set_addr("192.0.2." + std::to_string(created));
    updates.set_node(node);
  }
  void service(const std::string& id, const std::vector<std::pair<std::string, std::string>>& labels = {}) {
    Service service;
    service.set_id(id);
    service.mutable_spec()->set_name(id);
    for (const auto& [key, value] : labels) {
      Label& label = *service.mutable_spec()->add_labels();
      label.set_key(key);
      label.set_value(value);
    }
    PortConfig& port = *service.mutable_endpoint()->add_ports();
    port.set_target_port(80);
    port.set_published_port(8080);
    updates.set_service(service);
  }
  void task(const std::string& id, const std::string& of, TaskState state, bool checked = false,
            TaskState desired = TASK_RUNNING) {
    auto spec = std::make_shared<SpecVersion>();
    spec->mutable_spec()->set_name(of);
    spec->mutable_spec()->mutable_task()->mutable_container()->set_image("team/web:1");
    if (checked) spec->mutable_spec()->mutable_task()->mutable_container()->mutable_healthcheck()->add_test("CMD");
    Task task;
    task.set_id(id);
    task.set_service_id(of);
    task.set_node_id("n1");
    task.set_slot(1);
    task.set_desired(desired);
    task.mutable_status()->set_state(state);
    TaskNetwork& network = *task.add_networks();
    network.add_addresses("10.0.0.7/24");
    updates.set_task(task, spec);
  }
  static CatalogReport report(const std::vector<std::string>& ids, bool complete) {
    CatalogReport report;
    report.set_complete(complete);
    for (const std::string& id : ids) {
      CatalogContainer& container = *report.add_containers();
      container.set_id(id);
      container.add_services()->set_name(id);
    }
    return report;
  }

  CatalogUpdates updates;
};

TEST_F(CatalogUpdatesTest, ATaskIsThereWhileItIsToRun) {
  service("web");
  task("t1", "web", TASK_PREPARING);
  EXPECT_TRUE(updates.take().containers().empty());
  task("t1", "web", TASK_RUNNING);
  const CatalogChanges begun = updates.take();
  ASSERT_EQ(begun.containers_size(), 1);
  EXPECT_EQ(begun.containers(0).name(), "web.1.t1");
  EXPECT_EQ(begun.containers(0).own_address(), "10.0.0.7");
  EXPECT_TRUE(begun.containers(0).passing());
  ASSERT_EQ(begun.containers(0).services_size(), 1);
  EXPECT_EQ(begun.containers(0).services(0).name(), "web");
  EXPECT_EQ(begun.containers(0).services(0).port(), 8080U);
  task("t1", "web", TASK_RUNNING, false, TASK_SHUTDOWN);
  const CatalogChanges ended = updates.take();
  ASSERT_EQ(ended.containers_gone_size(), 1);
  EXPECT_EQ(ended.containers_gone(0), "t1");
}

TEST_F(CatalogUpdatesTest, OneWithAHealthCheckIsCriticalUntilThatSucceeds) {
  service("web");
  task("t1", "web", TASK_STARTING, true);
  const CatalogChanges begun = updates.take();
  ASSERT_EQ(begun.containers_size(), 1);
  EXPECT_FALSE(begun.containers(0).passing());
  EXPECT_EQ(begun.containers(0).health(), "starting");
  task("t2", "web", TASK_STARTING, false);
  EXPECT_TRUE(updates.take().containers().empty());
}

TEST_F(CatalogUpdatesTest, ImagesOfTasksSetNamesAndHealthChecksWhichTheServiceOverrides) {
  service("web");
  task("t1", "web", TASK_STARTING);
  EXPECT_TRUE(updates.take().containers().empty());
  CatalogReport report;
  CatalogImage& image = *report.add_images();
  image.set_task_id("t1");
  image.add_variables("SERVICE_NAME=shop");
  image.add_variables("SERVICE_TAGS=v1");
  image.set_health_check(true);
  updates.reported("n2", report);  // another node, which does not run the task
  EXPECT_TRUE(updates.take().containers().empty());
  updates.reported("n1", report);
  const CatalogChanges starting = updates.take();
  ASSERT_EQ(starting.containers_size(), 1);
  EXPECT_EQ(starting.containers(0).health(), "starting");
  EXPECT_EQ(starting.containers(0).services(0).name(), "shop");
  service("web", {{"SERVICE_NAME", "store"}});
  task("t1", "web", TASK_RUNNING);
  const CatalogChanges healthy = updates.take();
  ASSERT_EQ(healthy.containers_size(), 1);
  EXPECT_EQ(healthy.containers(0).health(), "healthy");
  EXPECT_EQ(healthy.containers(0).services(0).name(), "store");
  EXPECT_EQ(healthy.containers(0).services(0).tags(0), "v1");
}

TEST_F(CatalogUpdatesTest, TasksAreToldAgainWithTheFirstReportOfTheirNode) {
  service("web");
  task("t1", "web", TASK_RUNNING);
  updates.take();
  updates.reported("n1", report({}, true));
  EXPECT_EQ(updates.take().containers_size(), 1);
  updates.reported("n1", report({}, true));
  EXPECT_EQ(updates.take().containers_size(), 0);
}

TEST_F(CatalogUpdatesTest, WhatIsToldAgainIsNoNews) {
  service("web");
  task("t1", "web", TASK_RUNNING);
  updates.take();
  node("n1", "host", 1);
  service("web");
  task("t1", "web", TASK_RUNNING);
  EXPECT_FALSE(has_news(updates.take()));
}

TEST_F(CatalogUpdatesTest, LabelsOfAServiceNameItsTasksAlsoWhileTheyRun) {
  service("web");
  task("t1", "web", TASK_RUNNING);
  updates.take();
  service("web", {{"SERVICE_NAME", "shop"}});
  const CatalogChanges changes = updates.take();
  ASSERT_EQ(changes.containers_size(), 1);
  EXPECT_EQ(changes.containers(0).services(0).name(), "shop");
  service("web", {{"SERVICE_IGNORE", "1"}});
  EXPECT_EQ(updates.take().containers_gone_size(), 1);
}

TEST_F(CatalogUpdatesTest, NodesOfOneHostNameHaveDifferentNamesAndTheOldestHasItAlone) {
  node("n2-with-a-long-id", "host", 2);
  const CatalogChanges changes = updates.take();
  ASSERT_EQ(changes.nodes_size(), 2);
  EXPECT_EQ(changes.nodes(0).name(), "host");
  EXPECT_EQ(changes.nodes(1).name(), "host-n2-with-");
  updates.node_gone("n1");
  const CatalogChanges left = updates.take();
  EXPECT_EQ(left.nodes_gone_size(), 1);
  ASSERT_EQ(left.nodes_size(), 1);
  EXPECT_EQ(left.nodes(0).name(), "host");
}

TEST_F(CatalogUpdatesTest, ContainersThatANodeReportsAreItsOwnAndGoWhenItDoesNotNameThemAgain) {
  updates.take();
  EXPECT_EQ(updates.whole().unreported_size(), 1);
  updates.reported("n1", report({"a", "b"}, true));
  const CatalogChanges first = updates.take();
  EXPECT_EQ(first.reported_size(), 1);
  ASSERT_EQ(first.containers_size(), 2);
  EXPECT_EQ(first.containers(0).id(), "n1/a");
  EXPECT_EQ(first.containers(0).node_id(), "n1");
  EXPECT_TRUE(first.containers(0).standalone());
  updates.reported("n1", report({"b"}, true));
  const CatalogChanges second = updates.take();
  EXPECT_EQ(second.containers_size(), 0);
  ASSERT_EQ(second.containers_gone_size(), 1);
  EXPECT_EQ(second.containers_gone(0), "n1/a");
  EXPECT_EQ(updates.whole().unreported_size(), 0);
  EXPECT_EQ(updates.whole().containers_size(), 1);
}

TEST_F(CatalogUpdatesTest, ReportsAreBounded) {
  CatalogReport large = report({"a"}, true);
  large.mutable_containers(0)->set_name(std::string(CatalogUpdates::kContainerBytesMax, 'x'));
  updates.reported("n1", large);
  std::vector<std::string> ids;
  for (std::size_t i = 0; i <= CatalogUpdates::kReportedMax; ++i) ids.push_back(std::to_string(i));
  updates.reported("n1", report(ids, false));
  EXPECT_EQ(updates.take().containers_size(), static_cast<int>(CatalogUpdates::kReportedMax));
}

TEST_F(CatalogUpdatesTest, TheLogIsForgottenAndReportsAreKept) {
  service("web");
  task("t1", "web", TASK_RUNNING);
  updates.reported("n1", report({"a"}, true));
  updates.forget_log();
  EXPECT_FALSE(has_news(updates.take()));
  EXPECT_EQ(updates.whole().containers_size(), 1);
}

TEST(CatalogIndex, GrowsAlsoBetweenRecordsAndAcrossLeaders) {
  CatalogIndex first;
  const std::uint64_t a = first.next(10);
  const std::uint64_t b = first.next(10);
  const std::uint64_t c = first.next(11);
  EXPECT_LT(a, b);
  EXPECT_LT(b, c);
  CatalogIndex second;  // of the next leader, whose term has begun with a record
  EXPECT_GT(second.next(12), c);
}

TEST(CatalogParts, HoldEverythingOnceAndSayThatMoreComes) {
  CatalogChanges changes;
  changes.set_complete(true);
  changes.set_index(7);
  for (int i = 0; i < 10; ++i) changes.add_containers()->set_id(std::string(100, 'x') + std::to_string(i));
  const std::vector<CatalogChanges> parts = in_parts(changes, 350);
  ASSERT_EQ(parts.size(), 4U);
  CatalogChanges joined;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    EXPECT_EQ(parts[i].more(), i + 1 < parts.size());
    EXPECT_EQ(parts[i].index(), 7U);
    joined.MergeFrom(parts[i]);
  }
  EXPECT_EQ(joined.containers_size(), 10);
  EXPECT_TRUE(parts[0].complete());
  EXPECT_FALSE(parts[1].complete());
}

}  // namespace
}  // namespace skein::plan
