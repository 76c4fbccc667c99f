#include "actors/plan/network/attachments.h"

#include <algorithm>

#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {

bool needs_networks(const ServiceSpec& spec) { return route::needs_ingress(spec) || !service::networks(spec).empty(); }

std::vector<TaskNetwork> attachments_of(const ServiceSpec& spec, const std::string& ingress_id) {
  std::vector<TaskNetwork> attached;
  if (!ingress_id.empty() && route::needs_ingress(spec)) attached.emplace_back().set_network_id(ingress_id);
  for (const NetworkAttachmentConfig& config : service::networks(spec)) {
    const bool twice = std::any_of(attached.begin(), attached.end(),
                                   [&](const TaskNetwork& network) { return network.network_id() == config.target(); });
    if (twice) continue;
    TaskNetwork& network = attached.emplace_back();
    network.set_network_id(config.target());
    *network.mutable_aliases() = config.aliases();
  }
  return attached;
}

}  // namespace skein::plan
