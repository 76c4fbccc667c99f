#include "runtime/query/live_nodes.h"

#include <algorithm>
#include <utility>

namespace skein {

std::vector<NodePtr> with_reachability(std::vector<NodePtr> nodes, const Gateway& gateway) {
  const std::vector<ManagerSeen> managers = gateway.managers();
  for (NodePtr& node : nodes) {
    if (!node->has_manager()) continue;
    const auto seen = std::ranges::find(managers, node->id(), &ManagerSeen::node_id);
    const bool reachable = seen != managers.end() && seen->reachable;
    const std::string trouble = seen == managers.end() ? std::string{} : seen->trouble;
    if (reachable == node->manager().reachable() && trouble.empty()) continue;
    auto live = std::make_shared<Node>(*node);
    live->mutable_manager()->set_reachable(reachable);
    if (!trouble.empty()) live->mutable_status()->set_message(trouble);
    node = std::move(live);
  }
  return nodes;
}

}  // namespace skein
