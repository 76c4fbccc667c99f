// IdleNode: a real NodeSystem over a given log on a machine that runs nothing, for benchmarks of the write path and
// of what a leader holds. Its executor and network plane accept everything and do nothing. One thread makes it.
#pragma once
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "actors/node_actors.h"
#include "actors/node_system.h"
#include "runtime/system/system_ports.h"

namespace skein {

class IdleExecutor final : public Executor {
 public:
  void prepare(PrepareRequest, Done) override {}
  void start(const TaskId&, Done) override {}
  void stop(const TaskId&, Done) override {}
  void remove(const TaskId&, Done) override {}
  void exec_health(const TaskId&, std::vector<std::string>, std::int64_t, std::function<void(Result<int>)>) override {}
  void on_exit(std::function<void(ContainerExit)>) override {}
  Result<std::vector<FoundContainer>> recover() override { return std::vector<FoundContainer>{}; }
};

class IdlePlane final : public NetworkPlane {
 public:
  Result<NetworkSeen> apply(const WantedNetwork& wanted) override { return NetworkSeen{wanted.generation, {}, {}, 0}; }
  Result<BridgeInfo> bridge() const override { return BridgeInfo{}; }
  Result<void> clear() override { return {}; }
};

struct IdleNode {
  explicit IdleNode(EventLog& log) {
    NodeParts parts;
    parts.node_id = "bench";
    parts.executor = &executor;
    actors.start_mesh({&plane});
    parts.actors = &actors;
    parts.clock = &clock;
    parts.make_rng = [] { return std::make_unique<SystemRng>(); };
    parts.give_up = [](const Refusal&) { std::abort(); };
    node = NodeSystem::start(std::move(parts));
    const std::shared_ptr<EventLog> borrowed{std::shared_ptr<void>{}, &log};
    if (!node->start_manager({.log = borrowed, .addr = "127.0.0.1:2377", .founding = true})) std::abort();
    system = node->gateway();
  }

  IdleExecutor executor;
  IdlePlane plane;
  SystemClock clock;
  NodeActors actors;
  std::unique_ptr<NodeSystem> node;
  std::shared_ptr<Gateway> system;
};

}  // namespace skein
