// skeind: the Skein daemon. `skeind cleanup` ends what a stopped one has left running; it takes the same flags, because
// they say where that is. `skeind operations` lists what clients can ask for. The daemon starts `skeind check-log`
// (runtime/proof/log_check.h), `skeind network-proxy` (netmesh/proxy/proxy_process.h) and `skeind stop-containers`
// (runtime/node/shutdown_program.h) itself.
#include <absl/synchronization/mutex.h>
#include <fmt/core.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <cstdio>
#include <string_view>

#include "runtime/containers/networks/host_programs.h"
#include "runtime/node/cleanup.h"
#include "runtime/node/config/flag_reading.h"
#include "runtime/node/daemon_process.h"
#include "runtime/node/operations.h"
#include "runtime/node/shutdown_program.h"
#include "runtime/proof/log_check.h"

namespace {

skein::Result<void> clean_up_quietly(const skein::DaemonConfig& config) {
  spdlog::set_level(spdlog::level::err);
  return skein::clean_up(config);
}

// What the flags and the configuration file say at a reload.
skein::Result<skein::DaemonConfig> read_again(int argc, const char* const* argv) {
  skein::ParsedFlags now = skein::parse_flags(argc, argv);
  if (now.run) return std::move(now.config);
  return skein::Refusal{skein::Errc::invalid, now.text.substr(0, now.text.find_last_not_of('\n') + 1)};
}

int exit_status(const skein::Result<void>& ran) {
  if (!ran) fmt::print(stderr, "skeind: {}\n", ran.refusal().text);
  return ran ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  ::umask(022);  // as dockerd: every user of a container must be able to read the files and folders that it gets
  // Debian's Abseil records the order of gRPC's locks at each use unless it is told not to.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  if (argc > 1 && std::string_view{argv[1]} == skein::kCheckLogWord)
    return skein::run_log_check({argv + 2, argv + argc});
  if (argc > 1 && std::string_view{argv[1]} == skein::kNetworkProxyWord)
    return skein::run_network_proxy({argv + 2, argv + argc});
  if (argc > 1 && std::string_view{argv[1]} == skein::kShutdownProgramWord)
    return exit_status(skein::run_shutdown_program({argv + 2, argv + argc}));
  if (argc == 2 && argv[1] == skein::kOperationsWord) {
    fmt::print("{}", skein::operations_text());
    return 0;
  }
  const bool cleans_up = argc > 1 && std::string_view{argv[1]} == "cleanup";
  if (cleans_up) --argc, ++argv;
  const skein::ParsedFlags flags = skein::parse_flags(argc, argv);
  if (!flags.run) {
    fmt::print(flags.status == 0 ? stdout : stderr, "{}", flags.text);
    return flags.status;
  }
  if (cleans_up) return exit_status(clean_up_quietly(flags.config));
  return exit_status(skein::run_daemon_process(flags.config, [argc, argv] { return read_again(argc, argv); }));
}
