#include "runtime/containers/standalone/shared_namespaces.h"

#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {

Result<void> share_namespaces(const ContainerDirectory& containers, PrepareRequest& request) {
  const nlohmann::json& options = run_options(request);
  for (const auto& [option, kind] : {std::pair{"PidMode", "pid"}, std::pair{"IpcMode", "ipc"}}) {
    const std::string mode = options.value(option, std::string{});
    if (!mode.starts_with(kContainerNetwork)) continue;
    const auto other = containers.find(mode.substr(kContainerNetwork.size()));
    const std::string failed = "failed to join " + upper_case(kind) + " namespace: ";
    if (!other) return Refusal{Errc::fault, failed + other.refusal().text};
    if (!other->running) return Refusal{Errc::fault, failed + "container " + other->id + " is not running"};
    request.namespaces.emplace_back(kind, "/proc/" + std::to_string(other->pid) + "/ns/" + kind);
    if (std::string_view{kind} == "ipc") request.shared_memory = "/proc/" + std::to_string(other->pid) + "/ns/mnt";
  }
  return {};
}

}  // namespace skein
