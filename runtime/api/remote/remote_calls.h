// RemoteCalls: passes requests about the container of a task on to the node that has it
// (docs/dev/design/remote-calls.md). It is the detour of the engine API's router.
//
// `context` outlives it, and it outlives its responses. Threads: any at once.
#pragma once
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "runtime/api/api_context.h"
#include "runtime/query/task_containers.h"

namespace skein {

// Whether the operation also works for containers of other nodes.
bool reaches_other_nodes(const Operation& operation);

// The task that a request means by a container's or an exec's id, if this node has no such container or exec by
// itself. nullopt: it has one, there is no such task, or this node is no manager.
std::optional<Result<TaskContainer>> find_in_cluster(const ApiContext& context, RequestSubject::Kind kind,
                                                     const std::string& typed);

// With the labels that rules see on the task's own node.
AccessObject object_of(const TaskContainer& container);

class RemoteCalls {
 public:
  explicit RemoteCalls(const ApiContext& context) : context_{context} {}
  Result<Response> answer(const Operation& operation, const Request& request, const Action& action);

 private:
  Result<Response> forward(const Operation& operation, const Request& request, const TaskContainer& container);
  Result<void> check_forwarded_exec(const Request& request) const;
  Result<void> check_not_broken(const std::string& exec) const;
  void note_broken(const std::string& exec, const Refusal& why);

  const ApiContext& context_;
  std::deque<std::pair<std::string, Refusal>> broken_;  // the last execs whose streams failed; the event loop owns it
};

}  // namespace skein
