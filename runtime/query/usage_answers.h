// Sends requests for figures to nodes, all at once, and collects their answers. They go through the leader, like logs;
// this node is asked in the same way. Threads: any but an actor's; blocks until all have answered, or for `wait`.
#pragma once
#include <chrono>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/usage.pb.h"

namespace skein {

inline constexpr std::chrono::milliseconds kUsageWait{3000};

struct UsageQuestion {
  NodePtr node;
  UsageRequest request;
};
// In the order of the questions. A refusal says why that node has not answered.
std::vector<Result<NodeUsage>> ask_nodes_for_usage(Gateway& gateway, const std::vector<UsageQuestion>& questions,
                                                   std::chrono::milliseconds wait = kUsageWait);

}  // namespace skein
