// The executor's steps for ends of containers, stopping, removing and health checks.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <latch>

#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/failure_report.h"
#include "runtime/containers/logs/kept_files.h"
#include "runtime/containers/processes/container_kill.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

constexpr int kEndTimeoutMs = 10'000;
constexpr int kUnknownExit = 137;                     // nobody saw the end: as if killed
constexpr std::int64_t kFileTimeLag_ns = 20'000'000;  // two ticks of a kernel with 100 Hz

// When conmon wrote the exit code, which may be long before we read it. The time is rounded up, so that it follows
// the last line of output.
WallTime written_at(const std::string& path, WallTime started) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return system_time();
  const WallTime latest{info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec + kFileTimeLag_ns};
  return std::max(started, std::min(latest, system_time()));
}

// Reads nothing of a container that is set aside but its exit code.
Container ended_aside(Container container, const Crun& crun) {
  ContainerRecord& record = container.record;
  const std::string exit_file = container.dir + "/" + record.id;
  std::error_code ignored;
  const bool is_readable = std::filesystem::is_regular_file(exit_file, ignored);
  const Result<int> code = is_readable ? crun.exit_code(record.id, container.dir) : kUnknownExit;
  record.exit_code = code ? *code : kUnknownExit;
  record.finished = written_at(exit_file, record.started);
  container.set_phase(Phase::ended);
  return container;
}

// For a task that has ended by itself. Nothing in the cluster would show that a power cut has taken its output.
void flush_output_and_record(const Container& container) {
  const std::string& dir = container.dir;
  if (!has_output(container.record.log_path)) return;
  for (const std::string& path : {container.record.log_path, dir + "/task.pb", dir + "/record.json", dir, dir + "/.."})
    if (const UniqueFd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)}; file && ::fsync(file.get()) != 0)
      spdlog::warn("containers: cannot flush the output of an ended task file={:?}", path);
}

}  // namespace

void CrunExecutor::Core::watch(const Container& container) {
  watcher_.watch_process(container.monitor, [this, task = container.record.task_id, monitor = container.monitor] {
    lanes_.post(task, [this, task, monitor](const Turn&) { (void)settle(task, monitor); });
  });
}

// After a failed start, a container can have new processes before its former monitor has ended.
// The actor of a standalone container is told first, because a client that sees the end may send a command at once.
Result<void> CrunExecutor::Core::settle(const std::string& task, const ProcessName& monitor) {
  const auto container = table_.get(task);
  if (!container || container->phase == Phase::ended || container->monitor.pid != monitor.pid ||
      container->monitor.start_time != monitor.start_time)
    return {};
  const bool started = container->phase == Phase::running;
  const Result<Container> found = ended(*container);
  if (!found) {
    watcher_.after(kNoDescriptorPauseMs, [this, container] { watch(*container); });
    return found.refusal();
  }
  const Container& after = *found;
  release_volumes(after);  // before anybody sees the end, and mounts them on another node
  const ContainerRecord& record = after.record;
  if (is_standalone(record))
    on_standalone_end_(
        task, {record.exit_code, started ? record.finished.ns - record.started.ns : 0, record.restart.waiting});
  if (auto saved = table_.put(after); !saved)
    spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
  if (started && !is_standalone(record)) report_exit(record);
  if (started && !is_standalone(record) && record.set_aside.empty() && after.stops->empty())
    flush_output_and_record(after);
  answer_stops(after, after.info());
  return {};
}

void CrunExecutor::Core::report_exit(const ContainerRecord& ended) {
  on_exit_({TaskId{ended.task_id}, ended.exit_code, ended.oom_killed, ended.finished, failure_of(ended.task_id)});
}

void CrunExecutor::Core::close_output(const Container& container) {
  if (!container.log.spooled) return;
  copier_.forget(container.dir);
  if (auto closed = close_spool(spooled_log_of(container)); !closed)
    spdlog::warn("containers: cannot write the end of a log error={:?}", closed.refusal().text);
}

