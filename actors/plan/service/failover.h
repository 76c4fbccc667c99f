// Failover: when the tasks of a node that is down are given up and replaced.
//
// A machine that does not answer is down within two seconds (NodeStatus.early). That is soon enough for replicas that
// can stand in for each other. All other tasks must not run twice because of a short cut, so they wait until the node
// has also missed its heartbeats, as in Swarm. On a node that was shutting down, they wait for their grace period. The
// label skein.failover-after sets a time instead. Pure.
#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "actors/plan/service/slots.h"

namespace skein::plan {

// The nodes as one service sees them: one for which it still waits is disconnected instead of down.
class FailoverView {
 public:
  FailoverView(const ServiceSpec& spec, FindNode find_node, std::int64_t now_ns);

  const Node* find(std::string_view id);
  // When the first of the nodes that were asked for is to be given up; 0: only when a node's status changes.
  std::int64_t look_again_at_ns() const { return look_again_at_ns_; }

 private:
  bool waits_for(const Node& node);
  const Node* look_up(std::string_view id);

  FindNode find_node_;
  std::int64_t now_ns_;
  std::optional<std::int64_t> after_ns_;
  std::int64_t stop_ns_;  // how long a task may still run on a node that was shutting down
  bool is_redundant_;
  std::map<std::string, Node, std::less<>> awaited_;
  std::array<const Node*, 256> found_{};  // by a hash of the id: a plan asks many times for the node of each task
  std::int64_t look_again_at_ns_ = 0;
};

}  // namespace skein::plan
