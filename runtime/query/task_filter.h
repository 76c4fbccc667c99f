// TaskFilter: the filters of the list of tasks, for the Engine API and for `skein service ps` and `skein node ps`.
//
// The keys `service` and `node` name objects as users type them, so they must be resolved to ids before the filter is
// used. Source: moby daemon/cluster/tasks.go, swarmkit manager/controlapi/task.go. Pure; any thread.
#pragma once
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/query/filters.h"
#include "runtime/query/joins.h"

namespace skein {

class TaskFilter {
 public:
  // Refused (invalid): as Filters::parse; a desired state that does not exist.
  static Result<TaskFilter> parse(const std::string& json);

  // Fills `services` and `nodes`. The first refusal of `find_id` is the result.
  using FindId = std::function<Result<std::string>(Aggregate kind, const std::string& typed)>;
  Result<void> resolve(const FindId& find_id);
  // Does not look at joined.networks and joined.node.
  bool matches(const JoinedTask& joined) const;
  // Resolves, and returns the tasks that match. Reads only the tasks of the services or nodes named, if any are.
  Result<std::vector<JoinedTask>> select(const View& view);

  std::set<std::string> services, nodes;  // ids; empty: any

 private:
  std::vector<TaskPtr> candidates(const View& view) const;

  Filters filters_;
  std::optional<bool> up_to_date_;
};

}  // namespace skein
