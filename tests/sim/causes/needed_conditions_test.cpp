// A new task needs several conditions, and the leader dies just after the last one has become true.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "tests/sim/causes/cause_swarm.h"

namespace skein::sim {
namespace {

// A global service without restarts, whose task has failed on a paused worker. It needs an update and an activation.
class FailedOnPausedNode {
 public:
  explicit FailedOnPausedNode(std::uint64_t seed) : cluster_{seed, 3, 1} {
    cluster_.done("alice", CauseSwarm::creation("agent", 1, [](ServiceSpec& spec) {
                    spec.mutable_global();
                    spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
                  }));
    cluster_.settle();
    carry_out(availability(NodeSpec::PAUSE));
    cluster_.swarm.host(kWorker).executor.exit(newest()->id(), 3);
    cluster_.settle();
  }

  Command availability(NodeSpec::Availability wanted) {
    return cluster_.update_node(cluster_.id(kWorker), [=](NodeSpec& spec) { spec.set_availability(wanted); });
  }
  Command update() {
    return cluster_.update("agent",
                           [](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->set_image("bb:2"); });
  }
  void carry_out(const Command& command) {
    cluster_.done("alice", command);
    cluster_.settle();
  }

  // Returns the sentence for the new task.
  std::string kill_leader_after(const Command& last, std::chrono::milliseconds delay) {
    const std::string failed = newest()->id();
    test::TestHost* leader = cluster_.swarm.leader();
    const test::Told told = cluster_.submit("bob", last);
    cluster_.swarm.pass(delay);
    leader->kill();
    cluster_.wait_for(told);
    cluster_.until("there is a new task", [&](const View&) { return newest()->id() != failed; });
    return cluster_.why(control::TASKS, newest()->id()).explanation.sentence();
  }
  bool order_was_unknown() {
    return std::ranges::any_of(cluster_.log.records(),
                               [](const RecordPtr& record) { return !record->origin().cause().also_needed().empty(); });
  }

 private:
  static constexpr std::size_t kWorker = 4;
  TaskPtr newest() {
    return std::ranges::max(cluster_.log.view().tasks_on_node(cluster_.id(kWorker)), {}, &Task::created_at_ns);
  }

  CauseSwarm cluster_;
};

TEST(NeededConditions, TheLastOneIsTheCauseAlsoForTheNextLeader) {
  for (const bool activates_last : {false, true}) {
    int unknown = 0;
    for (std::uint64_t seed = 1; seed <= 16; ++seed) {
      FailedOnPausedNode cluster{seed};
      const std::array commands{cluster.availability(NodeSpec::ACTIVE), cluster.update()};
      cluster.carry_out(commands.at(activates_last ? 1 : 0));
      const std::string sentence =
          cluster.kill_leader_after(commands.at(activates_last ? 0 : 1), std::chrono::milliseconds{seed % 8});
      EXPECT_NE(sentence.find(activates_last ? "because bob activated" : "because bob updated"), std::string::npos)
          << "seed " << seed << ": " << sentence;
      unknown += cluster.order_was_unknown() ? 1 : 0;
    }
    EXPECT_GT(unknown, 0) << "no leader was killed in time";
  }
}

}  // namespace
}  // namespace skein::sim
