#include "runtime/node/daemon_process.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <optional>
#include <string>

#include "events/domain/node_shutdown.h"
#include "runtime/node/daemon_log.h"
#include "runtime/node/daemon_signals.h"
#include "runtime/node/open_files.h"
#include "runtime/node/process_memory.h"
#include "runtime/node/root_lock.h"
#include "runtime/node/shutdown_program.h"
#include "runtime/system/service_manager.h"
#include "runtime/system/work_pool.h"

namespace skein {

Result<void> run_daemon_process(const DaemonConfig& config, const ReadConfig& read) {
  if (config.data_root.find(':') != std::string::npos)  // cleanup accepts it, so that the folder can be moved
    return invalid("--data-root must not contain ':', because conmon would write containers' output to another file");
  set_up_log(config);
  for (const std::string& remark : config.remarks) spdlog::info("config: {}", remark);
  keep_memory_off_the_disk();
  raise_limit_of_open_files();
  grow_table_of_open_files();
  block_signals();
  const ServiceManager manager = ServiceManager::take();
  const Result<RootLock> data = RootLock::take(config.data_root);
  if (!data) return data.refusal();
  const Result<RootLock> exec = RootLock::take(config.exec_root);
  if (!exec) return exec.refusal();
  std::string identity;
  std::optional<WorkPool> deadline;
  const Result<int> signal = run_daemon(config, read, manager, [&](std::string own) {
    identity = std::move(own);
    deadline.emplace(1).post_after(std::chrono::nanoseconds{node::kDaemonStopMax_ns}, [&] {
      spdlog::warn("daemon: work in progress does not end, abandoning it");
      spdlog::error("daemon: {}", become_shutdown_program(config, manager, identity).text);
    });
  });
  if (!signal) return signal.refusal();
  return *signal == kShutdownSignal ? become_shutdown_program(config, manager, identity) : Result<void>{};
}

}  // namespace skein
