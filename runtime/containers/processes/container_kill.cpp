#include "runtime/containers/processes/container_kill.h"

#include <poll.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "events/base/files.h"
#include "runtime/containers/processes/usage.h"

namespace skein {
namespace {

std::string proc_path(const ProcessName& process, const char* file) {
  return "/proc/" + std::to_string(process.pid) + "/" + file;
}

// The rest of a line of proc_pid_status(5); empty if the process has ended.
std::string status_field(const ProcessName& process, const std::string& name) {
  const std::string status = read_text(proc_path(process, "status"));
  const std::size_t line = status.find("\n" + name + ":");
  if (line == std::string::npos) return {};
  const std::size_t begin = line + name.size() + 2;
  return status.substr(begin, status.find('\n', begin) - begin);
}

}  // namespace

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

bool kill_remaining(const Cgroups& cgroups, const std::string& container_id, std::chrono::milliseconds limit) {
  constexpr int kWaitMs = 100;  // for one process; the others may have forked before the signal
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (std::chrono::steady_clock::now() < deadline) {
    const std::vector<pid_t> pids = read_processes(cgroups, container_id);
    if (pids.empty()) return true;
    for (const pid_t pid : pids) signal_process(name_process(pid), SIGKILL);
    if (!cgroups.is_thawed(container_id)) (void)cgroups.freeze(container_id, false);
    const UniqueFd last = open_process(name_process(pids.back()));
    pollfd end{last.get(), POLLIN, 0};
    ::poll(&end, 1, last ? kWaitMs : 1);
  }
  return false;
}

bool dies_with(const ProcessName& process, const ProcessName& init) {
  std::error_code ended;
  return std::filesystem::equivalent(proc_path(process, "ns/pid"), proc_path(init, "ns/pid"), ended) &&
         status_field(init, "NSpid").ends_with("\t1") && init.alive();
}

bool has_entered(const Cgroups& cgroups, const std::string& container_id, const ProcessName& process) {
  const std::vector<pid_t> pids = read_processes(cgroups, container_id);
  const auto is_inside = [&pids](std::int64_t pid) { return std::ranges::find(pids, pid) != pids.end(); };
  return is_inside(process.pid) && !is_inside(std::strtoll(status_field(process, "PPid").c_str(), nullptr, 10));
}

// SIGKILL stays in the mask of pending signals during the exit.
bool is_killed(const ProcessName& process) {
  const std::uint64_t pending = std::strtoull(status_field(process, "ShdPnd").c_str(), nullptr, 16);
  return (pending & (1U << (SIGKILL - 1))) != 0 || !process.alive();
}

}  // namespace skein
