#include "runtime/containers/processes/health_checks.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/oci/exec_process.h"
#include "runtime/containers/processes/container_kill.h"
#include "runtime/containers/random_hex.h"
#include "runtime/input/json_text.h"

namespace skein {

namespace {

// Kills the process group that crun has created for the check, so that a shell's children end, too. crun's own group is
// not killed, because crun must reap the process.
void kill_with_group(const ProcessName& process, pid_t crun = 0) {
  const pid_t group = process.alive() ? ::getpgid(process.pid) : 0;
  if (group > 1 && group != crun && group != ::getpgrp()) ::killpg(group, SIGKILL);
  signal_process(process, SIGKILL);
}

}  // namespace

struct HealthChecks::Check {
  ProcessName crun;
  std::string process_file, pid_file;
  UniqueFd output;              // a file that has no name any more
  std::int64_t timeout_ms = 0;  // set before anybody watches
  bool out_of_time = false;     // under the owner's mutex, as long as the check is in running_

  // Kills the check and its children; crun then exits. False: crun has not written the pid yet. Killing crun instead
  // would leave the check running.
  bool kill() const {
    std::ifstream file{pid_file};
    pid_t inside = 0;
    if (!(file >> inside)) return false;
    kill_with_group(name_process(inside), crun.pid);
    return true;
  }
};

namespace {

constexpr std::size_t kOutputMax = 4096;  // as Docker
constexpr int kHealthPollMs = 20;
constexpr int kLooksMax = 500;                  // ten seconds for crun to get going
constexpr int kKilledLooksMax = 25;             // a check in a paused container ends only with the pause
constexpr const char* kFilePrefix = "health-";  // of a check's files in crun's folder
const Refusal kClosed{Errc::unavailable, "the node is shutting down"};

std::string seconds_text(std::int64_t ms) {
  if (ms % 1000 == 0) return std::to_string(ms / 1000) + "s";
  return std::to_string(ms) + "ms";
}

// A file, because a pipe would be held open by whatever the check leaves running. In memory, which counts as the
// container's: a full disk must not make a check fail.
UniqueFd unnamed_file() { return UniqueFd{::memfd_create("health", MFD_CLOEXEC)}; }

// Returns Errc::exhausted if the daemon has no free descriptor, so that the check does not count as failed.
Refusal failed_start(const Refusal& why) { return unnamed_file() ? why : Refusal{Errc::exhausted, why.text}; }

std::string beginning_of(const UniqueFd& file) {
  std::string text(kOutputMax + 1, '\0');
  const ssize_t size = file ? ::pread(file.get(), text.data(), text.size(), 0) : 0;
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(0, size)));
  return text.size() > kOutputMax ? text.substr(0, kOutputMax) + "..." : text;
}

Result<void> write_process(const Container& container, const std::vector<std::string>& argv, const std::string& path) {
  const auto config = json_or_null(read_text(container.dir + "/config.json"), kStoredJson);
  if (!config.is_object()) return Refusal{Errc::fault, "cannot read " + container.dir + "/config.json"};
  std::ofstream out{path};
  ::chmod(path.c_str(), 0600);
  out << check_process_of(config.at("process"), argv, container)
             .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)
      << std::flush;
  if (out) return {};
  return Refusal{Errc::fault, "cannot write " + path};
}

}  // namespace

Result<HealthChecks::CheckPtr> HealthChecks::begin(const Container& container, const std::vector<std::string>& argv) {
  auto check = std::make_shared<Check>();
  check->process_file = crun_.folder(container.record.id) + "/" + kFilePrefix + random_hex(16) + ".json";
  check->pid_file = check->process_file + ".pid";
  if (auto written = write_process(container, argv, check->process_file); !written)
    return failed_start(written.refusal());
  check->output = unnamed_file();
  ExecCommand command;
  command.id = container.record.id;
  command.process_file = check->process_file;
  command.pid_file = check->pid_file;
  command.out_fd = command.err_fd = check->output.get();
  command.oom_score_adj = container.record.task->spec().container().oom_score_adj();
  const auto pid = crun_.exec(command);
  if (!pid) return failed_start(pid.refusal());
  check->crun = name_process(*pid);
  check->crun.pid = *pid;  // also when it has ended already: it waits to be reaped
  return check;
}

