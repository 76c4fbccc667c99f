// The snapshots that an undo needs exist and can be read, also if the owner fails.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

#include "events/domain/volume.h"
#include "events/proto/revert.pb.h"
#include "tests/sim/volumes/volume_cluster.h"

namespace skein::sim {
namespace {

using namespace std::chrono_literals;

struct UndoSnapshots : testing::Test, VolumeCluster {
  UndoSnapshots() : VolumeCluster{{.on_workers = true}} {}
  void SetUp() override {
    ASSERT_TRUE(settle()) << story();
    pass(3s);
    first = &machine(volume().owner());
  }
  void TearDown() override {
    EXPECT_EQ(violation, "");
    if (HasFailure()) std::cout << story() << '\n';
  }
  void add_to_stack(const std::string& name) {
    pass(3s);
    const ServicePtr service = view().service_named(name);
    Command command;
    UpdateService& change = *command.mutable_update_service();
    change.set_service_id(service->id());
    change.set_expected_revision(service->revision());
    *change.mutable_spec() = service->spec();
    Label& label = *change.mutable_spec()->add_labels();
    label.set_key("com.docker.stack.namespace");
    label.set_value("shop");
    ASSERT_EQ(give(command).text(), "");
  }
  bool runs_new_spec(const std::string& name = "db") {
    const ServicePtr service = view().service_named(name);
    return std::ranges::any_of(view().tasks_of_service(service->id()), [&](const TaskPtr& task) {
      return task->spec_version() == service->spec_version() && task->status().state() == TASK_RUNNING;
    });
  }
  void expect_snapshot_before_update() {
    ASSERT_TRUE(pass_until([&] { return runs_new_spec(); }, 60s));
    const ClusterVolume now = volume();
    const auto taken = std::ranges::find(now.snapshots(), VolumeSnapshot::UPDATE, &VolumeSnapshot::kind);
    ASSERT_TRUE(taken != now.snapshots().end());
    EXPECT_NE(taken->at_ns(), 0);
    EXPECT_EQ(taken->node_id(), now.owner());
    EXPECT_EQ(taken->state_index(), view().service_named("db")->spec_version() - 1);
  }
  Outcome remove_first(bool force) {
    Command command;
    command.mutable_remove_node()->set_node_id(first->host.id());
    command.mutable_remove_node()->set_force(force);
    return give(command);
  }
  Command restore_of_new_snapshot() {
    update("db");
    pass(5s);
    expect_snapshot_before_update();
    Command restore;
    restore.mutable_restore_volume()->set_volume_id(volume().id());
    restore.mutable_restore_volume()->set_number(volume().last_snapshot());
    return restore;
  }
  void fail_over_while_opening(const Command& restore) {
    world.job_ms_max = 2000;
    ASSERT_EQ(give(restore).text(), "");
    ASSERT_TRUE(pass_until([&] { return volume().has_opening(); }, 60s));
    power_off(*first);
    pass(60s);
    Command failover;
    failover.mutable_fail_over_volume()->set_volume_id(volume().id());
    ASSERT_EQ(give(failover).text(), "");
  }

  VolumeMachine* first = nullptr;
};

TEST_F(UndoSnapshots, AnOwnerThatMissedTheRequestIsAskedAgain) {
  first->kill_daemon();
  update("db");
  pass(90s);
  start(*first);
  expect_snapshot_before_update();
}

TEST_F(UndoSnapshots, AnUpdateWhileTheOwnerIsDownGetsOneFromTheNextLeader) {
  first->kill_daemon();
  pass(30s);
  update("db");
  pass(70s);
  leader()->kill_daemon();
  pass(10s);
  start(*first);
  expect_snapshot_before_update();
}

TEST_F(UndoSnapshots, TheNextLeaderKnowsThatAnotherServiceOfTheUpdateHasRun) {
  Command create = test::create_service("web");
  create.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(1);
  ASSERT_EQ(give(create).code(), 0U);
  for (const char* name : {"db", "web"}) add_to_stack(name);
  first->kill_daemon();
  pass(30s);
  for (const char* name : {"db", "web"}) update(name);
  pass(1s);
  ASSERT_TRUE(pass_until([&] { return runs_new_spec("web"); }, 20s));
  leader()->kill_daemon();
  pass(5s);
  start(*first);
  ASSERT_TRUE(pass_until([&] { return runs_new_spec(); }, 20s));
  const ClusterVolume now = volume();
  ASSERT_FALSE(now.snapshots().empty());
  EXPECT_GE(now.snapshots().rbegin()->state_index(), view().service_named("web")->spec_version());
}

TEST_F(UndoSnapshots, ACopyThatTakesOverIsAsked) {
  power_off(*first);
  update("db");
  pass(1s);
  expect_snapshot_before_update();
}

TEST_F(UndoSnapshots, TheSuccessorOfARemovedOwnerIsAsked) {
  power_off(*first);
  update("db");
  pass(200ms);
  ASSERT_EQ(remove_first(true).code(), 0U);
  expect_snapshot_before_update();
}

TEST_F(UndoSnapshots, ANodeWithTheOnlyCopyOfWritesIsRemovedOnlyByForce) {
  first->kill_daemon();
  pass(30s);
  EXPECT_THAT(remove_first(false).text(), testing::HasSubstr("owns volume data"));
  power_off(*first);
  ASSERT_TRUE(pass_until([&] { return volume().owner() != first->host.id(); }, 30s));
  EXPECT_THAT(remove_first(false).text(), testing::HasSubstr("left-behind snapshot data@1"));
  EXPECT_EQ(remove_first(true).code(), 0U);
}

TEST_F(UndoSnapshots, ADrainedNodeIsRemovedWithoutForce) {
  set_availability(*first, NodeSpec::DRAIN);
  pass(10s);
  power_off(*first);
  pass(30s);
  EXPECT_EQ(remove_first(false).text(), "");
}

TEST_F(UndoSnapshots, TimeWithoutALeaderDoesNotEndTheRequest) {
  client_writes = false;
  first->kill_daemon();
  update("db");
  ASSERT_TRUE(pass_until([&] { return !volume().snapshots().empty(); }, 5s));
  for (const auto& one : machines) one->kill_daemon();
  pass(11min);
  for (const auto& one : machines) start(*one);
  expect_snapshot_before_update();
}

TEST_F(UndoSnapshots, AFailoverReportsTheRestoreThatItEnds) {
  fail_over_while_opening(restore_of_new_snapshot());
  EXPECT_EQ(volume().move_failure(), "a failover has ended the restore");
  EXPECT_EQ(volume().spec().availability(), VolumeSpec::ACTIVE);
}

TEST_F(UndoSnapshots, AFailoverThatEndsTheRestoreOfARevertPausesTheVolume) {
  RevertSteps steps;
  RevertStep& step = *steps.add_steps();
  *step.mutable_command() = restore_of_new_snapshot();
  step.set_name(volume().spec().name());
  step.set_object_id(volume().id());
  Command revert;
  revert.mutable_begin_revert()->mutable_intent()->set_to_index(volume().snapshots().rbegin()->state_index());
  revert.mutable_begin_revert()->mutable_intent()->add_volumes(volume().id());
  revert.mutable_begin_revert()->set_steps(steps.SerializeAsString());
  fail_over_while_opening(revert);
  EXPECT_THAT(volume().move_failure(), testing::StartsWith("a failover has ended the restore"));
  EXPECT_EQ(volume().spec().availability(), VolumeSpec::PAUSE);
}

}  // namespace
}  // namespace skein::sim
