// A volume that a service owns is neither replaced by an empty one nor written twice.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/actors/volume_swarm.h"

namespace skein::test {
namespace {

using testing::HasSubstr;

struct VolumeGuardTest : testing::Test, VolumeSwarm {
  void pin_to(std::size_t machine) {
    spec.mutable_task()->mutable_placement()->clear_constraints();
    spec.mutable_task()->mutable_placement()->add_constraints("node.id==" + swarm.host(machine).id());
  }
  Outcome scale(std::uint64_t replicas) {
    spec.mutable_replicated()->set_replicas(replicas);
    return try_to_deploy();
  }
  // What the tasks of a service are told of the volume, by machine.
  std::map<std::string, std::string> told(const std::string& service) {
    std::map<std::string, std::string> all;
    for (const auto& each : swarm.hosts())
      for (const auto& [id, container] : each->executor.containers)
        if (container.task->service_name() == service)
          for (const AssignedVolumeHome& one : container.task->volume_homes())
            all[each->id()] = one.index() != 0 ? "here" : one.elsewhere();
    return all;
  }
};

TEST_F(VolumeGuardTest, AReaderAndAJobWaitIfTheirConstraintsExcludeTheNode) {
  pin_to(2);
  const std::string first = start();
  pin_to(3);
  spec.set_name("reader");
  mount().set_read_only(true);
  start();
  EXPECT_THAT(why_waiting(), HasSubstr("volume data is on " + first));
  spec.set_name("dump");
  mount().set_read_only(false);
  spec.mutable_replicated_job()->set_total_completions(1);
  spec.mutable_replicated_job()->set_max_concurrent(1);
  start();
  EXPECT_TRUE(running("reader").empty());
  EXPECT_TRUE(running("dump").empty());
  EXPECT_EQ(release(swarm.host(3).id()).code(), 0U);
  pass(2s);
  EXPECT_EQ(running("reader").size(), 1U);
  EXPECT_EQ(running("dump").size(), 1U);
}

TEST_F(VolumeGuardTest, WritersThatCanNeverShareANodeHaveAVolumeEach) {
  pin_to(2);
  start();
  spec.set_name("db2");
  pin_to(3);
  start();
  EXPECT_EQ(running("db2").size(), 1U);
}

TEST_F(VolumeGuardTest, AServiceWithAnotherNameAndNodeWaitsForTheDataOfTheRemovedOne) {
  pin_to(2);
  start();
  remove();
  spec.set_name("postgres");
  pin_to(3);
  start();
  EXPECT_THAT(why_waiting(), HasSubstr("skein volume release --service postgres data"));
}

TEST_F(VolumeGuardTest, TasksThatFollowNoHomeAreToldWhereTheDataIs) {
  pin_to(2);
  const std::string first = start();
  spec.set_name("agent");
  spec.mutable_global();
  spec.mutable_task()->mutable_placement()->set_constraints(0, "node.role==worker");
  start();
  using Told = std::map<std::string, std::string>;
  EXPECT_EQ(told("agent"), (Told{{first, "here"}, {swarm.host(3).id(), first}, {swarm.host(4).id(), first}}));
  spec.set_name("cache");
  set_label(spec, "skein.volumes", "disposable");
  start();
  EXPECT_EQ(told("cache"), (Told{{first, "here"}}));
}

TEST_F(VolumeGuardTest, AnOwnerGetsNoSecondTaskByAnyPath) {
  const std::string first = start();
  const std::string refusal = "service db owns volume data on " + first;
  EXPECT_THAT(scale(2).text(), HasSubstr(refusal));
  EXPECT_EQ(scale(0).code(), 0U);
  EXPECT_THAT(scale(3).text(), HasSubstr("skein volume release --service db data"));
  remove();
  EXPECT_THAT(scale(3).text(), HasSubstr(refusal));
  spec.mutable_global();
  EXPECT_THAT(try_to_deploy().text(), HasSubstr(refusal));
  EXPECT_EQ(release({}, "db").code(), 0U);
  start();
  EXPECT_EQ(running().size(), 3U);
}

TEST_F(VolumeGuardTest, ARollbackDoesNotBringSeveralReplicasBack) {
  EXPECT_EQ(scale(2).code(), 0U);
  pass(2s);
  EXPECT_EQ(scale(1).code(), 0U);
  pass(2s);
  Command command;
  read([&](const View& view) {
    command.mutable_update_service()->set_service_id(view.service_named("db")->id());
    command.mutable_update_service()->set_expected_revision(view.service_named("db")->revision());
  });
  command.mutable_update_service()->set_rollback(true);
  EXPECT_THAT(give(command).text(), HasSubstr("service db owns volume data"));
}

TEST_F(VolumeGuardTest, AServiceThatHasSeveralReplicasBesideItsHomeKeepsScaling) {
  start();
  set_waiting("off");  // as in earlier releases, nothing is refused
  EXPECT_EQ(scale(2).code(), 0U);
  set_waiting("on");
  for (const std::uint64_t replicas : {3U, 0U, 3U}) EXPECT_EQ(scale(replicas).code(), 0U) << replicas;
  pass(3s);
  EXPECT_EQ(running().size(), 3U);
  EXPECT_THAT(told("db"), testing::Each(testing::Pair(testing::_, "here")));
}

TEST_F(VolumeGuardTest, TheLabelAllowsSeveralReplicas) {
  start();
  set_label(spec, "skein.volumes", "disposable");
  EXPECT_EQ(scale(3).code(), 0U);
}

TEST_F(VolumeGuardTest, StartFirstStartsNoSecondWriter) {
  spec.mutable_update()->set_order(UpdateConfig::START_FIRST);
  const std::string first = start();
  update();
  pass(4s);
  EXPECT_EQ(tasks_started.size(), 2U);
  EXPECT_EQ(only_machine(), first);
  EXPECT_FALSE(ran_twice);
}

}  // namespace
}  // namespace skein::test
