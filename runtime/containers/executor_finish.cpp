// The executor's steps for ends of containers, stopping, removing and health checks.
#include <poll.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <future>

#include "runtime/attempts/caught.h"
#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/failure_report.h"
#include "runtime/containers/oci/etc_files.h"
#include "runtime/containers/restart_rule.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/containers/standalone_links.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

constexpr int kEndTimeoutMs = 10'000;
constexpr int kStartFailed = 128;  // Docker's
constexpr int kUnknownExit = 137;  // nobody saw the end: as if killed

// When conmon wrote the exit code, which may be long before we read it.
WallTime written_at(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return system_time();
  return {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec};
}

// Reads nothing of a container that is set aside but its exit code.
Container ended_aside(Container container, const Crun& crun) {
  ContainerRecord& record = container.record;
  const std::string exit_file = container.dir + "/" + record.id;
  std::error_code ignored;
  const bool is_readable = std::filesystem::is_regular_file(exit_file, ignored);
  record.exit_code = is_readable ? crun.exit_code(record.id, container.dir).value_or(kUnknownExit) : kUnknownExit;
  record.finished = written_at(exit_file);
  container.set_phase(Phase::ended);
  return container;
}

}  // namespace

void CrunExecutor::Core::watch(const Container& container) {
  watcher_.watch(open_process(container.monitor), [this, task = container.record.task_id, id = container.record.id] {
    lanes_.post(task, [this, task, id](const Turn&) { settle(task, id); });
  });
}

void CrunExecutor::Core::settle(const std::string& task, const std::string& id) {
  const auto container = table_.get(task);
  if (!container || container->record.id != id || container->phase == Phase::ended) return;
  const bool started = container->phase == Phase::running;
  const auto after = ended(*container);
  if (auto saved = table_.put(after); !saved)
    spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
  if (started) tell_exit(after.record);
  answer_stops(task, after.info());
}

void CrunExecutor::Core::on_exit(std::function<void(ContainerExit)> told) {
  const std::lock_guard lock{told_mutex_};
  told_ = std::move(told);
}

void CrunExecutor::Core::tell_exit(const ContainerRecord& ended) {
  ContainerExit exit{TaskId{ended.task_id}, ended.exit_code, ended.oom_killed, ended.finished,
                     failure_of(ended.task_id)};
  const std::lock_guard lock{told_mutex_};
  if (told_) told_(std::move(exit));
}

void CrunExecutor::Core::close_output(const Container& container) {
  if (!container.log.spooled) return;
  copier_.forget(container.dir);
  if (auto closed = close_spool(spooled_log_of(container)); !closed)
    spdlog::warn("containers: cannot write the end of a log error={:?}", closed.refusal().text);
}

Container CrunExecutor::Core::ended(Container container) {
  auto& record = container.record;
  if (!record.set_aside.empty()) return ended_aside(std::move(container), crun_);
  const auto attempt = attempts().begin(container_subject(record.id), "end");
  close_output(container);  // before anybody sees the end, and stops following the log
  const auto code = crun_.exit_code(record.id, container.dir);
  if (!code) {
    signal_process(container.init, SIGKILL);
    record.error = "the container's monitor was lost; the container has been killed";
    spdlog::error("containers: container failed container={} error={:?}", record.id, record.error);
  }
  record.exit_code = code.value_or(kUnknownExit);
  record.oom_killed = cgroups_of(record, cgroups_).oom_kills(record.id) > 0;
  record.finished = written_at(container.dir + "/" + record.id);
  container.set_phase(Phase::ended);
  record.restart.waiting = restarts_after_end(record);  // at once, so that nobody takes it for stopped meanwhile
  return container;
}

// REQUIRES that its end is in the table.
std::shared_ptr<const TaskFailureDescribed> CrunExecutor::Core::failure_of(const std::string& task) const {
  const Result<ContainerRecord> container = table_.of_task(task);
  if (!container || !container->set_aside.empty()) return nullptr;
  return describe_failure(*container, table_, options_.failure_lines);
}

void CrunExecutor::Core::answer_stops(const std::string& task, const Result<ContainerInfo>& answer) {
  std::vector<Done> waiting;
  {
    const std::lock_guard lock{stops_mutex_};
    const auto [begin, end] = stops_.equal_range(task);
    for (auto each = begin; each != end; ++each) waiting.push_back(std::move(each->second));
    stops_.erase(begin, end);
  }
  for (const auto& done : waiting) done(answer);
}

