#include "actors/plan/node/swarm_news.h"

#include <algorithm>

namespace skein::plan {

wire::SwarmNews news_of_managers(const std::vector<NodePtr>& nodes, const std::string& leader_id) {
  wire::SwarmNews news;
  news.set_leader_id(leader_id);
  for (const NodePtr& node : nodes) {
    if (node->role() != MANAGER || node->manager().addr().empty()) continue;
    wire::ManagerAddress& manager = *news.add_managers();
    manager.set_node_id(node->id());
    manager.set_addr(node->manager().addr());
  }
  return news;
}

void learn_managers(std::vector<wire::ManagerAddress>& known, const wire::SwarmNews& news) {
  // Only the leader says the role. An unconfirmed restore may have to give way to the managers known so far.
  if (news.has_role() && !news.unconfirmed() && !news.managers().empty()) known.clear();
  for (const wire::ManagerAddress& told : news.managers()) {
    const auto is_it = [&](const auto& each) { return each.node_id() == told.node_id() && each.addr() == told.addr(); };
    if (std::ranges::none_of(known, is_it)) known.push_back(told);
  }
  std::ranges::stable_sort(known, {}, [](const auto& each) -> const std::string& { return each.node_id(); });
}

}  // namespace skein::plan
