#include "runtime/acme/dns_program.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

namespace skein::acme {
namespace {

constexpr off_t kDnsOutputKept = 64 * 1024;
constexpr int kDnsPollMs = 200;

bool only_owner_writes(const struct stat& file) {
  return (file.st_uid == 0 || file.st_uid == ::geteuid()) && (file.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// Leaves the process to be waited for, so that its number stays that of its group. False: it still runs.
bool await_dns_program(pid_t pid, std::chrono::milliseconds limit, const IsStopped& is_stopped) {
  const UniqueFd process = open_process(name_process(pid));
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (std::chrono::steady_clock::now() < deadline && !is_stopped()) {
    siginfo_t state = {};
    if (::waitid(P_PID, static_cast<id_t>(pid), &state, WEXITED | WNOHANG | WNOWAIT) != 0 || state.si_pid != 0)
      return true;
    pollfd ended{process.get(), POLLIN, 0};
    ::poll(&ended, 1, kDnsPollMs);
  }
  return false;
}

// False: it was not written.
bool keep_dns_output(const UniqueFd& output, const std::string& path) {
  const off_t size = std::max<off_t>(::lseek(output.get(), 0, SEEK_END), 0), kept = std::min(size, kDnsOutputKept);
  std::string text(static_cast<std::size_t>(kept), '\0');
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600)};
  return file && ::pread(output.get(), text.data(), text.size(), size - kept) == kept &&
         ::write(file.get(), text.data(), text.size()) == kept;
}

}  // namespace

Result<std::string> find_dns_program(const DnsPrograms& programs, const std::string& name) {
  if (name.empty() || name.starts_with('.') || name.find('/') != std::string::npos)
    return invalid("the setting acme.dns must be the name of a file in " + programs.folder);
  const std::string path = programs.folder + "/" + name;
  struct stat file = {}, folder = {};
  if (::stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode) || ::access(path.c_str(), X_OK) != 0)
    return invalid("the leader has no executable " + path + "; install it on every manager");
  if (::stat(programs.folder.c_str(), &folder) != 0 || !only_owner_writes(file) || !only_owner_writes(folder))
    return invalid(path + " is not run, because others than root can write it or its folder");
  return path;
}

Result<void> run_dns_program(const DnsPrograms& programs, const char* verb, const DnsProof& proof,
                             const IsStopped& is_stopped) {
  const Result<std::string> path = find_dns_program(programs, proof.program());
  if (!path) return path.refusal();
  const UniqueFd output{::memfd_create("dns-01", MFD_CLOEXEC)};
  ProcessSpec spec;
  spec.argv = {*path, verb, proof.name(), proof.value()};
  spec.out_fd = spec.err_fd = output.get();
  const Result<pid_t> pid = spawn(spec);
  if (!pid) return pid.refusal();
  const bool has_ended = await_dns_program(*pid, programs.limit, is_stopped);
  ::kill(-*pid, SIGKILL);
  const int code = wait_for(*pid);
  if (has_ended && code == 0) return {};
  std::string text = "\"" + *path + " " + verb + "\" ";
  text += has_ended ? "ended with the exit code " + std::to_string(code) : "did not end in time";
  if (keep_dns_output(output, programs.output_path))
    text += "; its output is in " + programs.output_path + " on the leader";
  return Refusal{Errc::fault, text};
}

}  // namespace skein::acme
