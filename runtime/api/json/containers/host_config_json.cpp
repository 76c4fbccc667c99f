#include "runtime/api/json/containers/host_config_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string_view>

#include "runtime/api/json/container_spec_json.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/containers/oci/masked_paths.h"
#include "runtime/containers/oci/mounts.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/runtime_names.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

// In the order of the fields in Docker's source.
constexpr const char* kDefaults = R"({"Binds":null,"ContainerIDFile":"","LogConfig":{},"NetworkMode":"default",
  "PortBindings":{},"RestartPolicy":{"Name":"","MaximumRetryCount":0},"AutoRemove":false,"VolumeDriver":"",
  "VolumesFrom":null,"ConsoleSize":[0,0],"CapAdd":null,"CapDrop":null,"CgroupnsMode":"private","Dns":[],
  "DnsOptions":[],"DnsSearch":[],"ExtraHosts":null,"GroupAdd":null,"IpcMode":"private","Cgroup":"","Links":null,
  "OomScoreAdj":0,"PidMode":"","Privileged":false,"PublishAllPorts":false,"ReadonlyRootfs":false,"SecurityOpt":null,
  "UTSMode":"","UsernsMode":"","ShmSize":67108864,"Runtime":"","Isolation":"","CpuShares":0,"Memory":0,
  "NanoCpus":0,"CgroupParent":"","BlkioWeight":0,"BlkioWeightDevice":[],"BlkioDeviceReadBps":[],
  "BlkioDeviceWriteBps":[],"BlkioDeviceReadIOps":[],"BlkioDeviceWriteIOps":[],"CpuPeriod":0,"CpuQuota":0,
  "CpuRealtimePeriod":0,"CpuRealtimeRuntime":0,"CpusetCpus":"","CpusetMems":"","Devices":[],"DeviceCgroupRules":null,
  "DeviceRequests":null,"MemoryReservation":0,"MemorySwap":0,"MemorySwappiness":null,"OomKillDisable":null,
  "PidsLimit":null,"Ulimits":[],"CpuCount":0,"CpuPercent":0,"IOMaximumIOps":0,"IOMaximumBandwidth":0,
  "MaskedPaths":["/proc/asound","/proc/acpi","/proc/kcore","/proc/keys","/proc/latency_stats","/proc/timer_list",
    "/proc/timer_stats","/proc/sched_debug","/proc/scsi","/sys/firmware","/sys/devices/virtual/powercap"],
  "ReadonlyPaths":["/proc/bus","/proc/fs","/proc/irq","/proc/sys","/proc/sysrq-trigger"]})";

void put_list(Json& into, const char* key, const Texts& texts) {
  if (!texts.empty()) into[key] = texts_json(texts);
}

// Written as "/here:/there:ro" for `docker run -v`.
bool is_bind(const Mount& mount) { return mount.create_mountpoint() && !mount.has_bind_options(); }

Json long_mount(const Mount& mount, const nlohmann::json& options) {
  Json out = mount_to_json(mount);
  if (mount.has_bind_options() && is_writable_below(options, mount_target(mount.target())))
    out["BindOptions"]["ReadOnlyNonRecursive"] = true;
  return out;
}

void put_mounts(const ContainerSpec& spec, const nlohmann::json& options, Json& into) {
  for (const Mount& mount : spec.mounts()) {
    if (mount.type() == Mount::TMPFS && mount.target() == "/dev/shm") into["ShmSize"] = mount.tmpfs_size_bytes();
    const auto is_among = [&](const char* key) {
      return options.contains(key) && options[key].contains(mount.target());
    };
    const bool is_memory = mount.target() == "/dev/shm" && !mount.has_tmpfs_options();
    if (is_bind(mount))
      into["Binds"].push_back(mount.source() + ":" + mount.target() + (mount.read_only() ? ":ro" : ""));
    else if (!is_memory && !is_among("Tmpfs") && !is_among("Volumes"))
      into["Mounts"].push_back(long_mount(mount, options));
  }
}

