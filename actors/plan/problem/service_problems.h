// Service problems: what is wrong with one service, from its tasks and their recent failures.
//
// A start or a rollout is no problem until it takes too long. Failures are remembered here, because the history of
// tasks may be too short to show a crash loop. Pure. Design: docs/dev/design/problems.md.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/service/slots.h"
#include "events/base/id_map.h"
#include "events/proto/problems.pb.h"
#include "events/views/view.h"

namespace skein::plan {

// The failures of one slot that followed each other closely.
struct FailureStreak {
  std::uint64_t count = 0;
  std::int64_t first_ns = 0;
  std::int64_t last_ns = 0;
  std::int64_t longest_run_ns = 0;
  TaskPtr last;
};

class ServiceFailures {
 public:
  // Ignores a task that has not ended by itself, and one that is not newer than the last of its slot.
  void note(const Service& service, const TaskPtr& task);
  bool empty() const { return by_slot.empty(); }

  std::map<SlotKey, FailureStreak> by_slot;
  TaskPtr last;           // of all slots; it outlasts the streaks, to explain a rollback
  TaskPtr of_failed_run;  // of a job: until a later run is complete
};

struct ServiceFindings {
  std::vector<Problem> problems;
  std::int64_t look_again_ns = 0;  // when time alone changes them; 0: never
};

using ProblemNodeOf = std::function<NodePtr(const std::string& node_id)>;  // null: unknown

// The tasks of a service. Steady slots may be left out: those whose only wanted task runs on a node that is not down.
struct ServiceTasks {
  std::vector<TaskPtr> tasks;
  std::uint64_t steady_slots = 0;      // that are left out
  std::int64_t steady_changed_ns = 0;  // the last change of a task in those

  std::uint64_t count() const { return tasks.size() + steady_slots; }
};
// For a service without recent failures. It unpacks no task of a replicated service's steady slots.
// nullopt: the tasks are settled. As many run as are wanted, and none is on its way.
std::optional<ServiceTasks> read_unsettled_tasks(const View& view, const Service& service, const IdSet& down_nodes);
// `tasks`: nullptr if they are settled, and `failures` is empty. Forgets streaks that are over.
ServiceFindings find_service_problems(const Service& service, const ServiceTasks* tasks, ServiceFailures& failures,
                                      const ProblemNodeOf& node_of, std::int64_t now_ns);

}  // namespace skein::plan
