#include "runtime/containers/standalone_limits.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "events/base/files.h"

namespace skein {
namespace {

constexpr std::int64_t kNanoCpus = 1'000'000'000;

struct Numbered {
  const char *option, *file, *name;
};

struct Range {
  int first = 0, last = 0;
};
// As the kernel writes them: "0-3,8".
std::vector<Range> ranges_in(const std::string& list) {
  std::vector<Range> ranges;
  std::istringstream words{list};
  for (std::string word; std::getline(words, word, ',');) {
    const std::size_t dash = word.find('-');
    const int first = std::atoi(word.c_str());
    ranges.push_back({first, dash == std::string::npos ? first : std::atoi(word.c_str() + dash + 1)});
  }
  return ranges;
}
bool has_all(const std::string& online, const std::string& wanted) {
  const std::vector<Range> there = ranges_in(online), asked = ranges_in(wanted);
  return std::all_of(asked.begin(), asked.end(), [&](const Range& each) {
    return std::any_of(there.begin(), there.end(),
                       [&](const Range& one) { return one.first <= each.first && each.last <= one.last; });
  });
}

}  // namespace

Result<void> check_processors(const StandaloneSpec& spec) {
  const nlohmann::json& options = spec.options;
  const std::int64_t count = ::sysconf(_SC_NPROCESSORS_ONLN);
  const std::int64_t nano_cpus = spec.common.spec().resources().limits().nano_cpus();
  if (nano_cpus < 0 || nano_cpus > count * kNanoCpus)
    return Refusal{Errc::invalid, fmt::format("Range of CPUs is from 0.01 to {0}.00, as there are only {0} CPUs "
                                              "available",
                                              count)};
  for (const auto& [option, file, name] : {Numbered{"CpusetCpus", "/sys/devices/system/cpu/online", "CPUs"},
                                           Numbered{"CpusetMems", "/sys/devices/system/node/online", "memory nodes"}}) {
    const std::string wanted = options.value(option, std::string{});
    std::string online = read_text(file);
    online = online.empty() ? "0" : online.substr(0, online.find('\n'));
    if (!has_all(online, wanted))
      return Refusal{Errc::invalid,
                     fmt::format("Requested {} are not available - requested {}, available: {}", name, wanted, online)};
  }
  return {};
}

}  // namespace skein
