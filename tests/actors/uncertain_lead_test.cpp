// A leader that may have been replaced, or whose transfer of the lead fails.
#include <gtest/gtest.h>

#include <caf/send.hpp>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

TEST(UncertainLead, ALeaderWithoutAQuorumDoesNotAnswerFromItsOwnState) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& old = *swarm.leader();
  Command keep, remove;
  keep.mutable_change_setting()->set_name("images.keep");
  keep.mutable_change_setting()->set_value("3d");
  ASSERT_EQ(swarm.done(old, keep).code(), 0U);
  ASSERT_EQ(swarm.done(old, keep).index(), 0U);
  remove.mutable_remove_service()->set_service_id(swarm.done(old, create_service("web")).object_id());
  swarm.net.cut_off(old.id());
  const Told kept = swarm.submit(old, keep), created = swarm.submit(old, create_service("web"));
  swarm.pass_until("another leads", [&] { return swarm.leader() != nullptr && swarm.leader() != &old; });
  keep.mutable_change_setting()->set_value("1d");
  for (const Command& command : {keep, remove}) ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  swarm.net.mend();
  swarm.pass_until("both are answered", [&] { return kept->has_value() && created->has_value(); });
  EXPECT_GT((*kept)->index(), 0U) << (*kept)->text();
  EXPECT_GT((*created)->index(), 0U) << (*created)->text();
}

TEST(UncertainLead, TasksArePlacedAfterAFailedTransfer) {
  int failed_transfers = 0;
  for (int round = 0; round < 24; ++round) {
    TestSwarm swarm;
    swarm.found(3);
    TestHost& leader = swarm.host(1);
    const Term term = leader.peers()->term;
    Command create = create_service("web");
    create.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(1);
    swarm.submit(leader, create);
    swarm.pass(milliseconds{round / 2});
    swarm.net.cut_link(leader.id(), swarm.host(round % 2 == 0 ? 2 : 3).id());
    caf::anon_send(leader.manager().log_actor, HandOver{});
    swarm.pass(700ms);
    swarm.net.mend();
    swarm.pass(2s);
    failed_transfers += leader.peers()->term == term ? 1 : 0;
    ASSERT_TRUE(swarm.read(leader, [round](const View& view) {
      EXPECT_GT(view.task_count(), 0U) << round;
      EXPECT_TRUE(view.tasks_on_node("").empty()) << round;
    }));
  }
  EXPECT_GT(failed_transfers, 5);
}

}  // namespace
}  // namespace skein::test
