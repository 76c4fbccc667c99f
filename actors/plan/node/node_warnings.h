// NodeWarnings: what the leader finds wrong with a node that is ready. The text becomes the message of the node's
// status, and is sent to the node.
//
//   clock      it has differed from the cluster's time by more than kClockTolerance_ns for some seconds
//   identity   two agents with the node's certificate keep taking the session from each other (a copied disk)
//
// Pure: times are handed in; `steady_ns` is the leader's monotonic clock.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "events/domain/reasons.h"
#include "events/proto/wire.pb.h"

namespace skein::plan {

class NodeWarnings {
 public:
  // Call it with each message of the node's agent. True: text() has changed, or is to be logged again.
  bool on_message(const wire::FromAgent& message, std::int64_t cluster_ns, std::int64_t steady_ns);
  const reasons::NodeWarningList& all() const { return all_; }
  std::string text() const;  // of all; empty: nothing is wrong

 private:
  struct Agent {
    std::uint64_t instance = 0;
    std::string addr;
  };
  bool on_clock(std::int64_t ahead_ns, std::int64_t steady_ns);
  bool on_hello(const wire::AgentHello& hello, std::int64_t steady_ns);

  std::optional<std::int64_t> differs_since_ns_;
  std::int64_t differs_by_ns_ = 0;  // at that time
  std::int64_t ahead_ns_ = 0;       // as reported; 0: the clock is right
  std::deque<Agent> agents_;        // those that had the session last; the current one is first
  int returns_ = 0;                 // of agents that had lost the session to another
  std::int64_t returned_ns_ = 0;
  std::int64_t reported_ns_ = 0;
  std::string machines_;  // as reported; empty: there is one
  reasons::NodeWarningList all_;
};

// The time at which the leader logs a task's status. `report_ns` and `sent_ns` are from the node's clock, so only their
// difference counts; `sent_ns` 0: it is not known. The result is never before the task's previous
// status, and never after `now_ns`.
std::int64_t time_of_report(std::int64_t report_ns, std::int64_t sent_ns, std::int64_t previous_ns,
                            std::int64_t now_ns);

}  // namespace skein::plan
