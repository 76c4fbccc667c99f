#include "runtime/node/shutdown_program.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "events/domain/node_shutdown.h"
#include "runtime/node/config/container_settings.h"
#include "runtime/node/container_shutdown.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/daemon_log.h"
#include "runtime/node/root_lock.h"
#include "runtime/system/service_manager.h"

namespace skein {
namespace {

// The arguments, in their order. The socket of the service manager follows them.
constexpr std::array kPassedSettings{&DaemonConfig::data_root,        &DaemonConfig::exec_root,
                                     &DaemonConfig::cgroup_parent,    &DaemonConfig::plugin_dir,
                                     &DaemonConfig::output_keep_size, &DaemonConfig::output_keep_age,
                                     &DaemonConfig::log_level,        &DaemonConfig::log_format};

}  // namespace

Refusal become_shutdown_program(const DaemonConfig& config, const ServiceManager& manager) {
  std::vector<const char*> argv{"skeind", kShutdownProgramWord};
  for (const auto setting : kPassedSettings) argv.push_back((config.*setting).c_str());
  argv.insert(argv.end(), {manager.socket().c_str(), nullptr});
  ::execv("/proc/self/exe", const_cast<char* const*>(argv.data()));
  return {Errc::fault, fmt::format("cannot stop the containers: exec of skeind: {}", std::strerror(errno))};
}

Result<void> run_shutdown_program(const std::vector<std::string>& arguments) {
  if (arguments.size() != kPassedSettings.size() + 1)
    return invalid(fmt::format("only the daemon runs {}; use \"skeind cleanup\"", kShutdownProgramWord));
  ::prctl(PR_SET_NAME, "skeind");  // instead of "exe"
  DaemonConfig config;
  for (std::size_t at = 0; at < kPassedSettings.size(); ++at) config.*kPassedSettings[at] = arguments[at];
  set_up_log(config);
  const ServiceManager manager{arguments.back()};
  const auto extend_timeout = [&manager] { manager.extend_timeout(); };
  extend_timeout();
  const Result<RootLock> data = RootLock::take(config.data_root);
  if (!data) return data.refusal();
  const Result<RootLock> exec = RootLock::take(config.exec_root);
  if (!exec) return exec.refusal();
  Result<ContainerDefaults> defaults = container_defaults(config);
  if (!defaults) return defaults.refusal();
  Result<void> stopped =
      shut_down_containers(config, {node::kShutdownGraceMax_ns, *std::move(defaults), extend_timeout});
  if (stopped) spdlog::info("containers: all containers have stopped");
  return stopped;
}

}  // namespace skein
