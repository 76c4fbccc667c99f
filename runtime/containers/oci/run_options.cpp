#include "runtime/containers/oci/run_options.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "runtime/containers/oci/devices.h"
#include "runtime/containers/oci/exec_process.h"
#include "runtime/containers/oci/oci_spec.h"

namespace skein {
namespace {

using nlohmann::json;

struct Place {
  const char* option;
  const char* pointer;  // to the same value in config.json
};
constexpr std::array kPlaces{Place{"CpuShares", "/linux/resources/cpu/shares"},
                             Place{"CpuPeriod", "/linux/resources/cpu/period"},
                             Place{"CpuQuota", "/linux/resources/cpu/quota"},
                             Place{"CpusetCpus", "/linux/resources/cpu/cpus"},
                             Place{"CpusetMems", "/linux/resources/cpu/mems"},
                             Place{"MemoryReservation", "/linux/resources/memory/reservation"},
                             Place{"MemorySwap", "/linux/resources/memory/swap"},
                             Place{"MemorySwappiness", "/linux/resources/memory/swappiness"},
                             Place{"OomKillDisable", "/linux/resources/memory/disableOOMKiller"},
                             Place{"MaskedPaths", "/linux/maskedPaths"},
                             Place{"ReadonlyPaths", "/linux/readonlyPaths"},
                             Place{"Domainname", "/linux/sysctl/kernel.domainname"}};
constexpr std::array kThrottles{Place{"BlkioDeviceReadBps", "/linux/resources/blockIO/throttleReadBpsDevice"},
                                Place{"BlkioDeviceWriteBps", "/linux/resources/blockIO/throttleWriteBpsDevice"},
                                Place{"BlkioDeviceReadIOps", "/linux/resources/blockIO/throttleReadIOPSDevice"},
                                Place{"BlkioDeviceWriteIOps", "/linux/resources/blockIO/throttleWriteIOPSDevice"}};

std::string text_of(const json& options, const char* name) { return options.value(name, std::string{}); }

json* mount_at(json& config, const std::string& destination) {
  for (json& mount : config["mounts"])
    if (mount["destination"] == destination) return &mount;
  return nullptr;
}

void drop_mount(json& config, const std::string& destination) {
  json kept = json::array();
  for (json& mount : config["mounts"])
    if (mount["destination"] != destination) kept.push_back(std::move(mount));
  config["mounts"] = std::move(kept);
}

void drop_option(json& config, const std::string& destination, const char* option) {
  json* mount = mount_at(config, destination);
  if (mount == nullptr) return;
  json& options = (*mount)["options"];
  options.erase(std::remove(options.begin(), options.end(), option), options.end());
}

void drop_namespace(json& config, const char* type) {
  json& all = config["linux"]["namespaces"];
  all.erase(std::remove_if(all.begin(), all.end(), [&](const json& each) { return each["type"] == type; }), all.end());
}

Result<void> put_throttles(const json& options, json& config) {
  for (const auto& [option, pointer] : kThrottles) {
    if (!options.contains(option)) continue;
    for (const json& limit : options[option]) {
      const auto device = device_at(limit.at("Path"));
      if (!device) return device.refusal();
      config[json::json_pointer{pointer}].push_back(
          {{"major", device->major}, {"minor", device->minor}, {"rate", limit.at("Rate")}});
    }
  }
  return {};
}

void put_device(const Device& device, const std::string& access, json& config) {
  json& all = config["linux"]["devices"];
  all.push_back({{"path", device.path},
                 {"type", std::string(1, device.type)},
                 {"major", device.major},
                 {"minor", device.minor},
                 {"fileMode", device.mode},
                 {"uid", device.uid},
                 {"gid", device.gid}});
  config["linux"]["resources"]["devices"].push_back({{"allow", true},
                                                     {"type", std::string(1, device.type)},
                                                     {"major", device.major},
                                                     {"minor", device.minor},
                                                     {"access", access}});
}

Result<void> put_devices(const json& options, json& config) {
  for (const json& wanted : options.value("Devices", json::array())) {
    const auto devices = devices_below(wanted.at("PathOnHost"), wanted.at("PathInContainer"));
    if (!devices) return devices.refusal();
    for (const Device& device : *devices) put_device(device, wanted.at("CgroupPermissions"), config);
  }
  for (const std::string rule : options.value("DeviceCgroupRules", json::array()))
    config["linux"]["resources"]["devices"].push_back(device_rule(rule));
  return {};
}

bool has_no_quota(const json& options) { return options.value("CpuQuota", std::int64_t{0}) < 0; }

bool has_security_option(const json& options, const char* prefix) {
  const json security = options.value("SecurityOpt", json::array());
  return std::any_of(security.begin(), security.end(),
                     [&](const std::string& each) { return each.starts_with(prefix); });
}

// Grants all privileges of root on the node, except for separate settings. --cap-drop has no effect, as with Docker.
Result<void> put_all_privileges(const json& options, json& config) {
  if (auto given = give_privileges(config["process"]); !given) return given;
  json& part = config["linux"];
  if (!has_security_option(options, "seccomp=")) part.erase("seccomp");
  if (!has_security_option(options, "apparmor")) config["process"].erase("apparmorProfile");
  for (const char* confining : {"maskedPaths", "readonlyPaths"}) part.erase(confining);
  for (const char* place : {"/sys", "/sys/fs/cgroup"}) drop_option(config, place, "ro");
  for (const Device& device : node_devices()) put_device(device, "rwm", config);
  part["resources"]["devices"] = json::array({{{"allow", true}, {"access", "rwm"}}});
  return {};
}

void put_ipc(const std::string& mode, json& config) {
  if (mode == "none") drop_mount(config, "/dev/shm");
  if (mode != "host") return;
  drop_namespace(config, "ipc");
  for (const char* shared : {"/dev/shm", "/dev/mqueue"}) {
    drop_mount(config, shared);
    if (std::error_code ignored; !std::filesystem::exists(shared, ignored)) continue;
    config["mounts"].push_back(
        {{"destination", shared}, {"type", "bind"}, {"source", shared}, {"options", {"rbind", "rprivate"}}});
  }
}

void put_namespaces(const json& options, json& config) {
  if (text_of(options, "PidMode") == "host") drop_namespace(config, "pid");
  put_ipc(text_of(options, "IpcMode"), config);
  if (has_node_name(options)) {
    drop_namespace(config, "uts");
    config.erase("hostname");
  }
  const std::string cgroups = text_of(options, "CgroupnsMode");
  if (!cgroups.empty()) drop_namespace(config, "cgroup");
  if (cgroups == "private") config["linux"]["namespaces"].push_back({{"type", "cgroup"}});
}

// An option of the user replaces the default with the opposite meaning: "exec" removes "noexec".
json tmpfs_options(const std::string& typed) {
  std::vector<std::string> options{"noexec", "nosuid", "nodev"};
  std::istringstream words{typed};
  for (std::string word; std::getline(words, word, ',');) {
    const std::string opposite = word.starts_with("no") ? word.substr(2) : "no" + word;
    std::erase(options, opposite);
    std::erase(options, word);
    if (!word.empty()) options.push_back(word);
  }
  return options;
}

void put_tmpfs(const json& options, json& config) {
  const json wanted = options.value("Tmpfs", json::object());
  for (const auto& [target, typed] : wanted.items())
    if (json* mount = mount_at(config, target)) (*mount)["options"] = tmpfs_options(typed);
}

void put_rest(const json& options, json& config) {
  const json size = options.value("ConsoleSize", json::array({0, 0}));
  if (config["process"]["terminal"] == true && size[0] != 0)
    config["process"]["consoleSize"] = {{"height", size[0]}, {"width", size[1]}};
  const json notes = options.value("Annotations", json::object());
  for (const auto& [key, value] : notes.items()) config["annotations"][key] = value;
}

}  // namespace

std::string cgroup_parent(const json& options) { return text_of(options, "CgroupParent"); }

bool is_writable_below(const json& options, const std::string& target) {
  const json targets = options.value("ReadOnlyNonRecursive", json::array());
  return std::find(targets.begin(), targets.end(), json(target)) != targets.end();
}

std::optional<bool> no_new_privileges_of(std::string_view option) {
  constexpr std::string_view kName = "no-new-privileges";
  if (option == kName) return true;
  if (!option.starts_with(kName) || (option[kName.size()] != '=' && option[kName.size()] != ':')) return std::nullopt;
  const std::string_view value = option.substr(kName.size() + 1);
  if (value == "true" || value == "1") return true;
  return value == "false" || value == "0" ? std::optional{false} : std::nullopt;
}

bool has_node_name(const json& options) { return text_of(options, "UTSMode") == "host"; }

json changeable_limits(const StandaloneSpec& spec, bool swap_accounting) {
  constexpr std::string_view kResources = "/linux/resources";
  const json& options = spec.options;
  json limits = oci_limits(spec.common, swap_accounting);
  for (const auto& [option, pointer] : kPlaces)
    if (options.contains(option) && std::string_view{pointer}.starts_with(kResources))
      limits[json::json_pointer{pointer + kResources.size()}] = options[option];
  if (!swap_accounting && limits.contains("memory")) limits["memory"].erase("swap");
  if (has_no_quota(options)) limits["cpu"].erase("quota");
  return limits;
}

std::vector<std::string> lifted_limits(const StandaloneSpec& spec) {
  std::vector<std::string> controllers;
  if (has_no_quota(spec.options)) controllers.emplace_back("cpu");
  if (spec.common.spec().resources().limits().pids() <= 0) controllers.emplace_back("pids");
  return controllers;
}

Result<void> apply_run_options(const json& options, bool swap_accounting, json& config) {
  if (options.empty()) return {};
  if (options.value("Privileged", false)) {
    if (auto put = put_all_privileges(options, config); !put) return put;
  }
  for (const auto& [option, pointer] : kPlaces)
    if (options.contains(option)) config[json::json_pointer{pointer}] = options[option];
  if (has_no_quota(options)) config["linux"]["resources"]["cpu"].erase("quota");
  if (!swap_accounting && options.contains("MemorySwap")) config["linux"]["resources"]["memory"].erase("swap");
  for (const std::string option : options.value("SecurityOpt", json::array()))  // also against the daemon's default
    if (const std::optional<bool> is_set = no_new_privileges_of(option)) config["process"]["noNewPrivileges"] = *is_set;
  put_namespaces(options, config);
  put_tmpfs(options, config);
  put_rest(options, config);
  if (auto put = put_throttles(options, config); !put) return put;
  return put_devices(options, config);
}

}  // namespace skein