// In its turn: a step under way would save what was before.
void CrunExecutor::Core::restart_is(const std::string& task, const RestartState& state) {
  std::promise<void> done;
  lanes_.post(task, [&](const Turn&) {
    table_.restart_is(task, state);
    done.set_value();
  });
  done.get_future().wait();
}

void CrunExecutor::Core::fail_start(const std::string& task, const std::string& why) {
  std::promise<void> done;
  lanes_.post(task, [&](const Turn&) {
    if (auto container = table_.get(task); container && container->phase == Phase::ended) {
      container->record.error = why;
      container->record.exit_code = kStartFailed;
      (void)table_.put(*container);  // the caller has the reason, too
    }
    done.set_value();
  });
  done.get_future().wait();
}

// Its former address may belong to another container by now.
void CrunExecutor::Core::update_links_to(const ContainerRecord& target) {
  std::string address;
  for (const TaskNetwork& network : target.task->networks())
    if (network.network_id() == kBridgeNetwork && !network.addresses().empty()) address = network.addresses(0);
  if (address.empty()) return;
  for (const Container& other : table_.all()) {
    if (!other.has_processes() || !is_standalone(other.record) || !is_on_bridge(*other.record.task)) continue;
    for (const ContainerLink& link : links_of(*other.record.task)) {
      const Result<ContainerRecord> linked = table_.find(link.container);
      if (!linked || linked->id != target.id) continue;
      if (auto changed = change_link(link.alias, address.substr(0, address.find('/')), other.dir); !changed)
        spdlog::warn("containers: link not updated container={} error={:?}", other.record.id, changed.refusal().text);
    }
  }
}

void CrunExecutor::Core::on_next_exit(const std::string& task, Done done) {
  const std::lock_guard lock{stops_mutex_};
  stops_.emplace(task, std::move(done));
}

void CrunExecutor::Core::stop(const std::string& task, Done done) {
  lanes_.post(task, [this, task, done = std::move(done)](const Turn&) { stop_now(task, done); });
}

void CrunExecutor::Core::stop_now(const std::string& task, Done done) {
  const auto container = table_.get(task);
  if (!container) return done(ContainerInfo{});
  if (container->phase == Phase::ended || !container->start_error.empty()) return done(container->info());
  {
    const std::lock_guard lock{stops_mutex_};
    stops_.emplace(task, std::move(done));
  }
  if (container->phase == Phase::created) {  // nothing runs in it yet that could be asked
    signal_process(container->init, SIGKILL);
    return;
  }
  live_.stop(*container, {});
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

Result<ContainerInfo> CrunExecutor::Core::remove_now(const std::string& task, AnonymousVolumes volumes) {
  auto container = table_.get(task);
  if (!container) return ContainerInfo{};
  if (volumes == AnonymousVolumes::kept) container->anonymous_volumes.clear();
  if (container->has_processes()) {
    signal_process(container->init, SIGKILL);
    live_.go_on(*container);
    wait_for_end(*container);
    settle(task, container->record.id);
  }
  forwarders_.end(task);
  take_down(*container);
  table_.erase(task);
  live_.forget_execs(container->record.id);
  attempts().forget(container_subject(container->record.id));
  answer_stops(task, container->info());  // of one that could not be started nobody would tell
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
  crun_.remove(container.record.id);
  cgroups_of(container.record, cgroups_).remove(container.record.id);
  copier_.forget(container.dir);
  volumes_.remove_user(container.record.id);
  builder_.discard(container.dir, container.anonymous_volumes);
}

void CrunExecutor::Core::exec_health(const std::string& task, std::vector<std::string> argv, std::int64_t timeout_ms,
                                     std::function<void(Result<int>)> done) {
  workers_.post([this, task, argv = std::move(argv), timeout_ms, done = std::move(done)] {
    const auto container = table_.get(task);
    if (!container || container->phase != Phase::running ||
        cgroups_of(container->record, cgroups_).is_frozen(container->record.id)) {
      return done(Refusal{Errc::conflict, "Container of task " + task + " is not running"});
    }
    if (!container->record.set_aside.empty()) return done(Refusal{Errc::unavailable, container->record.set_aside});
    const auto attempt = attempts().begin(container_subject(container->record.id), "health");
    checks_.run(*container, argv, timeout_ms,
                [this, task, begun = system_time(), done](const Result<int>& code, const std::string& output) {
                  if (code || code.refusal().code == Errc::fault)
                    table_.health_answered(
                        task, {begun, system_time(), code ? *code : -1, code ? output : code.refusal().text});
                  done(code);
                });
  });
}

}  // namespace skein
