// The mesh's planner: wanted and seen -> the steps that make the second into the first. Pure, like every planner.
//
//   wanted --+--> allocate --> lay out --> what each namespace is to hold --+
//   seen   --+                                                              +--> difference --> steps
//            +--------------------------------------------------------------+
// Order of steps: memory (addresses are on disk before they are used), bridges, namespaces and legs, rules, removals
// and their flows, memory without what is gone. Invariants: a right `seen` gives no steps; carrying out all steps gives
// a `seen` that gives none; nothing that is not ours by name appears in a step. Order: rules follow the tasks they
// point at and precede the removal of those they pointed at, so that a packet never meets a translation to nowhere.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/allocate.h"
#include "netmesh/plan/layout.h"
#include "netmesh/plan/memory.h"
#include "netmesh/plan/seen.h"
#include "netmesh/plan/step.h"

namespace skein::mesh {

struct Plan {
  std::vector<Step> steps;
  std::vector<std::string> problems;                                 // what no step can make true, and why
  Memory memory;                                                     // what each wanted task has
  std::map<std::string, std::vector<std::string>> missing;           // task -> networks it is not on yet
  std::map<TaskId, std::string> refused;                             // why a task cannot have what it asks for
  std::vector<Leg> legs;                                             // all that are wanted
  BackendsByPort relayed;                                            // published ports by IPv6, which no step serves
  std::map<std::string, IpTable> ip_tables;                          // by space, after the steps
  std::map<std::string, std::shared_ptr<const OverlayPeers>> peers;  // likewise, unless `seen` has the same
};

// REQUIRES: subnet is chosen (subnet_choice.h), and `index` is that of `wanted`.
// Tasks whose id cannot be a name become problems.
Plan plan(const WantedNetwork& wanted, const NetworkIndex& index, const Subnet& subnet, Balancer balancer,
          const Seen& seen);

// The wanted tasks that can be named, by id. Points into `wanted`.
WantedTasks usable_tasks(const WantedNetwork& wanted, std::vector<std::string>& problems);

}  // namespace skein::mesh
