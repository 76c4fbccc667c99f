#include "runtime/node/usage/machine_counters.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>

#include "events/base/files.h"
#include "runtime/containers/processes/usage.h"

namespace skein {
namespace {

constexpr std::uint64_t kDiskstatsSectorBytes = 512;
constexpr std::array kMeminfoLines{"MemTotal", "MemFree", "MemAvailable", "Buffers", "Cached", "SwapTotal", "SwapFree"};

bool has_hardware_device(const std::string& folder) { return ::access((folder + "/device").c_str(), F_OK) == 0; }

void read_processor_times(MachineCounters& into) {
  const auto ticks_per_second = static_cast<double>(::sysconf(_SC_CLK_TCK));
  std::istringstream lines{read_text("/proc/stat")};
  for (std::string line; std::getline(lines, line) && line.starts_with("cpu");) {
    std::istringstream words{line};
    std::string name;
    if (!(words >> name) || name == "cpu") continue;
    for (double& seconds : into.cpu_seconds[name.substr(3)])
      if (words >> seconds) seconds /= ticks_per_second;
  }
}

void read_meminfo_lines(MachineCounters& into) {
  std::istringstream lines{read_text("/proc/meminfo")};
  for (std::string line; std::getline(lines, line);) {
    const std::string name = line.substr(0, line.find(':'));
    if (name.size() < line.size() && std::ranges::find(kMeminfoLines, name) != kMeminfoLines.end())
      into.memory_bytes[name] = std::strtoull(line.c_str() + name.size() + 1, nullptr, 10) * 1024;
  }
}

// In a container or a network namespace, no interface has a device. Skein's own ones repeat the traffic of the others.
std::vector<InterfaceCounters> read_outer_interfaces() {
  std::vector<InterfaceCounters> all = parse_net_dev(read_text("/proc/self/net/dev"));
  std::erase_if(all, [](const InterfaceCounters& one) {
    return std::ranges::any_of(std::array{"veth", "docker", "br-", "sk"},
                               [&](const char* prefix) { return one.name.starts_with(prefix); });
  });
  const auto is_virtual = [](const InterfaceCounters& one) {
    return !has_hardware_device("/sys/class/net/" + one.name);
  };
  if (!std::ranges::all_of(all, is_virtual)) std::erase_if(all, is_virtual);
  return all;
}

std::vector<DiskTraffic> read_disk_traffic() {
  std::vector<DiskTraffic> disks;
  std::istringstream lines{read_text("/proc/diskstats")};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words{line};
    std::string device;
    std::uint64_t other = 0, read = 0, written = 0;
    words >> other >> other >> device >> other >> other >> read >> other >> other >> other >> written;
    if (words && read + written > 0 && has_hardware_device("/sys/block/" + device))
      disks.push_back({device, read * kDiskstatsSectorBytes, written * kDiskstatsSectorBytes});
  }
  return disks;
}

}  // namespace

// Not idle, waiting for a disk, or taken by the hypervisor.
double MachineCounters::busy_seconds() const {
  double sum = 0;
  for (const auto& [cpu, seconds] : cpu_seconds) sum += seconds[0] + seconds[1] + seconds[2] + seconds[5] + seconds[6];
  return sum;
}

std::uint64_t MachineCounters::memory(const std::string& name) const {
  const auto found = memory_bytes.find(name);
  return found == memory_bytes.end() ? 0 : found->second;
}

MachineCounters read_machine_counters() {
  MachineCounters counters;
  read_processor_times(counters);
  read_meminfo_lines(counters);
  counters.interfaces = read_outer_interfaces();
  counters.disks = read_disk_traffic();
  return counters;
}

// "some avg10=0.00 avg60=0.00 avg300=0.00 total=123", in microseconds; then the same for "full".
std::optional<PressureTotals> parse_pressure(const std::string& text) {
  const auto seconds_at = [&text](std::size_t at) {
    return at == std::string::npos ? 0 : std::strtod(text.c_str() + at + 6, nullptr) / 1e6;
  };
  const std::size_t some = text.find("total=");
  if (some == std::string::npos) return std::nullopt;
  return PressureTotals{seconds_at(some), seconds_at(text.find("total=", some + 1))};
}

DiskSpace read_disk_space(const std::string& path) {
  struct statvfs disk = {};
  if (::statvfs(path.c_str(), &disk) != 0) return {};
  return {disk.f_blocks * disk.f_frsize, disk.f_bavail * disk.f_frsize, disk.f_files, disk.f_favail};
}

}  // namespace skein
