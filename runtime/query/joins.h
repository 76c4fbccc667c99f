// Joins over the View: a task with what it refers to, and a service with the counts of its tasks. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/id_map.h"
#include "events/views/view.h"

namespace skein {

struct ServiceCounts {
  std::uint64_t running = 0, desired = 0, completed = 0;
};
// Source: swarmkit manager/controlapi/service.go ListServiceStatuses. Jobs count their current iteration only. A task
// on a node that is down does not count as running; Docker counts it and shows "4/3". A node on which the task of a
// global service has failed counts as desired; Docker leaves it out and shows "2/2" for three nodes.
class TaskCounter {
 public:
  explicit TaskCounter(const View& view);  // reads all nodes, so use one for all services; `view` must not change
  ServiceCounts count(const Service& service) const;

 private:
  const View& view_;
  IdSet down_nodes_;
};

struct JoinedTask {
  TaskPtr task;
  SpecPtr spec;                      // the one that it was created with
  std::vector<NetworkPtr> networks;  // of its attachments; those that are gone are left out
  ServicePtr service = {};           // nullptr: it was removed
  NodePtr node = {};                 // nullptr: none yet, or it was removed
};
JoinedTask join_task(const View& view, TaskPtr task);

std::string task_name(const Task& task, const std::string& service_name);  // "web.1.<id>", "glob.<node>.<id>"

// The name that people know an object by: "web", "web.1", a node's host name. Empty if the View has no such object.
std::string name_for_people(const View& view, Aggregate kind, const std::string& id);

}  // namespace skein
