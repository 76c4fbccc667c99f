#include "runtime/node/host_facts.h"

#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "events/base/files.h"
#include "events/store/log_level.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/networks/host_programs.h"
#include "runtime/containers/oci/apparmor.h"
#include "runtime/node/config/reloadable.h"
#include "runtime/node/generic_resources.h"

namespace skein {
namespace {

// One value of /etc/os-release, without quotes.
std::string os_release(const std::string& key) {
  std::ifstream file{"/etc/os-release"};
  for (std::string line; std::getline(file, line);) {
    if (line.rfind(key + "=", 0) != 0) continue;
    std::string value = line.substr(key.size() + 1);
    std::erase(value, '"');
    return value;
  }
  return {};
}

std::string cgroup_version() { return ::access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0 ? "2" : "1"; }

bool is_on(const char* setting) { return read_text(setting).starts_with('1'); }

// In Docker's words. Numbers from statfs(2).
std::string file_system_of(const std::string& path) {
  constexpr std::pair<unsigned, const char*> kNames[] = {{0xef53, "extfs"},         {0x58465342, "xfs"},
                                                         {0x9123683e, "btrfs"},     {0x01021994, "tmpfs"},
                                                         {0x794c7630, "overlayfs"}, {0x2fc12fc1, "zfs"}};
  struct statfs info {};
  if (::statfs(path.c_str(), &info) != 0) return "<unknown>";
  for (const auto& [magic, name] : kNames)
    if (static_cast<unsigned>(info.f_type) == magic) return name;
  return "<unknown>";
}

std::vector<std::string> security_options(const DaemonConfig& config) {
  std::vector<std::string> out;
  if (AppArmor::is_used({})) out.emplace_back("name=apparmor");
  out.emplace_back("name=seccomp,profile=builtin");
  if (cgroup_version() == "2") out.emplace_back("name=cgroupns");
  if (config.no_new_privileges) out.emplace_back("name=no-new-privileges");
  return out;
}

std::string machine_hostname() {
  char name[256] = {};
  gethostname(name, sizeof name - 1);
  return name;
}

// "crun version 1.8.1" -> "1.8.1", from the package database's file rather than by running the program.
std::string package_version(const std::string& package) {
  std::ifstream file{"/var/lib/dpkg/status"};
  bool ours = false;
  for (std::string line; std::getline(file, line);) {
    if (line.rfind("Package: ", 0) == 0) ours = line.substr(9) == package;
    if (ours && line.rfind("Version: ", 0) == 0) return line.substr(9, line.find('-', 9) - 9);
  }
  return "unknown";
}

Plugin plugin(const char* type, const std::string& name) {
  Plugin made;
  made.set_type(type);
  made.set_name(name);
  return made;
}

void put_settings(const DaemonConfig& config, HostFacts& facts) {
  facts.labels = config.labels;
  facts.insecure_registries = config.insecure_registries;
  facts.insecure_registries.emplace_back("127.0.0.0/8");  // as ImageStore has it
  facts.registry_mirrors = config.registry_mirrors;
  facts.authorization_plugins = config.authorization_plugins;
  facts.debug = config.debug || config.log_level == "debug";
}

void look_at_host_again(const DaemonConfig& config, HostFacts& facts) {
  struct sysinfo memory {};
  sysinfo(&memory);
  facts.hostname = config.hostname.empty() ? machine_hostname() : config.hostname;
  facts.cpus = static_cast<std::uint64_t>(std::max(1, ::get_nprocs()));
  facts.memory_bytes = static_cast<std::uint64_t>(memory.totalram) * memory.mem_unit;
  facts.ipv4_forwarding = is_on("/proc/sys/net/ipv4/ip_forward");
  facts.bridge_filters_ipv4 = is_on("/proc/sys/net/bridge/bridge-nf-call-iptables");
  facts.bridge_filters_ipv6 = is_on("/proc/sys/net/bridge/bridge-nf-call-ip6tables");
  facts.warnings = cgroup_warnings(facts.cgroups);
  if (!facts.ipv4_forwarding) facts.warnings.emplace_back("WARNING: IPv4 forwarding is disabled");
}

}  // namespace

HostFacts read_host_facts(const DaemonConfig& config, const std::string& engine_id) {
  HostFacts facts;
  utsname system{};
  uname(&system);
  look_at_host_again(config, facts);
  facts.id = engine_id;
  facts.operating_system = os_release("PRETTY_NAME");
  facts.os_version = os_release("VERSION_ID");
  facts.kernel = system.release;
  facts.architecture = system.machine;
  facts.cgroup_driver = "cgroupfs";
  facts.cgroup_version = cgroup_version();
  facts.data_root = config.data_root;
  put_settings(config, facts);
  facts.http_proxy = without_credentials(config.http_proxy);
  facts.https_proxy = without_credentials(config.https_proxy);
  facts.no_proxy = config.no_proxy;
  facts.log_drivers = log_drivers();
  facts.default_log_driver = config.log_driver;
  if (auto resources = parse_generic_resources(config.generic_resources)) facts.generic_resources = *resources;
  facts.network_drivers = {"bridge", "host", "ipvlan", "macvlan", "null", "overlay"};
  facts.engine_version = SKEIN_VERSION;
  facts.security_options = security_options(config);
  facts.file_system = file_system_of(config.data_root);
  facts.components = {{"crun", package_version("crun"), ""}, {"conmon", package_version("conmon"), ""}};
  return facts;
}

HostFacts CurrentFacts::get() const {
  HostFacts now = *facts_.get();
  look_at_host_again(config_, now);
  return now;
}

void CurrentFacts::set_settings(const DaemonConfig& reloaded) {
  HostFacts next = *facts_.get();
  std::string own_label = next.labels.back();
  put_settings(reloaded, next);
  next.labels.push_back(std::move(own_label));
  facts_.set(std::move(next));
}

NodeDescription describe_node(const HostFacts& facts, const std::vector<std::string>& mounted_volumes) {
  constexpr int kMountedVolumesMax = 500;  // a description has 256 KiB at most
  NodeDescription description;
  for (const std::string& name : mounted_volumes)
    if (description.mounted_volumes_size() < kMountedVolumesMax) description.add_mounted_volumes(name);
  description.set_hostname(facts.hostname);
  description.mutable_platform()->set_architecture(facts.architecture);
  description.mutable_platform()->set_os("linux");
  description.mutable_resources()->set_nano_cpus(static_cast<std::int64_t>(facts.cpus) * 1'000'000'000);
  description.mutable_resources()->set_memory_bytes(static_cast<std::int64_t>(facts.memory_bytes));
  for (const GenericResource& item : facts.generic_resources) *description.mutable_resources()->add_generic() = item;
  description.set_engine_version(facts.engine_version);
  description.set_log_level(kLogLevel);
  description.set_lacks_wireguard(!has_wireguard());
  for (const std::string& label : facts.labels) {
    Label& added = *description.add_engine_labels();
    added.set_key(label.substr(0, label.find('=')));
    added.set_value(label.substr(label.find('=') + 1));
  }
  std::sort(description.mutable_engine_labels()->begin(), description.mutable_engine_labels()->end(),
            [](const Label& a, const Label& b) { return a.key() < b.key(); });
  for (const std::string& name : facts.log_drivers) *description.add_plugins() = plugin("Log", name);
  for (const std::string& name : facts.network_drivers) *description.add_plugins() = plugin("Network", name);
  for (const std::string& name : facts.volume_drivers) *description.add_plugins() = plugin("Volume", name);
  return description;
}

}  // namespace skein
