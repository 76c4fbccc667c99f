#include "runtime/volumes/pools/pool_programs.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr int kGateLookMs = 100;
constexpr std::size_t kPrintedBytesMax = 500;

bool has_btrfs() {
  if (read_text("/proc/filesystems").find("\tbtrfs\n") != std::string::npos) return true;
  struct utsname system = {};
  if (::uname(&system) != 0) return false;
  const std::string module = fmt::format("/lib/modules/{}/kernel/fs/btrfs", static_cast<const char*>(system.release));
  return !names_in(module).empty();  // the first mount loads it
}

int wait_unless_closed(pid_t pid, const Gate& gate) {
  const UniqueFd process = open_process(name_process(pid));
  for (struct pollfd ended = {process.get(), POLLIN, 0}; process && ::poll(&ended, 1, kGateLookMs) <= 0;)
    if (gate.is_closed()) ::kill(-pid, SIGKILL);
  return wait_for(pid);
}

std::string printed_to(int file) {
  std::string text(kPrintedBytesMax, '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file, text.data(), text.size(), 0), 0)));
  std::ranges::replace(text, '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  return bounded_text(text, kPrintedBytesMax);
}

}  // namespace

Result<void> check_support() {
  for (const char* name : {"btrfs", "mkfs.btrfs"})
    if (const Result<ProcessSpec> found = program({name}); !found) return found.refusal();
  if (::access("/dev/loop-control", F_OK) != 0)
    return Refusal{Errc::failed_precondition, "this node has no loop devices: /dev/loop-control is missing"};
  if (!has_btrfs()) return Refusal{Errc::failed_precondition, "the kernel of this node has no btrfs"};
  return {};
}

Result<ProcessSpec> program(std::vector<std::string> argv) {
  const std::string name = argv.front();
  argv.front() = find_program(name);
  if (argv.front().empty())
    return Refusal{Errc::failed_precondition, fmt::format("{} is not on PATH: install package {}", name,
                                                          name == "cp" ? "coreutils" : "btrfs-progs")};
  ProcessSpec spec;
  spec.argv = std::move(argv);
  return spec;
}

Result<void> run_programs(const std::vector<std::vector<std::string>>& commands, const Gate& gate) {
  const UniqueFd printed{::memfd_create("errors", MFD_CLOEXEC)};
  std::array<int, 2> ends{-1, -1};
  if (!printed || (commands.size() > 1 && ::pipe2(ends.data(), O_CLOEXEC) != 0)) return cannot("start a program");
  UniqueFd reading{ends[0]}, writing{ends[1]};
  std::vector<pid_t> started;
  Result<void> result;
  for (const std::vector<std::string>& argv : commands) {
    Result<ProcessSpec> spec = program(argv);
    if (spec) {
      spec->err_fd = printed.get();
      (started.empty() ? spec->out_fd : spec->in_fd) = (started.empty() ? writing : reading).get();
    }
    const Result<pid_t> pid = spec ? spawn(*spec) : spec.refusal();
    if (!pid) {
      result = pid.refusal();
      break;
    }
    started.push_back(*pid);
  }
  reading.reset();
  writing.reset();
  int failure = 0;
  for (const pid_t pid : started) failure = std::max(failure, wait_unless_closed(pid, gate));
  if (!result || failure == 0) return result;
  return Refusal{Errc::fault,
                 fmt::format("{} ended with status {}: {}", commands[0][0], failure, printed_to(printed.get()))};
}

}  // namespace skein::pools
