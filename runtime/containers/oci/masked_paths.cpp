#include "runtime/containers/oci/masked_paths.h"

#include <algorithm>
#include <filesystem>

namespace skein {
namespace {

std::vector<std::string> find_masked_paths() {
  std::vector<std::string> paths{"/proc/acpi",        "/proc/asound",  "/proc/interrupts",
                                 "/proc/kcore",       "/proc/keys",    "/proc/latency_stats",
                                 "/proc/sched_debug", "/proc/scsi",    "/proc/timer_list",
                                 "/proc/timer_stats", "/sys/firmware", "/sys/devices/virtual/powercap"};
  std::error_code ignored;
  for (const auto& processor : std::filesystem::directory_iterator{"/sys/devices/system/cpu", ignored})
    if (const auto counters = processor.path() / "thermal_throttle"; std::filesystem::exists(counters, ignored))
      paths.push_back(counters);
  std::sort(paths.begin(), paths.end());
  return paths;
}

}  // namespace

const std::vector<std::string>& masked_paths() {
  static const std::vector<std::string> paths = find_masked_paths();
  return paths;
}

}  // namespace skein
