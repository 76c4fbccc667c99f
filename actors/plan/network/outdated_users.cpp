#include "actors/plan/network/outdated_users.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

#include "actors/plan/network/attachments.h"
#include "actors/plan/service/slots.h"
#include "events/domain/task_state.h"

namespace skein::plan {

std::vector<std::string> outdated_users_of_network(const View& view, const std::string& network_id) {
  const NetworkPtr network = view.network(network_id);
  if (!network) return {};
  const std::string ingress_id = network->spec().ingress() ? network_id : "";
  const auto has_it = [&](const ServiceSpec& spec) {
    return std::ranges::count(attachments_of(spec, ingress_id), network_id, &TaskNetwork::network_id) > 0;
  };
  std::map<std::string, std::set<std::uint64_t>> versions;  // by service
  for (const SpecPtr& spec : view.specs()) {
    const ServicePtr service = view.service(spec->service_id());
    if (service && service->spec_version() != spec->version() && has_it(spec->spec()) && !has_it(service->spec()))
      versions[spec->service_id()].insert(spec->version());
  }
  const FindNode find_node = [&view](std::string_view id) -> const Node* { return view.node(id).get(); };
  std::vector<std::string> ids;
  for (const auto& [service_id, with_network] : versions)
    for (const TaskPtr& task : view.tasks_of_service(service_id))
      if (is_live(*task) && home_of(*task, find_node) != Home::lost && with_network.contains(task->spec_version()))
        ids.push_back(task->id());
  return ids;
}

}  // namespace skein::plan
