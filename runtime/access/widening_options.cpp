#include "runtime/access/widening_options.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "runtime/containers/oci/masked_paths.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

using nlohmann::json;
using Words = std::vector<std::string>;

void add_namespaces(const json& options, const AssignedTask& task, Words& words) {
  for (const auto& [key, word] :
       {std::pair{"PidMode", "pid="}, {"IpcMode", "ipc="}, {"UTSMode", "uts="}, {"CgroupnsMode", "cgroupns="}})
    if (const std::string mode = options.value(key, ""); mode == "host" || mode.starts_with("container:"))
      words.push_back(word + mode);
  if (is_on(task, kHostNetwork)) words.emplace_back("network=host");
  if (const std::string owner = network_owner(task); !owner.empty()) words.push_back("network=container:" + owner);
}

// Clients and migrations repeat the lists of their Docker, which lack the paths that later releases have added.
bool opens_system_paths(const json& options) {
  const auto lacks = [&options](const char* key, const std::string& path) {
    const auto list = options.find(key);
    return list != options.end() && list->is_array() && std::find(list->begin(), list->end(), path) == list->end();
  };
  for (const std::string& path : masked_paths())
    if (path != "/proc/interrupts" && !path.starts_with("/sys/devices/") && lacks("MaskedPaths", path)) return true;
  return std::ranges::any_of(kReadOnlyPaths, [&](const char* path) { return lacks("ReadonlyPaths", path); });
}

void add_confinement(const json& options, const Privileges& privileges, Words& words) {
  if (!privileges.seccomp_mode().empty()) words.push_back("seccomp=" + privileges.seccomp_mode());
  if (privileges.apparmor_mode() == "disabled") words.emplace_back("apparmor=unconfined");
  if (privileges.apparmor_mode() == "custom") words.push_back("apparmor=" + privileges.apparmor_profile());
  if (opens_system_paths(options))
    words.emplace_back(options.value("MaskedPaths", json{}) == json::array() ? "systempaths=unconfined"
                                                                             : "systempaths=custom");
  for (const std::string option : options.value("SecurityOpt", json::array()))
    if (!no_new_privileges_of(option).value_or(true)) words.emplace_back("no-new-privileges=false");
  const json annotations = options.value("Annotations", json::object());
  for (const auto& [key, value] : annotations.items())
    if (key.starts_with("run.oci.")) words.push_back("annotation=" + key);  // crun's, which can replace the filter
}

void add_devices(const json& options, Words& words) {
  for (const json& device : options.value("Devices", json::array()))
    words.push_back("device=" + device.value("PathOnHost", ""));
  for (const std::string rule : options.value("DeviceCgroupRules", json::array()))
    words.push_back("device-cgroup-rule=" + rule);
}

}  // namespace

std::vector<std::string> widening_options(const ContainerRecord& container) {
  const json options = run_options(container).is_object() ? run_options(container) : json::object();
  const ContainerSpec& spec = container.task->spec().container();
  Words words;
  if (options.value("Privileged", false)) words.emplace_back("privileged");
  add_namespaces(options, *container.task, words);
  add_confinement(options, spec.privileges(), words);
  for (const std::string& capability : spec.cap_add()) words.push_back("cap-add=" + capability);
  add_devices(options, words);
  return words;
}

}  // namespace skein
