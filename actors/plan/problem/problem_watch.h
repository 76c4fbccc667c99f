// ProblemWatch: finds the problems of a cluster, and looks only at what has changed.
//
// Nodes are judged as their records arrive. A service is marked, and judged when its owner brings its tasks from the
// View: take_marked(), read_services() on the View's thread, judge(). Pure: times are handed in.
// Ordinary task changes mark a healthy service only after a delay, so that a long rollout is read less often.
// A node that goes down marks all services after the same delay, so that the search does not compete with the failover.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/problem/object_problems.h"
#include "actors/plan/problem/open_problems.h"
#include "actors/plan/problem/service_problems.h"
#include "events/base/id_map.h"
#include "events/base/indexed_id_map.h"

namespace skein::plan {

struct MarkedService {
  std::string id;
  bool needs_tasks = false;           // even if they are settled
  ServicePtr service;                 // set by read_services(); null: it is gone
  std::optional<ServiceTasks> tasks;  // likewise; nullopt: they are settled
};
// A read ends with the service that reaches this, so that the View can fold records in between.
inline constexpr std::size_t kProblemTasksPerRead = 10'000;
// Takes some from the end of `marked`, at least one if there is any, and returns them filled.
std::vector<MarkedService> read_services(const View& view, std::vector<MarkedService>& marked, const IdSet& down_nodes);
// What they add to the pause before the next round. It grows with the work, so rounds take a bounded share of the time.
std::int64_t pause_after_reading_ns(const std::vector<MarkedService>& read);

class ProblemWatch {
 public:
  ProblemWatch(const ProblemList& logged, std::int64_t now_ns)
      : book_{{logged.problems().begin(), logged.problems().end()}, now_ns} {}

  void follow(const Change& change, std::int64_t now_ns);
  void follow(const Event& event, std::int64_t now_ns);
  void on_report(const std::string& node_id, const ProblemList& reported, std::int64_t now_ns);

  // When take_marked() has something; 0: only after a change.
  std::int64_t next_look_ns(std::int64_t now_ns) const;
  void mark_delayed();  // for an answer that includes every change
  std::vector<MarkedService> take_marked(std::int64_t now_ns);
  void judge(const std::vector<MarkedService>& read, std::int64_t now_ns);
  void set_surveyed(std::vector<Problem> found, std::int64_t now_ns) { book_.set({}, std::move(found), now_ns); }

  const OpenProblems& book() const { return book_; }
  // A stale copy is safe for read_services(): when a node goes down or returns, all services are marked again.
  const IdSet& down_nodes() const { return down_nodes_; }

 private:
  struct WatchedService {
    ServicePtr state;
    ServiceFailures failures;
    std::int64_t look_again_ns = 0;
    bool has_problems = false;
    std::int64_t first_progress_ns = 0, last_progress_ns = 0;  // since it was last taken
    std::int64_t progress_check_ns = 0;                        // not after progress_due_ns(); 0: there was no progress
    std::int64_t progress_due_ns() const;
  };
  struct NodeAndReport {
    NodePtr state;
    ProblemList reported;
  };
  void note_failover(std::int64_t now_ns);
  void mark_all_services();
  void mark_global_services();
  void follow_task(const TaskPtr& task, bool removed, std::int64_t now_ns);
  void follow_service(const Change& change, std::int64_t now_ns);
  void check_progress_at(const std::string& id, WatchedService& service, std::int64_t at_ns);
  void look_again_at(const std::string& id, WatchedService& service, std::int64_t at_ns);

  OpenProblems book_;
  IndexedIdMap<NodeAndReport> nodes_;
  IdSet down_nodes_;  // searched for each task, and usually empty
  IndexedIdMap<WatchedService> services_;
  IdSet marked_;
  std::int64_t failover_check_ns_ = 0;  // when all services are marked for nodes that went down; 0: none waits
  std::set<std::pair<std::int64_t, std::string>> timed_;        // look_again_ns, service
  std::set<std::pair<std::int64_t, std::string>> progressing_;  // progress_check_ns, service
};

}  // namespace skein::plan