Result<Container> CrunExecutor::Core::ended(Container container) {
  auto& record = container.record;
  if (!record.set_aside.empty()) return ended_aside(std::move(container), crun_);
  const auto attempt = attempts().begin(container_subject(record.id), "end");
  const Result<int> code = crun_.exit_code(record.id, container.dir);
  if (!code && code.refusal().code == Errc::exhausted) return code.refusal();
  close_output(container);  // before anybody sees the end, and stops following the log
  if (!code) {
    live_.kill(container);
    record.error = code.refusal().text + "; the container has been killed";
    spdlog::error("containers: container failed container={} error={:?}", record.id, record.error);
  }
  if (!kill_remaining(cgroups_of(record, cgroups_), record.id, std::chrono::milliseconds{kEndTimeoutMs}))
    spdlog::error("containers: process does not exit container={}", record.id);
  erase_task_files(container.dir);
  record.exit_code = code ? *code : kUnknownExit;
  record.oom_killed = cgroups_of(record, cgroups_).oom_kills(record.id) > 0;
  record.finished = written_at(container.dir + "/" + record.id, record.started);
  container.set_phase(Phase::ended);
  // Shown with the end, so that nobody takes the container for stopped until its actor has decided the same.
  record.restart.waiting = is_standalone(record) && record.started.ns != 0 &&
                           record.standalone->restart.restarts(record.restart, record.exit_code);
  return container;
}

// REQUIRES that its end is in the table.
std::shared_ptr<const TaskFailureDescribed> CrunExecutor::Core::failure_of(const std::string& task) const {
  const Result<ContainerRecord> container = table_.of_task(task);
  if (!container || !container->set_aside.empty()) return nullptr;
  return describe_failure(*container, table_, options_.failure_lines, options_.defaults.kept_output_ns);
}

void CrunExecutor::Core::answer_stops(const Container& container, const Result<ContainerInfo>& answer) {
  for (const Done& done : std::exchange(*container.stops, {})) done(answer);
}

void CrunExecutor::Core::stop(const std::string& task, Done done) {
  pulls_.begin_cancel(task);  // a prepare keeps the task's turn while it waits for the image
  lanes_.post(task, [this, task, done = std::move(done)](const Turn&) {
    pulls_.end_cancel(task);
    stop_now(task, {}, done);
  });
}

// The mark is stored before the signal is sent, because this process may be killed before the container ends.
void CrunExecutor::Core::shut_down(const std::string& task, std::chrono::milliseconds grace, Done done) {
  lanes_.post(task, [this, task, grace, done = std::move(done)](const Turn&) {
    StopOrder order{.grace_ms = grace.count()};
    if (auto container = table_.get(task); container && container->has_processes()) {
      if (live_.is_paused_for(*container, PauseCause::volume)) order.signal = SIGKILL;
      container->was_shut_down = !is_standalone(container->record);
      if (const Result<void> saved = container->was_shut_down ? table_.put(*container) : Result<void>{}; !saved)
        spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
    }
    stop_now(task, order, done);
  });
}

void CrunExecutor::Core::stop_now(const std::string& task, const StopOrder& order, Done done) {
  const auto container = table_.get(task);
  if (!container) return done(ContainerInfo{});
  if (!container->start_error.empty()) erase_task_files(container->dir);  // no process will end
  if (container->phase == Phase::ended || !container->start_error.empty()) return done(container->info());
  container->stops->push_back(std::move(done));
  if (container->phase == Phase::created) {  // nothing runs in it yet that could be asked
    live_.kill(*container);
    return;
  }
  live_.stop(*container, order);
}

// Whoever waits for a container to start or to stop goes first: a hundred removals take seconds.
void CrunExecutor::Core::remove(const std::string& task, AnonymousVolumes volumes, Done done) {
  const auto container = table_.get(task);
  const bool ended = container && container->phase == Phase::ended;
  lanes_.post(
      task,
      [this, task, volumes, done = std::move(done)](const Turn&) {
        done(caught([&] { return remove_now(task, volumes); }));
      },
      ended ? WorkPool::Urgency::can_wait : WorkPool::Urgency::now);
}

