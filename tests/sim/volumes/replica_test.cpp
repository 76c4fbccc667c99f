// Rules of a VolumeReplica for orders that a working leader does not give, and for what only its reports show.
#include "actors/plan/volume/replica.h"

#include <gtest/gtest.h>

#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

// The node "a" has the writable data of epoch 2 and one snapshot; "b" has a copy. Jobs end at once and change nothing.
struct ReplicaRules : testing::Test {
  ReplicaRules() {
    ClusterVolume& volume = *order.mutable_volume();
    volume.set_id("id");
    volume.set_revision(7);
    volume.mutable_spec()->set_name("data");
    volume.set_owner("a");
    volume.set_epoch(2);
    volume.add_copies()->set_node_id("b");
    volume.mutable_copies(0)->set_standby_index(7);
    contents.exists = true;
    contents.live_epoch = 2;
    HeldSnapshot& round = contents.snapshots.emplace_back();
    round.set_name("r2-1");
    round.set_epoch(2);
    round.set_at_ns(1);
    reply.set_ready(true);
    reply.add_snapshots("r2-1");
  }

  void pass(int seconds) {
    for (const std::int64_t until_ns = now_ns + seconds * kSecondNs; now_ns < until_ns; now_ns += kSecondNs / 10) {
      ReplicaTime time{now_ns, now_ns};
      const ReplicaStep step = replica.step(time);
      report = step.report;
      if (step.save && saves) note = *step.save;
      if (step.save) replica.saved(saves ? Result<void>{} : Refusal{Errc::exhausted, "the disk is full"}, now_ns);
      if (step.pool) pool_jobs.insert(step.pool->kind);
      if (step.pool) replica.pool_job_ended(contents, now_ns);
      if (step.users) users_jobs.push_back(*step.users);
      if (step.users) replica.users_job_ended({}, now_ns);
      for (const auto& call : step.greetings) {
        greeting = call.what;
        replica.answered(call.ticket, answers ? Result<VolumeGreetingReply>{reply} : Refusal{}, now_ns);
      }
      for (const auto& probe : step.probes) replica.probed(probe.first, machine, now_ns);
    }
  }
  bool may_mount() const {
    ReplicaTime time{now_ns, now_ns};
    return !replica.objection_to_mount(time);
  }

  VolumeReplica replica{"a", {"id", "data"}};
  VolumeOrder order;
  PoolContents contents;
  VolumeGreetingReply reply;
  bool saves = true, answers = true;
  MachineAnswer machine = MachineAnswer::silent;
  std::int64_t now_ns = kSecondNs;

  VolumeReport report;
  VolumeNote note;
  VolumeGreeting greeting;
  std::set<PoolJob::Kind> pool_jobs;
  std::vector<VolumeUsersJob> users_jobs;
};

TEST_F(ReplicaRules, TheReportOfAnIdleVolumeIsConstant) {
  replica.set_order(order, {}, now_ns);
  pass(1);
  const VolumeReport first = report;
  ASSERT_TRUE(first.copies(0).current());
  for (int second = 0; second < 60; ++second) {
    pass(1);
    ASSERT_TRUE(same(report, first)) << report.ShortDebugString();
  }
  EXPECT_GT(greeting.current_at_ns(), now_ns - 13 * kSecondNs);
}

TEST_F(ReplicaRules, AStandbyIsNamedOnlyWhenItsOrderIsSaved) {
  saves = false;
  replica.set_order(order, {}, now_ns);
  pass(5);
  EXPECT_EQ(greeting.standby_index(), 0U);
  EXPECT_EQ(report.error(), "the disk is full");
  EXPECT_TRUE(may_mount());
  saves = true;
  pass(10);
  EXPECT_EQ(greeting.standby_index(), 7U);
}

TEST_F(ReplicaRules, AnOwnerDoesNotWriteWhileAStandbyHoldsTheSeal) {
  reply.set_has_all(true);
  replica.set_order(order, {}, now_ns);
  pass(5);
  EXPECT_FALSE(may_mount());
  EXPECT_FALSE(report.copies(0).reachable()) << "so the leader ends its role";
  order.mutable_volume()->mutable_copies(0)->clear_standby_index();
  replica.set_order(order, {}, now_ns);
  EXPECT_TRUE(may_mount());
}

TEST(CopyStandingRules, ASealThatArrivesAfterItsEndDoesNotCount) {
  CopyStanding standing;
  VolumeGreeting sealed, ended;
  sealed.set_sealed(true);
  sealed.set_serial(4);
  ended.set_serial(5);
  standing.greeted(ended, true, 0);
  standing.greeted(sealed, true, 0);
  EXPECT_FALSE(standing.is_sealed());
}

TEST(CopyLinkRules, AFailedSendFallsBackToAWholeOne) {
  std::array<HeldSnapshot, 2> held;
  held[0].set_name("r1-1");
  held[1].set_name("r1-2");
  VolumeGreetingReply reply;
  reply.set_ready(true);
  reply.add_snapshots("r1-1");
  CopyLink link{1, CopyLink::Start::ordered, kSecondNs, 0};
  std::vector<std::string> parents;
  for (std::int64_t now_ns = 0; parents.size() < 4; now_ns += 60 * kSecondNs) {
    ReplicaTime time{now_ns, now_ns};
    link.answered(reply, now_ns);
    parents.push_back(link.begins_send({{&held[0]}, {&held[1]}}, time).value().parent());
    link.sent("r1-2", Refusal{}, now_ns);
  }
  EXPECT_EQ(parents, (std::vector<std::string>{"r1-1", "r1-1", "", "r1-1"}));
}

