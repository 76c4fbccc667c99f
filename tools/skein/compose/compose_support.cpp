#include "tools/skein/compose/compose_support.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "events/base/sizes.h"
#include "events/base/text.h"

namespace skein::cli {
namespace {

constexpr auto kIgnoredKeys = std::to_array<std::string_view>({"annotations",
                                                               "attach",
                                                               "blkio_config",
                                                               "build",
                                                               "cgroup",
                                                               "cgroup_parent",
                                                               "cgroupns_mode",
                                                               "container_name",
                                                               "cpu_count",
                                                               "cpu_percent",
                                                               "cpu_period",
                                                               "cpu_quota",
                                                               "cpu_rt_period",
                                                               "cpu_rt_runtime",
                                                               "cpu_shares",
                                                               "cpuset",
                                                               "credential_spec",
                                                               "develop",
                                                               "device_cgroup_rules",
                                                               "devices",
                                                               "domainname",
                                                               "expose",
                                                               "external_links",
                                                               "ipc",
                                                               "links",
                                                               "mac_address",
                                                               "mem_swappiness",
                                                               "memswap_limit",
                                                               "network_mode",
                                                               "oom_kill_disable",
                                                               "pid",
                                                               "platform",
                                                               "privileged",
                                                               "pull_policy",
                                                               "pull_refresh_after",
                                                               "storage_opt",
                                                               "userns_mode",
                                                               "uts"});
constexpr auto kIgnoredAttachmentKeys = std::to_array<std::string_view>(
    {"gw_priority", "interface_name", "ipv4_address", "ipv6_address", "link_local_ips", "mac_address", "priority"});

struct RefusedKey {
  std::string_view key;
  const char* remedy;
};
constexpr const char* kNoDevices = "tasks get no devices";
constexpr const char* kNoHooks = "put the command into the entrypoint, or into a service that this one depends on";
constexpr std::array kRefusedKeys{
    RefusedKey{"gpus", kNoDevices},
    RefusedKey{"models", "run the model's server as a service"},
    RefusedKey{"post_start", kNoHooks},
    RefusedKey{"pre_start", kNoHooks},
    RefusedKey{"pre_stop", "let the program handle its stop_signal"},
    RefusedKey{"provider", "create the resource yourself, and pass its address in a variable"},
    RefusedKey{"runtime", "all tasks run with crun"},
    RefusedKey{"umask", "set it in the entrypoint"},
    RefusedKey{"use_api_socket", "mount the socket as a volume"},
    RefusedKey{"volume_driver", "define a volume under the top-level key `volumes`, and name the driver there"},
    RefusedKey{"volumes_from", "define a volume under the top-level key `volumes`, and name it in each service"}};

Refusal not_on_a_cluster(std::string_view what, std::string_view remedy) {
  return invalid(fmt::format("{} is not supported: {}", what, remedy));
}

}  // namespace

bool is_key_of_one_host(std::string_view key) {
  return std::ranges::contains(kIgnoredKeys, key) || std::ranges::contains(kRefusedKeys, key, &RefusedKey::key);
}

bool is_attachment_key_of_one_host(std::string_view key) { return std::ranges::contains(kIgnoredAttachmentKeys, key); }

void add_ignored_keys(const YamlValue& service, std::set<std::string>& into) {
  for (const std::string_view key : kIgnoredKeys)
    if (service.contains(key)) into.emplace(key);
  if (service.contains("restart") && mapping_in(service, "deploy").contains("restart_policy"))
    into.emplace("restart beside restart_policy");
  for (const YamlValue& network : mapping_in(service, "networks"))
    for (const std::string_view key : kIgnoredAttachmentKeys)
      if (network.contains(key)) into.emplace(key);
  for (const std::string& entry : service.value("tmpfs", std::vector<std::string>{}))
    if (tmpfs_as_volume(entry).is_null()) into.insert("tmpfs " + entry);
  for (const std::string& entry : service.value("security_opt", std::vector<std::string>{}))
    if (security_option_as_privileges(entry).is_null()) into.insert("security_opt " + entry);
}

Result<void> check_runs_on_cluster(const YamlValue& service) {
  for (const RefusedKey& each : kRefusedKeys)
    if (service.contains(each.key) && service[each.key] != false && service[each.key] != "runc")
      return not_on_a_cluster(each.key, each.remedy);
  if (mapping_in(mapping_in(mapping_in(service, "deploy"), "resources"), "reservations").contains("devices"))
    return not_on_a_cluster("deploy.resources.reservations.devices", kNoDevices);
  for (const YamlValue& port : service.value("ports", YamlValue::array()))
    if (port.contains("host_ip"))
      return not_on_a_cluster(
          fmt::format("the address {} of port {}", text_of(port["host_ip"]), text_of(port["target"])),
          "a published port is open on every address of every node. Remove the address, or the port");
  return {};
}

YamlValue tmpfs_as_volume(const std::string& entry) {
  const std::string target = entry.substr(0, entry.find(':'));
  YamlValue volume{{"type", "tmpfs"}, {"target", target}};
  for (const std::string& option : split_items(entry.substr(target.size()), ":,")) {
    const std::string value = option.substr(option.find('=') + 1);
    const Result<std::int64_t> size = parse_size(value);
    const std::optional<unsigned> mode = parse_number<unsigned>(value, 8);
    if (option.starts_with("size=") && size)
      volume["tmpfs"]["size"] = *size;
    else if (option.starts_with("mode=") && mode)
      volume["tmpfs"]["mode"] = *mode;
    else if (option == "ro")
      volume["read_only"] = true;
    else if (option != "rw" && option != "noexec" && option != "nosuid" && option != "nodev")
      return nullptr;
  }
  return volume;
}

YamlValue security_option_as_privileges(std::string entry) {
  std::ranges::replace(entry, ':', '=');
  YamlValue privileges;
  if (entry == "no-new-privileges" || entry == "no-new-privileges=true") privileges["NoNewPrivileges"] = true;
  if (entry == "no-new-privileges=false") privileges["NoNewPrivileges"] = false;
  if (entry == "seccomp=unconfined") privileges["Seccomp"]["Mode"] = "unconfined";
  if (entry == "apparmor=unconfined") privileges["AppArmor"]["Mode"] = "disabled";
  return privileges;
}

}  // namespace skein::cli
