// ClusterOverview: what the console's overview shows of the cluster at one moment. Holds pointers to immutable states,
// so that the View is not locked while JSON is written.
//
// Tasks that have ended and have been replaced are left out: there are several for each one that runs.
// Pure; any thread.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/api/json/service_json.h"

namespace skein {

struct ShownTask {
  TaskPtr task;
  std::size_t service;  // its index in `services`
};

struct ClusterOverview {
  LogIndex index;
  WallTime time;
  std::vector<NodePtr> nodes;
  std::vector<ServicePtr> services;
  std::vector<ServiceCounts> counts;  // by index in `services`
  std::vector<ShownTask> tasks;
  std::vector<NetworkPtr> networks;
  std::map<Aggregate, std::vector<Object>> objects;  // of the generic kinds
};

// overview_of() reads one moment. overview_now() reads the current state in several short steps, so as not to block the
// view actor; later parts may include changes that earlier ones do not.
ClusterOverview overview_of(const View& view);
ClusterOverview overview_now(Gateway& gateway);

Json overview_to_json(const ClusterOverview& overview);

}  // namespace skein