void CrunExecutor::Core::remove_tasks() {
  cancel_prepares();
  pulls_.cancel_waiting();
  std::vector<ContainerRecord> containers = table_.list();
  std::erase_if(containers, is_standalone);
  const auto left = std::make_shared<std::latch>(static_cast<std::ptrdiff_t>(containers.size()));
  for (const ContainerRecord& container : containers)
    remove(
        container.task_id, AnonymousVolumes::removed, [left, id = container.id](const Result<ContainerInfo>& removed) {
          if (!removed)
            spdlog::warn("containers: cannot remove container container={:.12} error={:?}", id, removed.refusal().text);
          left->count_down();
        });
  left->wait();
  kept_.clear();
}

Result<ContainerInfo> CrunExecutor::Core::remove_now(const std::string& task, AnonymousVolumes volumes) {
  auto container = table_.get(task);
  if (!container) return ContainerInfo{};
  if (volumes == AnonymousVolumes::kept) container->anonymous_volumes.clear();
  if (container->has_processes()) {
    live_.kill(*container);
    wait_for_end(*container);
    if (const Result<void> settled = settle(task, container->monitor); !settled) return settled.refusal();
  }
  if (const Result<void> sent = forwarders_.end(*container); !sent) return sent.refusal();
  if (!is_standalone(container->record) && container->record.task && container->record.started.ns != 0)
    options_.images->note_task_use(container->record.image_id, container->record.task->service_name(), system_time());
  if (is_standalone(container->record)) options_.images->note_use(container->record.image_id);
  if (!is_standalone(container->record)) kept_.keep(table_.get(task).value_or(*container));  // with its end
  take_down(*container);
  table_.erase(task);
  live_.forget_execs(container->record.id);
  attempts().forget(container_subject(container->record.id));
  answer_stops(*container, container->info());
  return container->info();
}

void CrunExecutor::Core::wait_for_end(const Container& container) {
  for (const auto& name : {container.init, container.monitor}) {
    const auto process = open_process(name);
    if (!process) continue;
    struct pollfd waiting = {process.get(), POLLIN, 0};
    if (::poll(&waiting, 1, kEndTimeoutMs) == 0)
      spdlog::error("containers: process does not exit container={}", container.record.id);
  }
}

void CrunExecutor::Core::take_down(const Container& container) {
  *container.is_taken_down = true;
  crun_.remove(container.record.id);
  cgroups_of(container.record, cgroups_).remove(container.record.id);
  copier_.forget(container.dir);
  release_volumes(container);
  volumes_.unmount_unused(options_.claims->release(container.record.id));
  builder_.discard(container.dir, container.anonymous_volumes);
  if (is_standalone(container.record)) (void)flush_folder_of(container.dir);  // its policy could start it again
}

void CrunExecutor::Core::exec_health(const std::string& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                                     std::function<void(Result<int>)> done) {
  workers_.post([this, task, argv = std::move(argv), timeout_ms, done = std::move(done)] {
    const std::uint64_t pauses = table_.pauses_of(task);
    const auto container = table_.get(task);
    if (!container || container->phase != Phase::running ||
        cgroups_of(container->record, cgroups_).is_frozen(container->record.id)) {
      return done(Refusal{Errc::conflict, "Container of task " + task + " is not running"});
    }
    if (!container->record.set_aside.empty()) return done(Refusal{Errc::unavailable, container->record.set_aside});
    const auto attempt = attempts().begin(container_subject(container->record.id), "health");
    checks_.run(*container, argv, timeout_ms,
                [this, task, pauses, begun = system_time(), done](const Result<int>& code, const std::string& output) {
                  if ((!code || *code != 0) && table_.pauses_of(task) != pauses)
                    return done(Refusal{Errc::conflict, "Container of task " + task + " was paused during the check"});
                  if (code || code.refusal().code == Errc::fault)
                    table_.health_answered(
                        task, {begun, system_time(), code ? *code : -1, code ? output : code.refusal().text});
                  done(code);
                });
  });
}

}  // namespace skein
