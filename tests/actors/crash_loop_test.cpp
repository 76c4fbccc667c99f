// A task that fails at each start, in virtual time.
#include <gtest/gtest.h>

#include <algorithm>

#include "events/domain/restart_delay.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

TEST(CrashLoop, TheWaitGrowsThroughAChangeOfLeaderAndEndsAfterAGoodRun) {
  TestSwarm swarm;
  swarm.found(1);
  TestHost& host = swarm.host(1);
  Command command = create_service("app");
  command.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(1);
  const std::string id = swarm.done(host, command).object_id();
  const auto running = [&host] {
    return std::ranges::find_if(host.executor.containers, [](const auto& each) { return each.second.running; });
  };
  const auto wait_for_start_s = [&] {
    const auto runs = [&] { return running() != host.executor.containers.end(); };
    return std::chrono::round<std::chrono::seconds>(swarm.pass_until("it runs", runs, milliseconds{400'000})).count();
  };
  const auto crash = [&] { host.executor.exit(running()->first, 1); };
  wait_for_start_s();
  for (const int wait_s : {5, 10, 20}) {
    crash();
    EXPECT_EQ(wait_for_start_s(), wait_s);
  }
  host.kill();
  host.start(TestHost::Start::joins);
  swarm.pass(milliseconds{5000});
  crash();
  swarm.pass(milliseconds{1000});
  std::string shown;
  ASSERT_TRUE(swarm.read(host, [&](const View& view) {
    for (const TaskPtr& task : view.tasks_of_service(id))
      if (task->desired() == TASK_READY) shown = restart_delay::error_or_wait(view.service(id)->spec(), *task);
  }));
  EXPECT_EQ(shown, "restart delayed by 40s after repeated failures");
  EXPECT_EQ(wait_for_start_s(), 39);
  swarm.pass(milliseconds{61'000});
  crash();
  EXPECT_EQ(wait_for_start_s(), 5);
}

}  // namespace
}  // namespace skein::test
