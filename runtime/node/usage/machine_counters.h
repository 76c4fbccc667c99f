// What the kernel counts for the whole machine. What it does not count is 0 or missing.
//
// Threads: any. Source: proc(5), Linux Documentation/admin-guide/iostats.rst and accounting/psi.rst.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/containers/live_containers.h"

namespace skein {

inline constexpr std::array kCpuModes{"user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"};

struct DiskTraffic {
  std::string device;
  std::uint64_t read_bytes = 0, written_bytes = 0;
};

struct MachineCounters {
  std::map<std::string, std::array<double, kCpuModes.size()>> cpu_seconds;  // by the processor's number
  std::map<std::string, std::uint64_t> memory_bytes;                        // some lines of /proc/meminfo
  std::vector<InterfaceCounters> interfaces;  // those with a device; if none has one, all but Skein's own
  std::vector<DiskTraffic> disks;             // whole ones with a device, so that nothing counts twice

  double busy_seconds() const;
  std::uint64_t memory(const std::string& name) const;
};
MachineCounters read_machine_counters();

// Seconds in which some, or all, processes waited for a resource.
struct PressureTotals {
  double some = 0, full = 0;
};
std::optional<PressureTotals> parse_pressure(const std::string& text);  // pure

struct DiskSpace {
  std::uint64_t bytes = 0, free_bytes = 0, files = 0, free_files = 0;
};
DiskSpace read_disk_space(const std::string& path);

}  // namespace skein
