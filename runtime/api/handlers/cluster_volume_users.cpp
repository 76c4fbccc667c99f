#include "runtime/api/handlers/cluster_volume_users.h"

#include <fmt/format.h>
#include <algorithm>

#include "events/base/text_encoding.h"
#include "events/domain/spec/volume_options.h"
#include "runtime/api/remote/node_request.h"
#include "runtime/containers/drivers/volume_drivers.h"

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

Result<std::string> standalone_user_of(const ApiContext& context, Gateway& gateway, const ClusterVolume& volume,
                                       const Request& request) {
  const std::string& name = volume.spec().name();
  if (volume.owner() == gateway.node_id()) return user_on_this_node(context, name);
  const NodePtr owner = read(gateway, [&](const View& view) { return view.node(volume.owner()); });
  if (!owner || owner->status().state() == NodeStatus::DOWN) return std::string{};
  const nlohmann::json filters{{"is-task", nlohmann::json::array({"false"})},
                               {"volume", nlohmann::json::array({name})}};
  const Result<nlohmann::json> listed = get_from_node(
      gateway, volume.owner(), "/containers/json?all=1&filters=" + percent_encode(filters.dump()), caller_of(request));
  if (!listed) return listed.refusal();
  return user_in_list(*listed, name);
}

}  // namespace

Result<void> check_no_standalone_user(const ApiContext& context, Gateway& gateway, const ClusterVolume& volume,
                                      const Request& request) {
  const Result<std::string> user = standalone_user_of(context, gateway, volume, request);
  if (!user && !request.target.query.flag("force"))
    return Refusal{Errc::conflict, fmt::format("cannot find out whether a container uses volume {} ({}); --force "
                                               "removes the volume, and kills such a container",
                                               volume.spec().name(), user.refusal().text)};
  if (!user || user->empty()) return {};
  return Refusal{Errc::conflict, fmt::format("volume {} is in use by container {:.12} on {}", volume.spec().name(),
                                             *user, volume.owner_hostname())};
}

}  // namespace skein
