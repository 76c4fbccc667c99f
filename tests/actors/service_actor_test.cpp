// A service actor with a log that answers only when the test says so.
#include "actors/leader/service_actor.h"

#include <gmock/gmock.h>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/node_table.h"
#include "tests/support/actor_fixture.h"

namespace skein::test {
namespace {

// Two tasks run, and the service was scaled to one.
class ScaleDownTest : public testing::Test {
 protected:
  ScaleDownTest() {
    spec->set_version(1);
    spec->mutable_spec()->mutable_replicated()->set_replicas(1);
    auto service = std::make_shared<Service>();
    service->set_id("web");
    service->set_revision(1);
    service->set_spec_version(1);
    *service->mutable_spec() = spec->spec();
    auto node = std::make_shared<Node>();
    node->set_id("node");
    node->mutable_status()->set_state(NodeStatus::READY);
    ServiceArgs args;
    args.id = "web";
    args.service = service;
    args.tasks = {{task(1, TASK_RUNNING), spec}, {task(2, TASK_RUNNING), spec}};
    args.nodes = std::make_shared<NodeTable>(std::vector<NodePtr>{node});
    args.world = std::make_shared<World>(World{&clock, [] { return std::make_unique<SeededRng>(1); }, {}});
    const auto log = [this] {
      return caf::behavior{[this](const Propose& proposed) { proposals.push_back(proposed); }};
    };
    args.log.actor = caf::actor_cast<ProposalTaker>(actors.root(actors.system().spawn(log)));
    args.spares = std::make_shared<SpareActors<Task>>(AggregateArgs{args.log, args.world});
    args.turns = spawn_turns(actors.parent());
    actor = actors.root(spawn_service(actors.parent(), args));
    actors.run();
  }

  static std::shared_ptr<Task> task(std::uint64_t slot, TaskState state) {
    auto made = std::make_shared<Task>();
    made->set_id("task" + std::to_string(slot));
    made->set_revision(2);
    made->set_slot(slot);
    made->set_node_id("node");
    made->set_desired(TASK_RUNNING);
    made->mutable_status()->set_state(state);
    return made;
  }
  std::vector<std::string> proposed_after(const TaskPtr& changed = nullptr) {
    if (changed) caf::anon_send(actor, TaskChanged{changed, spec});
    actors.pass(std::chrono::seconds{2});
    std::vector<std::string> all;
    for (const Propose& each : proposals)
      for (const Event& event : each.decision->events)
        all.push_back(event.has_task_created() ? "new task" : "stop " + event.id());
    return all;
  }

  ActorFixture actors;
  FixtureClock clock{actors};
  std::shared_ptr<SpecVersion> spec = std::make_shared<SpecVersion>();
  ServiceActor actor;
  std::vector<Propose> proposals;
};

TEST_F(ScaleDownTest, AFailureDuringTheRemovalDoesNotRemoveASecondSlot) {
  EXPECT_THAT(proposed_after(task(1, TASK_FAILED)), testing::ElementsAre("stop task2"));
  const auto removed = task(2, TASK_RUNNING);
  removed->set_desired(TASK_REMOVE);
  EXPECT_THAT(proposed_after(removed), testing::ElementsAre("stop task2", "new task"));
}

TEST_F(ScaleDownTest, ARefusedRemovalIsProposedAgain) {
  ASSERT_EQ(proposals.size(), 1U);
  caf::anon_send(proposals[0].proposer, ProposalResult{proposals[0].ticket, Errc::unavailable, "in transfer", {}});
  EXPECT_THAT(proposed_after(), testing::ElementsAre("stop task2", "stop task2"));
}

}  // namespace
}  // namespace skein::test