void put_process(const ContainerSpec& spec, Json& into) {
  put_list(into, "CapAdd", spec.cap_add());
  put_list(into, "CapDrop", spec.cap_drop());
  put_list(into, "Dns", spec.dns().nameservers());
  put_list(into, "DnsOptions", spec.dns().options());
  put_list(into, "DnsSearch", spec.dns().search());
  put_list(into, "GroupAdd", spec.groups());
  for (const std::string& host : spec.hosts()) {  // "ip name"
    const std::size_t blank = std::min(host.find(' '), host.size() - 1);
    into["ExtraHosts"].push_back(host.substr(blank + 1) + ":" + host.substr(0, blank));
  }
  if (spec.privileges().no_new_privileges()) into["SecurityOpt"].push_back("no-new-privileges");
  into["OomScoreAdj"] = spec.oom_score_adj();
  into["ReadonlyRootfs"] = spec.read_only();
  put(into, "Sysctls", spec.sysctls());
  if (spec.has_init()) into["Init"] = spec.init();
}

// Its own, then those of the daemon's defaults that it does not set.
void put_ulimits(const ContainerRecord& container, Json& into) {
  const auto& own = container.task->spec().container().ulimits();
  std::vector<Ulimit> limits{own.begin(), own.end()};
  for (const Ulimit& limit : container.default_ulimits)
    if (std::ranges::none_of(own, [&](const Ulimit& each) { return each.name() == limit.name(); }))
      limits.push_back(limit);
  for (const Ulimit& limit : limits)
    into["Ulimits"].push_back(Json{{"Name", limit.name()}, {"Hard", limit.hard()}, {"Soft", limit.soft()}});
}

void put_task(const ContainerRecord& container, Json& into) {
  const AssignedTask& task = *container.task;
  // A standalone container has the list of its creation among its options; one of release 0.1 or 0.2, in kDefaults.
  if (!is_standalone(container)) into["MaskedPaths"] = masked_paths();
  const LogDriver& log = task.spec().log_driver();
  into["LogConfig"] =
      Json{{"Type", log.name().empty() ? "json-file" : log.name()}, {"Config", labels_json(log.options())}};
  const Resources& limits = task.spec().resources().limits();
  into["Memory"] = limits.memory_bytes();
  into["NanoCpus"] = limits.nano_cpus();
  if (limits.memory_bytes() > 0) into["MemorySwap"] = 2 * limits.memory_bytes();
  if (limits.pids() != 0) into["PidsLimit"] = limits.pids();
  if (const auto& spec = container.standalone) {
    into["AutoRemove"] = spec->auto_remove;
    into["RestartPolicy"] = Json{{"Name", spec->restart.name}, {"MaximumRetryCount", spec->restart.tries_max}};
  }
  for (const PortConfig& port : task.endpoint().spec().ports()) {
    if (port.publish_mode() != PortConfig::HOST) continue;
    const std::string outside = port.published_port() == 0 ? port.name() : std::to_string(port.published_port());
    into["PortBindings"][fmt::format("{}/{}", port.target_port(), name_of(port.protocol()))].push_back(
        Json{{"HostIp", port.host_ip()}, {"HostPort", outside}});
  }
}

// Options that belong to Config, NetworkSettings or a mount, or are shown in another form.
constexpr std::string_view kElsewhere[] = {"NetworkMode",  "Domainname",   "ExposedPorts", "AttachStdin",
                                           "AttachStdout", "AttachStderr", "Volumes",      "ReadOnlyNonRecursive"};

// Returned as they were sent.
void put_options(const nlohmann::json& options, Json& into) {
  for (const auto& [key, value] : options.items())
    if (std::find(std::begin(kElsewhere), std::end(kElsewhere), key) == std::end(kElsewhere)) into[key] = value;
}

// "/db:/web/store". On networks with names of their own, an endpoint has the links.
Json host_links(const ContainerRecord& container, const std::string& network_mode) {
  if (network_mode != "default" && network_mode != kBridgeNetwork) return nullptr;
  Json out = nullptr;
  for (const ContainerLink& link : links_of(container.standalone.get()))
    out.push_back("/" + link.container + ":/" + container.name + "/" + link.alias);
  return out;
}

}  // namespace

Json host_config_json(const ContainerRecord& container, const std::string& network_mode) {
  Json out = ordered_json_or_null(kDefaults);
  out["NetworkMode"] = network_mode;
  out["Runtime"] = kDefaultRuntime;
  if (!container.task) return out;
  put_task(container, out);
  put_ulimits(container, out);
  if (container.shm_bytes != 0) out["ShmSize"] = container.shm_bytes;
  put_process(container.task->spec().container(), out);
  const nlohmann::json& options = run_options(container);
  put_mounts(container.task->spec().container(), options, out);
  put_options(options, out);
  out["Links"] = host_links(container, network_mode);
  return out;
}

}  // namespace skein
