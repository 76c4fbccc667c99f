#include "runtime/node/shutdown_program.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <sys/mman.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/unique_fd.h"
#include "events/domain/node_shutdown.h"
#include "runtime/node/config/container_settings.h"
#include "runtime/node/container_shutdown.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/daemon_log.h"
#include "runtime/node/root_lock.h"
#include "runtime/system/service_manager.h"

namespace skein {
namespace {

// The arguments, in their order. The socket of the service manager and a descriptor with the identity follow them.
constexpr std::array kPassedSettings{&DaemonConfig::data_root,        &DaemonConfig::exec_root,
                                     &DaemonConfig::cgroup_parent,    &DaemonConfig::plugin_dir,
                                     &DaemonConfig::output_keep_size, &DaemonConfig::output_keep_age,
                                     &DaemonConfig::log_level,        &DaemonConfig::log_format};

// Closes the descriptor, so that no child inherits it.
std::string take_handed_text(const std::string& descriptor) {
  const int number = leading_number(descriptor, -1);
  const UniqueFd file{number};
  return ::lseek(number, 0, SEEK_SET) == 0 ? read_all(number).value_or("") : "";
}

}  // namespace

Refusal become_shutdown_program(const DaemonConfig& config, const ServiceManager& manager,
                                const std::string& identity) {
  const UniqueFd handed{::memfd_create("identity", 0)};
  if (!write_all(handed.get(), identity)) spdlog::error("daemon: copies of volumes will not get the last changes");
  const std::string descriptor = std::to_string(handed.get());
  std::vector<const char*> argv{"skeind", kShutdownProgramWord};
  for (const auto setting : kPassedSettings) argv.push_back((config.*setting).c_str());
  argv.insert(argv.end(), {manager.socket().c_str(), descriptor.c_str(), nullptr});
  ::execv("/proc/self/exe", const_cast<char* const*>(argv.data()));
  return {Errc::fault, fmt::format("cannot stop the containers: exec of skeind: {}", std::strerror(errno))};
}

Result<void> run_shutdown_program(const std::vector<std::string>& arguments) {
  if (arguments.size() != kPassedSettings.size() + 2)
    return invalid(fmt::format("only the daemon runs {}; use \"skeind cleanup\"", kShutdownProgramWord));
  ::prctl(PR_SET_NAME, "skeind");  // instead of "exe"
  DaemonConfig config;
  for (std::size_t at = 0; at < kPassedSettings.size(); ++at) config.*kPassedSettings[at] = arguments[at];
  set_up_log(config);
  const ServiceManager manager{arguments[kPassedSettings.size()]};
  std::string identity = take_handed_text(arguments.back());
  const auto extend_timeout = [&manager] { manager.extend_timeout(); };
  extend_timeout();
  const Result<RootLock> data = RootLock::take(config.data_root);
  if (!data) return data.refusal();
  const Result<RootLock> exec = RootLock::take(config.exec_root);
  if (!exec) return exec.refusal();
  Result<ContainerDefaults> defaults = container_defaults(config);
  if (!defaults) return defaults.refusal();
  Result<void> stopped = shut_down_containers(
      config, {node::kShutdownGraceMax_ns, *std::move(defaults), extend_timeout, std::move(identity)});
  if (stopped) spdlog::info("containers: all containers have stopped");
  return stopped;
}

}  // namespace skein
