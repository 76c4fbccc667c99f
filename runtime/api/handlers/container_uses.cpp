#include "runtime/api/handlers/container_uses.h"

#include <string>
#include <string_view>

#include "runtime/api/access_objects.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

template <class Mounts>
Result<void> ask_to_use_volumes(const Request& request, const Mounts& mounts) {
  for (const Mount& mount : mounts) {
    if (mount.type() != Mount::VOLUME || mount.source().empty()) continue;
    const AccessObject volume{"volume", mount.source(), mount.source(), label_map(mount.volume_labels())};
    if (Result<void> may = permit_of(request).ask_to_use(volume); !may) return may;
  }
  return {};
}

Result<void> ask_to_use_networks(const ApiContext& context, const Request& request, const AssignedTask& task) {
  for (const TaskNetwork& network : task.networks())
    if (Result<void> may = ask_to_use_network(context, request, network.network_id()); !may) return may;
  return {};
}

}  // namespace

Result<void> ask_to_use_network(const ApiContext& context, const Request& request, const std::string& typed) {
  const auto is_predefined = [](std::string_view name) { return name == "bridge" || name == "host" || name == "none"; };
  if (is_predefined(typed) || typed.starts_with(kContainerNetwork)) return {};
  const Result<AccessObject> found = find_network_object(context, typed);
  if (found && is_predefined(found->name)) return {};
  return permit_of(request).ask_to_use(found ? *found : AccessObject{"network", {}, typed, {}});
}

Result<void> ask_about_uses(const ApiContext& context, const Request& request, const StandaloneSpec& spec) {
  if (Result<void> may = ask_to_use_volumes(request, spec.common.spec().container().mounts()); !may) return may;
  if (Result<void> may = ask_to_use_networks(context, request, spec.common); !may) return may;
  for (const char* option : {"NetworkMode", "PidMode"}) {
    const std::string mode = spec.options.value(option, "");
    if (!mode.starts_with(kContainerNetwork)) continue;
    const auto other = context.containers.find(mode.substr(kContainerNetwork.size()));
    if (!other || !other->task) continue;
    // A process's files can be read through /proc.
    Result<void> may = std::string_view{option} == "PidMode" ? ask_to_use_volumes(request, other->mounts)
                                                             : ask_to_use_networks(context, request, *other->task);
    if (!may) return may;
  }
  return {};
}

}  // namespace skein
