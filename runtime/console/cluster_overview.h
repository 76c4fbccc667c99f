// ClusterOverview: what the console's overview shows of the cluster at one moment. Holds pointers to immutable states,
// so that the View is not locked while JSON is written.
//
// Tasks that have ended and have been replaced are left out: there are several for each one that runs.
// Pure; any thread.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/api/json/service_json.h"

namespace skein {

struct ShownTask {
  std::size_t service = 0;  // its index in `services`
  std::int64_t node = -1;   // its index in `nodes`
  TaskState state = TaskState{};
  std::uint64_t slot = 0;
};

// Slots take several times as long as all the rest, because each task must be unpacked for them.
enum class TaskSlots : unsigned char { included, omitted };

struct ClusterOverview {
  LogIndex index;
  WallTime time;
  std::vector<NodePtr> nodes;
  std::vector<ServicePtr> services;
  std::vector<ServiceCounts> counts;  // by index in `services`
  TaskSlots slots = TaskSlots::included;
  std::vector<ShownTask> tasks;
  std::vector<TaskPtr> waiting;  // those that are to run, and do not yet
  std::vector<NetworkPtr> networks;
  std::map<Aggregate, std::vector<Object>> objects;  // of the generic kinds
};

// overview_of() reads one moment. overview_now() reads the current state in several short steps, so as not to block the
// view actor; later parts may include changes that earlier ones do not.
ClusterOverview overview_of(const View& view, TaskSlots slots);
ClusterOverview overview_now(Gateway& gateway, TaskSlots slots);

Json overview_to_json(const ClusterOverview& overview);

}  // namespace skein
