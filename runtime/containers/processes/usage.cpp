#include "runtime/containers/processes/usage.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <sstream>

#include "events/base/files.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

constexpr std::uint64_t kNsPerUs = 1000;
constexpr std::uint64_t kNsPerSecond = 1'000'000'000;

std::uint64_t counted(const std::string& text) { return std::strtoull(text.c_str(), nullptr, 10); }

// Of a file of "key value" lines.
std::uint64_t counter(const std::string& text, const std::string& key) {
  std::istringstream lines{text};
  for (std::string name, value; lines >> name >> value;)
    if (name == key) return counted(value);
  return 0;
}

std::uint64_t ticks_to_ns(std::uint64_t ticks) {
  return ticks * (kNsPerSecond / static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK)));
}

// All of the machine's time, idle too: what Docker's clients divide by.
std::uint64_t host_cpu_ns() {
  std::istringstream line{read_text("/proc/stat")};
  std::string word;
  line >> word;
  std::uint64_t ticks = 0;
  for (int column = 0; column < 8 && line >> word; ++column) ticks += counted(word);  // guest time is in user's
  return ticks_to_ns(ticks);
}

// "max" is the largest number, as in Docker's answers.
std::uint64_t bound(const std::string& text) {
  return text.starts_with("max") ? std::numeric_limits<std::uint64_t>::max() : counted(text);
}

// Of a file of "key value" lines.
std::map<std::string, std::uint64_t> counters(const std::string& text) {
  std::map<std::string, std::uint64_t> out;
  std::istringstream lines{text};
  for (std::string name, value; lines >> name >> value;) out[name] = counted(value);
  return out;
}

// "8:0 Read 4096"; the last line is "Total n".
std::vector<DiskCounter> disk_counters(const std::string& text) {
  std::vector<DiskCounter> out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    DiskCounter each;
    char colon = 0;
    std::istringstream words{line};
    if (words >> each.major >> colon >> each.minor >> each.operation >> each.count) out.push_back(std::move(each));
  }
  return out;
}

// "8:0 rbytes=4096 wbytes=0 rios=1 ..."
std::vector<DiskCounter> disk_bytes_of_v2(const std::string& text) {
  std::vector<DiskCounter> out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    DiskCounter disk;
    char colon = 0;
    std::istringstream words{line};
    if (!(words >> disk.major >> colon >> disk.minor)) continue;
    std::uint64_t read = 0, written = 0;
    for (std::string word; words >> word;) {
      if (word.starts_with("rbytes=")) read = counted(word.substr(7));
      if (word.starts_with("wbytes=")) written = counted(word.substr(7));
    }
    out.push_back({disk.major, disk.minor, "read", read});
    out.push_back({disk.major, disk.minor, "write", written});
  }
  return out;
}

// Since Linux 5.9 some counters exist for each kind of page only. Docker's name stands for their sum.
void add_sums(std::map<std::string, std::uint64_t>& counters) {
  for (const std::string name : {"workingset_refault", "workingset_activate", "workingset_restore"})
    if (counters.contains(name + "_anon") && !counters.contains(name))
      counters[name] = counters[name + "_anon"] + counters[name + "_file"];
}

void read_v2(const ControlFile& text, Usage& into) {
  const auto cpu = text("cpu", "cpu.stat");
  into.cpu_ns = counter(cpu, "usage_usec") * kNsPerUs;
  into.user_ns = counter(cpu, "user_usec") * kNsPerUs;
  into.system_ns = counter(cpu, "system_usec") * kNsPerUs;
  into.throttling = {counter(cpu, "nr_periods"), counter(cpu, "nr_throttled"),
                     counter(cpu, "throttled_usec") * kNsPerUs};
  into.memory_bytes = counted(text("memory", "memory.current"));
  into.memory_counters = counters(text("memory", "memory.stat"));
  into.memory_limit_bytes = bound(text("memory", "memory.max"));
  into.memory_failures = counter(text("memory", "memory.events"), "oom");
  into.disk_bytes = disk_bytes_of_v2(text("io", "io.stat"));
}