void HealthChecks::run(const Container& container, const std::vector<std::string>& argv, std::int64_t timeout_ms,
                       Done done) {
  {
    const MutexLock lock{mutex_};
    if (closed_) return done(kClosed, {});
    ++beginning_;
  }
  const auto begun = caught([&] { return begin(container, argv); });
  {
    const MutexLock lock{mutex_};
    --beginning_;
    none_left_.notify_all();
    if (begun) running_[(*begun)->crun.pid] = *begun;
  }
  if (!begun) return done(begun.refusal(), {});
  const auto& check = *begun;
  check->timeout_ms = timeout_ms;
  watcher_.watch_child(check->crun.pid, [this, check, done = std::move(done)] { ended(check, done); });
  watcher_.after(timeout_ms, [this, check] { run_out(check, kLooksMax); });
}

void HealthChecks::run_out(const CheckPtr& check, int looks_left) {
  const MutexLock lock{mutex_};
  const auto found = running_.find(check->crun.pid);
  if (found == running_.end() || found->second != check) return;
  check->out_of_time = true;
  if (check->kill()) return;
  if (looks_left == 0) {
    signal_process(check->crun, SIGKILL);
    return;
  }
  watcher_.after(kHealthPollMs, [this, check, looks_left] { run_out(check, looks_left - 1); });
}

void HealthChecks::ended(const CheckPtr& check, const Done& done) {
  const int code = wait_for(check->crun.pid);
  const bool has_started = code == 0 || ::access(check->pid_file.c_str(), F_OK) == 0;
  ::unlink(check->process_file.c_str());
  ::unlink(check->pid_file.c_str());
  bool closed = false;
  {
    const MutexLock lock{mutex_};
    closed = closed_;
  }
  if (check->out_of_time) {
    const std::string said = beginning_of(check->output);
    done(Refusal{Errc::fault, "Health check exceeded timeout (" + seconds_text(check->timeout_ms) + ")" +
                                  (said.empty() ? "" : ": " + said)},
         {});
  } else if (closed) {
    done(kClosed, {});
  } else if (!has_started) {
    done(Refusal{Errc::fault, "OCI runtime exec failed: " + beginning_of(check->output)}, {});
  } else {
    done(code, beginning_of(check->output));
  }
  const MutexLock lock{mutex_};
  running_.erase(check->crun.pid);
  none_left_.notify_all();
}

// A check may have ended since, and its pid may belong to another process.
void HealthChecks::end_abandoned(const std::string& container_id, const Cgroups& cgroups) const {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{crun_.folder(container_id), ignored}) {
    const std::filesystem::path& process_file = entry.path();
    if (!process_file.filename().string().starts_with(kFilePrefix) || process_file.extension() != ".json") continue;
    const std::string pid_file = process_file.string() + ".pid";
    pid_t inside = 0;
    if (std::ifstream{pid_file} >> inside)
      if (const ProcessName process = name_process(inside); has_entered(cgroups, container_id, process))
        kill_with_group(process);
    ::unlink(pid_file.c_str());
    ::unlink(process_file.c_str());
  }
}

void HealthChecks::close() {
  const MutexLock lock{mutex_};
  closed_ = true;
  for (int looks = 0; !running_.empty() || beginning_ > 0; ++looks) {
    for (const auto& [pid, check] : running_) {
      if (looks > (check->kill() ? kKilledLooksMax : kLooksMax)) signal_process(check->crun, SIGKILL);
    }
    none_left_.wait_until(mutex_, std::chrono::steady_clock::now() + std::chrono::milliseconds{kHealthPollMs});
  }
}

}  // namespace skein
