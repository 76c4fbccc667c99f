// Rebalance: which running task of a service moves to a node that has fewer, for services that ask for it (label
// skein.rebalance). Swarm never moves a healthy task, so a node that comes back stays empty.
//
// One at a time, kCalm after the last task of the service was created or began to run, and only while all is well:
// every slot has one task, which runs. The new one starts first; the old one goes when it runs. A move that came to
// nothing (no room there, or the same node again) is not tried again with that task until the service is updated. Nodes
// and the branches of spread preferences are compared by their tasks of this service, as placement does. Pure.
#pragma once
#include <cstdint>
#include <vector>

#include "actors/plan/service/slots.h"

namespace skein::plan {

inline constexpr std::int64_t kCalm_ns = 30'000'000'000;

struct Move {
  const Task* task = nullptr;  // nullptr: nothing to move now
  SlotKey slot;
  std::int64_t look_again_at_ns = 0;  // 0: when something changes
};

// `homes`: the nodes that may take a task of the service now.
Move choose_move(const Service& service, const std::vector<Slot>& slots, const std::vector<const Node*>& homes,
                 const FindNode& find_node, std::int64_t now_ns);

}  // namespace skein::plan
