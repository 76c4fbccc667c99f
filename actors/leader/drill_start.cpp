#include "actors/leader/drill_start.h"

#include <utility>

#include "actors/base/origin.h"
#include "actors/plan/node/drill.h"
#include "events/domain/node.h"

namespace skein {

DrillStart::DrillStart(const LeaderSeed& seed, std::string node_id, std::uint64_t drill_since, AskNode ask)
    : node_id_{std::move(node_id)}, ask_{std::move(ask)} {
  for (const NodePtr& node : seed.nodes) {
    if (!plan::is_outside_drill(*node, node_id_, drill_since)) continue;
    outside_.insert(node->id());
    remove_if_worker(*node);
  }
}

void DrillStart::follow(const FoldedRecord& record) {
  if (is_over()) return;
  for (const FoldedChange& folded : record.changes) {
    const Change& change = folded.change;
    if (change.kind != Aggregate::node || !outside_.contains(change.id)) continue;
    if (change.removed)
      outside_.erase(change.id);
    else
      remove_if_worker(*std::get<NodePtr>(change.state));
  }
}

// The membership actor demotes the managers, because they are not in Raft.
void DrillStart::remove_if_worker(const Node& node) const {
  if (node.role() != WORKER) return;
  RemoveNode command;
  command.set_node_id(node.id());
  command.set_force(true);
  const auto decide = [command](const Node& state, const DecideContext& context) {
    return node::decide(state, command, {}, context);
  };
  ask_({node.id(), Ask<Node>{decide, own_origin("roster", node_id_, 0), {}}, Aggregate::node});
}

}  // namespace skein
