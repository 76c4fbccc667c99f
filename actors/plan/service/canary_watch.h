// CanaryWatch: the requests and the time of a canary's present share, in the leader's memory.
//
// Both begin anew with each step, because figures of different shares cannot be added: an outage during the larger
// share would count against the new tasks. A new leader begins with none. One owner, no threads.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/service/canary_verdict.h"
#include "actors/plan/service/slots.h"
#include "events/proto/canary.pb.h"
#include "events/proto/routes.pb.h"

namespace skein::plan {

class CanaryWatch {
 public:
  // Before each plan, and before requests are counted.
  void follow(const Service& service, std::int64_t now_ns);
  // `traffic.unanswered()` is the sum of all entry nodes.
  void count(const Service& service, const TaskWithSpec& task, const TaskTraffic& traffic);
  // Each entry node that knows of the canary reports once a second, also without requests.
  void on_report(const std::string& node_name);
  // Only the first call counts, so these are requests from before the update.
  void set_usual(std::uint64_t requests, std::uint64_t failed);
  // For a new watch, after follow(). If a step is under way, the entry nodes got its share from a former leader, so
  // they count as silent until they report. Those that were down before the update do not.
  void expect_entry_nodes(const Service& service, const std::vector<const Node*>& nodes);

  const CanaryFigures& figures() const { return figures_; }
  CanaryFigures against_usual() const;  // with the requests from before the update in place of the old tasks'
  const AnswerTimes& times() const { return times_; }
  CanaryFigures with_unanswered_failed() const;  // as they would be if all open requests failed
  std::int64_t since_ns() const { return since_ns_; }
  std::int64_t failed_at_ns() const { return failed_at_ns_; }  // when a new task last failed a request; 0: never
  std::string silent_node() const;                             // an entry node that has stopped reporting; empty: none
  std::int64_t missed_ns() const;  // the most that one of those that have returned has missed of this step

 private:
  struct Reporter {
    std::int64_t heard_ns = 0, missed_ns = 0;
  };
  std::optional<std::pair<std::int64_t, std::uint32_t>> step_;  // the start of the update, and the step that is watched
  std::int64_t since_ns_ = 0, now_ns_ = 0, failed_at_ns_ = 0;
  CanaryFigures figures_;
  AnswerTimes times_;
  std::optional<std::pair<std::uint64_t, std::uint64_t>> usual_;          // requests, and how many have failed
  std::map<std::string, std::uint64_t> new_unanswered_, old_unanswered_;  // by task
  std::map<std::string, Reporter> reporters_;                             // by the name of the node
};

}  // namespace skein::plan
