#include "runtime/node/usage/usage_metrics.h"

#include <array>
#include <cstdlib>
#include <map>
#include <string_view>

#include "events/base/files.h"
#include "runtime/node/gauge_families.h"

namespace skein {
namespace {

constexpr std::array kPressureResources{"cpu", "memory", "io"};

double metric_seconds(std::uint64_t ns) { return static_cast<double>(ns) / 1e9; }

// `owner`: "node" or "container".
void add_pressure_metrics(const char* owner, const char* resource, const std::string& file, const std::string& labels,
                          GaugeFamilies& out) {
  const std::optional<PressureTotals> totals = parse_pressure(read_text(file));
  if (!totals) return;
  out.add(fmt::format("{}_pressure_{}_waiting_seconds_total", owner, resource),
          "Time in which some processes waited for this resource", labels, totals->some);
  out.add(fmt::format("{}_pressure_{}_stalled_seconds_total", owner, resource),
          "Time in which all processes waited for this resource", labels, totals->full);
}

void add_machine_metrics(const MachineCounters& machine, GaugeFamilies& out) {
  for (const auto& [cpu, seconds] : machine.cpu_seconds)
    for (std::size_t mode = 0; mode < kCpuModes.size(); ++mode)
      out.add("node_cpu_seconds_total", "Time that each processor spent in each mode",
              metric_label("cpu", cpu) + "," + metric_label("mode", kCpuModes[mode]), seconds[mode]);
  for (const auto& [name, bytes] : machine.memory_bytes)
    out.add("node_memory_" + name + "_bytes", "This line of /proc/meminfo", "", bytes);
  out.add("machine_cpu_cores", "Processors of the machine", "", machine.cpu_seconds.size());
  out.add("machine_memory_bytes", "Memory of the machine", "", machine.memory("MemTotal"));
  out.add("node_load1", "Load average of one minute", "", std::strtod(read_text("/proc/loadavg").c_str(), nullptr));
  for (const InterfaceCounters& each : machine.interfaces) {
    const std::string device = metric_label("device", each.name);
    out.add("node_network_receive_bytes_total", "Bytes received", device, each.rx_bytes);
    out.add("node_network_transmit_bytes_total", "Bytes sent", device, each.tx_bytes);
  }
  for (const DiskTraffic& disk : machine.disks) {
    out.add("node_disk_read_bytes_total", "Bytes read", metric_label("device", disk.device), disk.read_bytes);
    out.add("node_disk_written_bytes_total", "Bytes written", metric_label("device", disk.device), disk.written_bytes);
  }
  for (const char* resource : kPressureResources)
    add_pressure_metrics("node", resource, std::string{"/proc/pressure/"} + resource, "", out);
}

void add_data_root_metrics(const std::string& data_root, GaugeFamilies& out) {
  const DiskSpace space = read_disk_space(data_root);
  const std::string place = metric_label("mountpoint", data_root);
  out.add("node_filesystem_size_bytes", "Size of the file system of the data root", place, space.bytes);
  out.add("node_filesystem_avail_bytes", "Its space that is free for users", place, space.free_bytes);
  out.add("node_filesystem_files", "Its inodes", place, space.files);
  out.add("node_filesystem_files_free", "Its free inodes", place, space.free_files);
}

std::string container_metric_labels(const ContainerSample& container) {
  const TaskUsage& names = container.shown;
  std::string labels = metric_label("id", "/docker/" + names.container_id()) + "," +
                       metric_label("name", names.name()) + "," + metric_label("image", container.image);
  const auto add = [&labels](std::string_view key, const std::string& value) {
    if (!value.empty()) labels += ",container_label_com_docker_" + metric_label(key, value);
  };
  add("stack_namespace", container.stack);
  add("swarm_node_id", container.node_id);
  add("swarm_service_id", names.service_id());
  add("swarm_service_name", names.service_name());
  add("swarm_task_id", names.task_id());
  if (!names.task_id().empty()) add("swarm_task_name", names.name());
  return labels;
}

void add_container_cpu_and_memory(const ContainerSample& container, const std::string& labels, GaugeFamilies& out) {
  const Usage& usage = container.counters;
  const auto memory = [&usage](const char* of_v2, const char* of_v1) {
    const auto found = usage.memory_counters.find(usage.unified ? of_v2 : of_v1);
    return found == usage.memory_counters.end() ? 0 : found->second;
  };
  out.add("container_cpu_usage_seconds_total", "Processor time", labels + ",cpu=\"total\"",
          metric_seconds(usage.cpu_ns));
  out.add("container_cpu_user_seconds_total", "Processor time in programs", labels, metric_seconds(usage.user_ns));
  out.add("container_cpu_system_seconds_total", "Processor time in the kernel", labels,
          metric_seconds(usage.system_ns));
  if (const Throttling& quota = usage.throttling; quota.periods > 0) {
    out.add("container_cpu_cfs_periods_total", "Periods of the CPU limit with work to do", labels, quota.periods);
    out.add("container_cpu_cfs_throttled_periods_total", "Periods in which the limit was reached", labels,
            quota.throttled_periods);
    out.add("container_cpu_cfs_throttled_seconds_total", "Time waited because of the limit", labels,
            metric_seconds(quota.throttled_ns));
  }
  out.add("container_memory_usage_bytes", "Memory with all page cache", labels, usage.memory_bytes);
  out.add("container_memory_working_set_bytes", "Memory without inactive page cache", labels, working_set_bytes(usage));
  out.add("container_memory_rss", "Anonymous memory in bytes", labels, memory("anon", "total_rss"));
  out.add("container_memory_cache", "Page cache in bytes", labels, memory("file", "total_cache"));
  out.add("container_spec_memory_limit_bytes", "Memory limit; 0: none", labels,
          container.shown.figures().memory_limit_bytes());
}

void add_container_traffic(const Usage& usage, const std::string& labels, GaugeFamilies& out) {
  for (const InterfaceCounters& each : usage.interfaces) {
    const std::string of_interface = labels + "," + metric_label("interface", each.name);
    out.add("container_network_receive_bytes_total", "Bytes received", of_interface, each.rx_bytes);
    out.add("container_network_transmit_bytes_total", "Bytes sent", of_interface, each.tx_bytes);
    out.add("container_network_receive_packets_dropped_total", "Packets dropped", of_interface, each.rx_dropped);
    out.add("container_network_transmit_packets_dropped_total", "Packets dropped", of_interface, each.tx_dropped);
  }
  for (const DiskCounter& each : usage.disk_bytes) {
    const bool reads = each.operation == "read" || each.operation == "Read";
    if (!reads && each.operation != "write" && each.operation != "Write") continue;
    out.add(reads ? "container_fs_reads_bytes_total" : "container_fs_writes_bytes_total",
            reads ? "Bytes read" : "Bytes written", fmt::format("{},device=\"{}:{}\"", labels, each.major, each.minor),
            each.count);
  }
}

void add_container_metrics(const ContainerSample& container, GaugeFamilies& out) {
  const std::string labels = container_metric_labels(container);
  out.add("container_last_seen", "When it was measured, in Unix time", labels, container.counters.at.ns / kSecondNs);
  out.add("container_start_time_seconds", "When it started, in Unix time", labels, container.started.ns / kSecondNs);
  out.add("container_threads", "Its threads", labels, container.counters.pids);
  out.add("skein_container_restarts_total", "Restarts that led to this container", labels, container.restarts);
  add_container_cpu_and_memory(container, labels, out);
  add_container_traffic(container.counters, labels, out);
  if (!container.counters.unified) return;
  const std::string folder =
      unified_cgroup_folder(read_text(fmt::format("/proc/{}/cgroup", container.pid)), container.shown.container_id());
  for (const char* resource : kPressureResources)
    if (!folder.empty())
      add_pressure_metrics("container", resource, fmt::format("{}/{}.pressure", folder, resource), labels, out);
}

// A service that was removed and created again has two tallies.
void add_service_tallies(const std::vector<ServiceTally>& tallies, GaugeFamilies& out) {
  std::map<std::string, ServiceTally> by_name;
  for (const ServiceTally& tally : tallies) {
    by_name[tally.name].restarts += tally.restarts;
    by_name[tally.name].oom_kills += tally.oom_kills;
  }
  for (const auto& [name, tally] : by_name) {
    const std::string service = metric_label("service", name);
    out.add("skein_service_restarts_total", "Restarts of its tasks on this node", service, tally.restarts);
    out.add("skein_service_oom_kills_total", "Its tasks on this node that ran out of memory", service, tally.oom_kills);
  }
}

}  // namespace

// The container's program may have moved to a group below its own.
std::string unified_cgroup_folder(const std::string& text, const std::string& container_id) {
  const std::size_t id = text.find("/" + container_id);
  if (!text.starts_with("0::/") || id == std::string::npos) return {};
  return "/sys/fs/cgroup" + text.substr(3, id - 3) + "/" + container_id;
}

std::string usage_metrics_text(const NodeSample& sample, const std::string& data_root) {
  GaugeFamilies out;
  add_machine_metrics(sample.machine, out);
  add_data_root_metrics(data_root, out);
  for (const auto& [id, container] : sample.containers) add_container_metrics(container, out);
  add_service_tallies(sample.services, out);
  return out.text();
}

}  // namespace skein
