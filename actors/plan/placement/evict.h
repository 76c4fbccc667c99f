// Evict: which tasks have to leave a node that has less than they have reserved: memory is gone, a GPU was taken out,
// or the daemon was told of fewer.
//
// The oldest stay, as long as they fit; tasks that reserve nothing stay always. Nodes that are not active are left
// alone. Source: swarmkit manager/orchestrator/constraintenforcer, which takes them in no order. (Tasks whose node no
// longer meets their service's constraints: reconcile.h.) Pure.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "actors/plan/service/slots.h"
#include "events/domain/reasons.h"

namespace skein::plan {

inline TaskError lacks_resources() {
  return {"assigned node no longer has the resources that are reserved", TaskStatus::LACKS_RESOURCES};
}

// Ids of those of the node's tasks that have to go.
std::vector<std::string> to_evict(const std::shared_ptr<const Node>& node, std::vector<TaskWithSpec> tasks);

}  // namespace skein::plan
