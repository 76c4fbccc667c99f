// A task has the volumes "table" and "journal", and a node fails while they move.
#include <gtest/gtest.h>

#include <iostream>

#include "events/domain/volume_homes.h"
#include "tests/sim/volumes/volume_cluster.h"

namespace skein::sim {
namespace {

using namespace std::chrono_literals;

// The parameter is the driver of "table". The journal is a plain volume.
struct JointMoves : testing::TestWithParam<std::string>, VolumeCluster {
  JointMoves() : VolumeCluster{{.on_workers = true}} { client_writes = false; }
  void SetUp() override {
    Command command = test::create_service("pair");
    ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
    spec.mutable_replicated()->set_replicas(1);
    spec.mutable_task()->mutable_placement()->add_constraints("node.role==manager");
    for (const std::string name : {"journal", "table"}) {
      Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
      mount.set_type(Mount::VOLUME);
      mount.set_source(name);
      mount.set_target("/" + name);
      mount.set_volume_driver(name == "table" ? GetParam() : "");
      mount.set_has_volume_options(!mount.volume_driver().empty());
      if (!mount.has_volume_options()) continue;
      Label& option = *mount.add_volume_options();
      option.set_key("max-loss");
      option.set_value("5m");
    }
    ASSERT_EQ(give(command).text(), "");
    pass(5s);
    source = writer("journal");
    ASSERT_NE(source, nullptr);
    source->plain = {{"journal", {}}, {"table", {}}};
  }
  void TearDown() override {
    if (HasFailure()) std::cout << story() << '\n';
  }
  // Returns the receiver, when all but this job of the journal have had time.
  VolumeMachine& drain_until(LocalMoveJob::Kind job) {
    world.held_jobs["journal"] = job;
    set_availability(*source, NodeSpec::DRAIN);
    pass(8s);
    CHECK(!view().storage()->local_moves().empty(), story());
    return machine(view().storage()->local_moves(0).to());
  }
  void fail_and_return(VolumeMachine& node) {
    power_off(node);
    ASSERT_TRUE(pass_until([&] { return view().storage()->local_moves().empty(); }, 60s));
    world.held_jobs.clear();
    start(node);
  }
  bool runs_on(const VolumeMachine& node) {
    return pass_until([&] { return writer("journal") == &node; }, 120s);
  }

  VolumeMachine* source = nullptr;
};

TEST_P(JointMoves, BothStayIfTheReceiverFailsDuringTheLastPass) {
  VolumeMachine& receiver = drain_until(LocalMoveJob::Kind::last_copy);
  ASSERT_EQ(writer("journal"), nullptr);
  set_availability(*source, NodeSpec::ACTIVE);
  pass(1s);
  fail_and_return(receiver);
  EXPECT_TRUE(runs_on(*source));
}

TEST_P(JointMoves, BothStayIfOneMoveIsCancelled) {
  for (const auto job : {LocalMoveJob::Kind::copy, LocalMoveJob::Kind::last_copy}) {
    drain_until(job);
    ASSERT_EQ(writer("journal"), job == LocalMoveJob::Kind::copy ? source : nullptr);
    set_availability(*source, NodeSpec::ACTIVE);
    Command command;
    command.mutable_move_local_volume()->set_volume("journal");
    command.mutable_move_local_volume()->set_cancel(true);
    ASSERT_EQ(give(command).text(), "");
    world.held_jobs.clear();
    pass(30s);
    ASSERT_EQ(writer("journal"), source);
  }
}

TEST_P(JointMoves, ADrainSendsTheRemainingOneToTheSameNode) {
  VolumeMachine& receiver = drain_until(LocalMoveJob::Kind::install);
  fail_and_return(receiver);
  EXPECT_TRUE(runs_on(receiver));
}

TEST_P(JointMoves, AFolderThatWasNotRenamedIsReported) {
  const VolumeMachine& receiver = drain_until(LocalMoveJob::Kind::set_aside);
  fail_and_return(*source);
  const VolumeHome home = *volume_homes::find(*view().storage(), {"journal", "pair"});
  EXPECT_EQ(home.node_id(), receiver.host.id());
  EXPECT_EQ(home.left_on(), view().node(source->host.id())->description().hostname());
  EXPECT_TRUE(runs_on(receiver));
}

TEST_P(JointMoves, BothWaitForANodeThatIsDownUntilThePlainOnesAreReleased) {
  power_off(*source);
  pass(60s);
  start(*source);
  ASSERT_TRUE(runs_on(*source));
  pass(10s);
  power_off(*source);
  pass(60s);
  for (const std::string name : {"journal", "table"}) {
    Command command;
    command.mutable_release_volume()->set_volume(name);
    EXPECT_EQ(give(command).text().empty(), name == "journal" || GetParam().empty());
  }
  EXPECT_TRUE(pass_until([&] { return writer("journal") != nullptr; }, 30s));
}

INSTANTIATE_TEST_SUITE_P(Drivers, JointMoves, testing::Values("", "skein"));

}  // namespace
}  // namespace skein::sim
