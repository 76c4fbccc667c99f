#include "actors/leader/cluster_upgrade.h"

#include <optional>
#include <utility>

#include "actors/base/origin.h"
#include "events/domain/entry_label.h"
#include "events/domain/settings.h"
#include "events/domain/spec/route_labels.h"
#include "events/store/log_level.h"

namespace skein {

void ClusterUpgrade::follow(std::uint64_t index) {
  const ClusterPtr& cluster = admission_.cluster();
  if (is_done_ || admission_.log_level() < kLogLevel || !cluster || !label_entry_nodes(index)) return;
  is_done_ = true;
  const bool has_had_backup = admission_.storage()->has_backup();
  if (settings::complete(*cluster, has_had_backup).empty()) return;
  const auto decide = [has_had_backup](const Cluster& now, const DecideContext&) -> Result<Decision> {
    return settings::complete(now, has_had_backup);
  };
  parts_.ask(ask_cluster({decide, own_origin("upgrade", parts_.node_id, index), {}}));
}

// Without routes, no worker serves any, so none is labelled.
bool ClusterUpgrade::label_entry_nodes(std::uint64_t index) {
  const ClusterSpec& cluster = admission_.cluster()->spec();
  if (settings::is_set(cluster, settings::kHttpManagersOnly)) return true;
  bool any_has_label = false, has_routes = false, are_labelled = true;
  admission_.nodes()->each([&](const NodePtr& node) { any_has_label |= route::has_entry_label(node->spec()); });
  for (const auto& [id, service] : admission_.services()) has_routes |= route::has_routes(service->spec());
  if (!has_routes && !any_has_label) return true;
  const route::EntryRule rule = route::entry_rule(cluster, any_has_label);
  const auto decide = [rule](const Node& now, const DecideContext&) -> Result<Decision> {
    std::optional<NodeSpec> spec = route::labelled_for_upgrade(now, rule);
    if (!spec || now.revision() == 0) return Decision{};
    Decision decision;
    *decision.events.emplace_back(event_for(now.id())).mutable_node_spec_changed()->mutable_spec() = *std::move(spec);
    return decision;
  };
  admission_.nodes()->each([&](const NodePtr& node) {
    if (!route::labelled_for_upgrade(*node, rule)) return;
    are_labelled = false;
    if (asked_.insert(node->id()).second)
      parts_.ask({node->id(), Ask<Node>{decide, own_origin("upgrade", parts_.node_id, index), {}}, Aggregate::node});
  });
  return are_labelled;
}

}  // namespace skein