TEST_F(ReplicaRules, TheRepositoryIsNotSaved) {
  BackupOrder fetch;
  fetch.add_environment("RESTIC_PASSWORD=word");
  replica.set_order(order, fetch, now_ns);
  pass(1);
  EXPECT_TRUE(same(note.order(), order));
  EXPECT_EQ(note.SerializeAsString().find("RESTIC"), std::string::npos);
}

TEST_F(ReplicaRules, AnOrderWithALowerEpochIsIgnoredEvenToDiscard) {
  pass(1);
  order.mutable_volume()->set_epoch(1);
  order.set_discard(true);
  replica.set_order(order, {}, now_ns);
  pass(5);
  EXPECT_EQ(pool_jobs, std::set{PoolJob::Kind::look});
  EXPECT_EQ(report.epoch(), 2U);
  EXPECT_NE(report.error().find("has epoch 2"), std::string::npos);
}

TEST_F(ReplicaRules, APoolWhoseOrderHasEndedIsLeftAloneAlsoAfterARestart) {
  replica.set_order(order, {}, now_ns);
  pass(1);
  replica.end_order(now_ns);
  pass(1);
  replica = {"a", {"id", "data"}};
  replica.resume(note, now_ns);
  pool_jobs.clear();
  pass(60);
  EXPECT_EQ(pool_jobs, std::set{PoolJob::Kind::look});
  EXPECT_TRUE(replica.is_orphan() && users_jobs.empty() && !replica.needs_port());
  EXPECT_EQ(report.live_epoch(), 2U);
  EXPECT_FALSE(report.gone());
}

// The standby may have taken over meanwhile.
TEST_F(ReplicaRules, OnlyADaemonRenewsALeaseThatHasEnded) {
  replica.set_order(order, {}, now_ns);
  pass(1);
  answers = false;
  pass(18);
  EXPECT_TRUE(users_jobs.empty());
  EXPECT_FALSE(may_mount());
  pass(2);
  EXPECT_EQ(users_jobs, std::vector{VolumeUsersJob::freeze});

  machine = MachineAnswer::answers;
  replica = {"a", {"id", "data"}};
  replica.resume(note, now_ns);
  pass(10);
  EXPECT_EQ(std::ranges::count(users_jobs, VolumeUsersJob::thaw), 0);
  answers = true;
  pass(3);
  EXPECT_EQ(users_jobs.back(), VolumeUsersJob::thaw);
  EXPECT_TRUE(may_mount());
}

TEST_F(ReplicaRules, AFailoverWithoutDataOpensNoEmptyVolume) {
  contents = {};
  order.mutable_volume()->mutable_opening()->set_reason(VolumeOpening::FAILED_OVER);
  replica.set_order(order, {}, now_ns);
  pass(60);
  EXPECT_EQ(pool_jobs, std::set{PoolJob::Kind::look});
  EXPECT_EQ(report.error(), "the node has no snapshot of the volume");
}

TEST_F(ReplicaRules, AProbeThatCannotBeSentBreaksTheSilence) {
  contents.live_epoch = 0;
  order.mutable_volume()->set_owner("b");
  order.mutable_volume()->mutable_copies(0)->set_node_id("a");
  order.add_addresses()->set_node_id("b");
  order.mutable_addresses(0)->set_host("b");
  replica.set_order(order, {}, now_ns);
  pass(20);
  machine = MachineAnswer::unknown;
  pass(2);
  machine = MachineAnswer::silent;
  pass(22);
  EXPECT_FALSE(report.owner_silent());
  pass(5);
  EXPECT_TRUE(report.owner_silent());
}

TEST_F(ReplicaRules, ACopyThatCannotReceiveDropsTheRoundThatItDoesNotNeed) {
  contents.live_epoch = 0;
  contents.snapshots.push_back(contents.snapshots.front());
  contents.snapshots.back().set_name("r2-2");
  order.mutable_volume()->set_owner("b");
  order.mutable_volume()->mutable_copies(0)->set_node_id("a");
  order.add_addresses()->set_node_id("b");
  replica.set_order(order, {}, now_ns);
  pass(1);
  const auto drops_after_failure = [&](const std::string& parent) {
    SnapshotOffered offer;
    offer.set_epoch(2);
    offer.set_parent(parent);
    offer.mutable_snapshot()->set_name("r2-9");
    EXPECT_FALSE(replica.begin_receiving("b", offer));
    replica.received(Refusal{Errc::fault, "No space left on device"}, now_ns);
    pass(1);
    return pool_jobs.contains(PoolJob::Kind::drop);
  };
  EXPECT_FALSE(drops_after_failure("r2-2"));
  EXPECT_FALSE(drops_after_failure("r2-1"));
  EXPECT_TRUE(drops_after_failure("r2-2"));
}

}  // namespace
}  // namespace skein::plan
