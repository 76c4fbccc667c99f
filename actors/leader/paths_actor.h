// The paths actor: gives nodes their tunnel addresses, collects their paths, and switches an upgraded cluster over.
//
// stands for   plan::TunnelDirectory, on the leader, for one term
// receives     FoldedRecords  those with nodes, networks or the cluster
//              NodeSaid       a node's PathReport
//              Submit         ReadPathStatus
//              PathsRefused   from itself, a while after the log has refused an event
// sends        AskAggregate{tunnel address of a node; network.trusted-lan} to leadership
// supervised   by leadership; ends with the term
// restarts as  the addresses in the log; nodes report their paths in each new session
// invariants   no tunnel address has two holders
#pragma once
#include <memory>
#include <string>

#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

struct PathsRefused {
  std::string node_id;  // empty: the setting
  bool has_waited = false;
};
using PathsActor = serves<void(FoldedRecords), void(NodeSaid), void(Submit), void(PathsRefused)>;

// `node_id`: this manager's.
PathsActor spawn_paths(caf::local_actor& parent, const std::string& node_id, AggregateRouter aggregates,
                       std::shared_ptr<const LeaderSeed> seed);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PathsRefused)