void read_cpu_of_v1(const ControlFile& text, Usage& into) {
  into.cpu_ns = counted(text("cpuacct", "cpuacct.usage"));
  std::istringstream each{text("cpuacct", "cpuacct.usage_percpu")};
  for (std::uint64_t ns = 0; each >> ns;) into.each_cpu_ns.push_back(ns);
  const auto spent = text("cpuacct", "cpuacct.stat");
  into.user_ns = ticks_to_ns(counter(spent, "user"));
  into.system_ns = ticks_to_ns(counter(spent, "system"));
  const auto cpu = text("cpu", "cpu.stat");
  into.throttling = {counter(cpu, "nr_periods"), counter(cpu, "nr_throttled"), counter(cpu, "throttled_time")};
}

void read_v1(const ControlFile& text, Usage& into) {
  read_cpu_of_v1(text, into);
  into.memory_bytes = counted(text("memory", "memory.usage_in_bytes"));
  into.memory_peak_bytes = counted(text("memory", "memory.max_usage_in_bytes"));
  into.memory_counters = counters(text("memory", "memory.stat"));
  into.memory_limit_bytes = bound(text("memory", "memory.limit_in_bytes"));
  into.memory_failures = counted(text("memory", "memory.failcnt"));
  into.disk_bytes = disk_counters(text("blkio", "blkio.throttle.io_service_bytes"));
  into.disk_operations = disk_counters(text("blkio", "blkio.throttle.io_serviced"));
}

bool is_in_own_network(const std::string& process) {
  std::error_code ignored;
  return std::filesystem::read_symlink(process + "/ns/net", ignored) !=
         std::filesystem::read_symlink("/proc/self/ns/net", ignored);
}

}  // namespace

Usage cgroup_usage(bool unified, const ControlFile& text) {
  Usage usage;
  usage.unified = unified;
  unified ? read_v2(text, usage) : read_v1(text, usage);
  add_sums(usage.memory_counters);
  usage.pids = counted(text("pids", "pids.current"));
  const std::string pids_max = text("pids", "pids.max");
  usage.pids_max = unified ? bound(pids_max) : counted(pids_max);
  return usage;
}

Usage read_usage(const Cgroups& cgroups, const std::string& container_id, pid_t init) {
  Usage usage = cgroup_usage(cgroups.mode() == CgroupMode::v2, [&](const char* controller, const char* file) {
    return cgroups.read(container_id, controller, file).value_or("");
  });
  usage.at = system_time();
  usage.host_cpu_ns = host_cpu_ns();
  usage.cpus = static_cast<std::uint32_t>(::sysconf(_SC_NPROCESSORS_ONLN));
  const std::uint64_t machine =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  usage.memory_limit_bytes = std::min(usage.memory_limit_bytes, machine);
  const std::string process = "/proc/" + std::to_string(init);
  if (is_in_own_network(process)) usage.interfaces = parse_net_dev(read_text(process + "/net/dev"));
  return usage;
}

std::vector<pid_t> read_processes(const Cgroups& cgroups, const std::string& container_id) {
  std::vector<pid_t> out;
  for (const std::string& folder : cgroups.folders_of(container_id, "pids")) {
    std::istringstream lines{read_text(folder + "/cgroup.procs")};
    for (pid_t pid = 0; lines >> pid;) out.push_back(pid);
  }
  return out;
}

std::vector<InterfaceCounters> parse_net_dev(const std::string& text) {
  std::vector<InterfaceCounters> out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    const auto colon = line.find(':');
    if (colon == std::string::npos) continue;
    InterfaceCounters each;
    std::istringstream{line.substr(0, colon)} >> each.name;
    std::istringstream numbers{line.substr(colon + 1)};
    std::uint64_t unused = 0;
    numbers >> each.rx_bytes >> each.rx_packets >> each.rx_errors >> each.rx_dropped;
    for (int column = 0; column < 4; ++column) numbers >> unused;
    numbers >> each.tx_bytes >> each.tx_packets >> each.tx_errors >> each.tx_dropped;
    if (each.name != "lo") out.push_back(std::move(each));
  }
  return out;
}

}  // namespace skein
