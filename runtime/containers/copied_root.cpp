#include "runtime/containers/copied_root.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

namespace skein {
namespace {

// The folder that conmon was started with; empty if it has ended.
std::filesystem::path bundle_of(const ProcessName& monitor) {
  if (!monitor.alive()) return {};
  std::ifstream arguments{fmt::format("/proc/{}/cmdline", monitor.pid)};
  for (std::string word; std::getline(arguments, word, '\0');)
    if (word == "-b" && std::getline(arguments, word, '\0')) return word;
  return {};
}

}  // namespace

Result<void> check_none_runs_elsewhere(const std::string& data_root, const std::vector<Container>& containers) {
  std::error_code ignored;
  for (const Container& container : containers) {
    if (!container.has_processes()) continue;
    const std::filesystem::path bundle = bundle_of(container.monitor);
    if (!std::filesystem::exists(bundle, ignored) || std::filesystem::equivalent(bundle, container.dir, ignored))
      continue;
    return Refusal{Errc::failed_precondition,
                   fmt::format("{0} is a copy of {1}, where container {2} still runs and writes its data. Stop the "
                               "containers with \"skeind cleanup --data-root {1}\", then copy the folder again",
                               data_root, bundle.parent_path().parent_path().string(), container.record.name)};
  }
  return {};
}

}  // namespace skein
