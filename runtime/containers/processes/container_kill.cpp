#include "runtime/containers/processes/container_kill.h"

#include <spdlog/spdlog.h>

#include <csignal>
#include <cstdlib>
#include <string_view>

#include "events/base/files.h"
#include "runtime/containers/processes/usage.h"

namespace skein {

bool kill_container(const Cgroups& cgroups, const std::string& container_id, const ProcessName& init) {
  const bool is_sent = signal_process(init, SIGKILL);
  if (cgroups.is_thawed(container_id)) return is_sent;
  // The kernel kills the others only when the first one exits. Until then they could write to a volume that has
  // another owner.
  for (const pid_t pid : read_processes(cgroups, container_id)) signal_process(name_process(pid), SIGKILL);
  if (const Result<void> thawed = cgroups.freeze(container_id, false); !thawed && init.alive())
    spdlog::error("containers: cannot resume container error={:?}", thawed.refusal().text);
  return is_sent;
}

bool is_killed(const ProcessName& process) {
  constexpr std::string_view kPending = "\nShdPnd:";  // proc(5): a mask, in which SIGKILL stays set during the exit
  const std::string status = read_file("/proc/" + std::to_string(process.pid) + "/status").value_or("");
  if (!process.alive()) return true;
  const std::size_t at = status.find(kPending);
  if (at == std::string::npos) return false;
  return (std::strtoull(&status[at + kPending.size()], nullptr, 16) & (1U << (SIGKILL - 1))) != 0;
}

}  // namespace skein
