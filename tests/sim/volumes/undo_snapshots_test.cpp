// The snapshots that an undo needs exist and can be read, also if the owner fails.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

#include "events/domain/volume.h"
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
  bool runs_new_spec() {
    const ServicePtr service = view().service_named("db");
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

}  // namespace
}  // namespace skein::sim
