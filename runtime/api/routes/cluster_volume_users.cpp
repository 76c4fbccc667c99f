#include "runtime/api/routes/cluster_volume_users.h"

#include <algorithm>

#include "events/base/text_encoding.h"
#include "events/domain/spec/volume_options.h"
#include "runtime/api/remote/node_request.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

std::string user_on_this_node(const ApiContext& context, const std::string& name) {
  const auto is_it = [&name](const Mount& mount) { return volume::names_driver(mount) && mount.source() == name; };
  for (const ContainerRecord& container : context.containers.list())
    if (is_standalone(container) && std::ranges::any_of(container.mounts, is_it)) return container.id;
  return {};
}

// Another node has written the list, so any member may be missing or of another type.
std::string user_in_list(nlohmann::json containers, const std::string& name) {
  for (nlohmann::json& container : containers) {
    if (!container.is_object() || !container["Id"].is_string()) continue;
    for (nlohmann::json& mount : container["Mounts"])
      if (mount.is_object() && mount["Name"] == name && mount["Driver"] == kBuiltInVolumeDriver)
        return container["Id"].get<std::string>();
  }
  return {};
}

}  // namespace

std::string standalone_user_of(const ApiContext& context, Gateway& gateway, const ClusterVolume& volume,
                               const Request& request) {
  const std::string& name = volume.spec().name();
  if (volume.owner().empty()) return {};
  if (volume.owner() == gateway.node_id()) return user_on_this_node(context, name);
  const nlohmann::json filters{{"is-task", nlohmann::json::array({"false"})},
                               {"volume", nlohmann::json::array({name})}};
  const Result<nlohmann::json> listed = get_from_node(
      gateway, volume.owner(), "/containers/json?all=1&filters=" + percent_encode(filters.dump()), caller_of(request));
  return listed ? user_in_list(*listed, name) : std::string{};
}

}  // namespace skein
