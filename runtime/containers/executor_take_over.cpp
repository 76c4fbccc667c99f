// The executor's steps that take over the containers of an earlier daemon, and rotate logs.
#include <signal.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <ctime>
#include <filesystem>
#include <set>
#include <thread>
#include <utility>

#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/logs/log_rotation.h"
#include "runtime/containers/system_time.h"
#include "runtime/containers/task_images.h"

namespace skein {
namespace {

// See FoundContainer::failed_at. Without a daemon, a shutdown of the machine sends SIGTERM and then SIGKILL.
WallTime failure_time_of(const Container& container) {
  const ContainerRecord& record = container.record;
  timespec uptime = {};
  ::clock_gettime(CLOCK_BOOTTIME, &uptime);
  const bool is_of_this_boot = record.finished.ns > system_time().ns - (uptime.tv_sec + 1) * kSecondNs;
  const int code = record.exit_code;
  const bool was_stopped = code == 0 || code == 128 + SIGTERM || (code == 128 + SIGKILL && !record.oom_killed);
  return is_of_this_boot && !was_stopped && !container.was_shut_down ? record.finished : WallTime{};
}

constexpr std::int64_t kRotateEveryMs = 500;
constexpr std::int64_t kFirstCopyBytes = std::int64_t{256} << 10;

// conmon and crun carry the container's id in their arguments, and so does a container that has not been started. A
// process has no arguments for a moment while it begins a program, hence several looks without finding one.
void end_processes(const std::string& id) {
  constexpr int kLooksMax = 1000;
  constexpr int kQuietLooks = 3;
  int quiet = 0;
  for (int look = 0; look < kLooksMax && quiet < kQuietLooks; ++look) {
    const auto found = processes_naming(id);
    quiet = found.empty() ? quiet + 1 : 0;
    for (const auto& process : found) signal_process(process, SIGKILL);
    std::this_thread::yield();
  }
  if (quiet < kQuietLooks) spdlog::error("containers: processes do not exit container={}", id);
}

WallTime last_change(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return system_time();
  return {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec};
}

}  // namespace

void CrunExecutor::Core::load(StoredContainers stored) {
  for (Container& container : stored.containers) {
    if (!table_.get(container.record.task_id))
      adopt(std::move(container));
    else if (container.record.set_aside.empty())
      stored.strays.push_back(container.dir);
    else {  // another container has its task
      auto task = std::make_shared<AssignedTask>(container.record.standalone ? stored_task(*container.record.standalone)
                                                                             : *container.record.task);
      task->set_id(container.record.id);
      container.record.task_id = container.record.id;
      set_stored_task(container.record, task);
      container.record.is_partial = true;
      adopt(std::move(container));
    }
  }
  for (const std::string& dir : stored.strays) sweep_stray(dir);
  std::set<std::string> known;
  for (const auto& container : table_.all()) known.insert(container.record.id);
  for (const auto& id : crun_.ids()) {
    if (!known.contains(id)) sweep_stray(containers_dir() + "/" + id);
  }
  volumes_.finish_removals();
  release_volumes_of_ended();
}

void CrunExecutor::Core::adopt(Container container) {
  ContainerRecord& record = container.record;
  for (const Mount& mount : record.mounts)
    if (mount.type() == Mount::VOLUME) volumes_.use(mount.source(), record.id);
  if (record.image_id.empty())
    if (const auto image = options_.images->find(record.image)) record.image_id = image->id;
  options_.claims->use({NodeResource::Kind::image, record.image_id}, record.id);
  if (!record.set_aside.empty()) return table_.put_loaded(std::move(container));
  const auto attempt = attempts().begin(container_subject(record.id), "adopt");
  if (container.phase == Phase::ended) erase_task_files(container.dir);  // release 0.2 leaves them
  if (container.phase == Phase::created && container.has_processes() &&
      crun_.finish_interrupted_start(record.id, container.init)) {
    container.set_phase(Phase::running);
    record.started = last_change(container.dir + "/record.json");  // precedes all output of this run
    record.restart.waiting = false;
    (void)save_container(container);  // on a full disk, the next daemon finds the start again
  }
  if (const auto image = options_.images->find(record.image_id))
    record.image_config = std::make_shared<const ImageConfig>(image->config);
  const auto layers = options_.images->layers(record.image_id);
  if (const Result<void> linked = layers ? link_layers(container.dir, *layers) : layers.refusal(); !linked)
    spdlog::warn("containers: layers not found container={} error={:?}", record.id, linked.refusal().text);
  if (container.log.spooled && container.has_processes()) {
    SpooledLog log = spooled_log_of(container);
    (void)copy_spool(log, kFirstCopyBytes);  // here, because the copier's thread is shared; it reports what fails
    copier_.follow(std::move(log));
  }
  table_.put_loaded(std::move(container));
}

void CrunExecutor::Core::sweep_stray(const std::string& dir) {
  const auto id = std::filesystem::path{dir}.filename().string();
  spdlog::warn("containers: removing a container whose creation or removal was interrupted container={}", id);
  const auto attempt = attempts().begin(container_subject(id), "sweep");
  end_processes(id);
  crun_.remove(id);
  cgroups_.remove(id);
  builder_.discard(dir, {});
}

Result<std::vector<FoundContainer>> CrunExecutor::Core::recover() {
  std::vector<FoundContainer> found;
  found_running_.clear();
  for (Container& container : table_.all()) {
    if (!is_standalone(container.record)) {
      const ContainerRecord record = container.record;
      FoundContainer& task = found.emplace_back(resume(std::move(container)));
      task.info = with_image(std::move(task.info), record, *options_.images);
      if (task.running) found_running_.push_back(record.task_id);
    } else if (!has_resumed_standalone_) {
      resume(std::move(container));
    }
  }
  has_resumed_standalone_ = true;
  return found;
}

// settle() stores an end before it reports it, so each end is reported there or here.
void CrunExecutor::Core::on_exit(std::function<void(ContainerExit)> told) {
  on_exit_.set(std::move(told));
  for (const std::string& task : std::exchange(found_running_, {}))
    if (const auto container = table_.get(task); container && container->phase == Phase::ended)
      report_exit(container->record);
}

FoundContainer CrunExecutor::Core::resume(Container container) {
  std::shared_ptr<const TaskFailureDescribed> failure;
  const bool had_processes = container.has_processes();
  if (had_processes && !container.monitor.alive())
    if (Result<Container> after = ended(container)) container = *std::move(after);
  if (container.has_processes()) {
    watch(container);
  } else if (had_processes) {
    if (auto saved = table_.put(container); !saved)  // on a full disk: the next start finds the end again
      spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
    failure = failure_of(container.record.task_id);
    if (volumes_.has_driver_mounts(container.record.id))
      lanes_.post(container.record.task_id, [this, container](const Turn&) { release_volumes(container); });
  }
  const ContainerRecord& record = container.record;
  if (record.set_aside.empty()) {
    const auto attempt = attempts().begin(container_subject(record.id), "resume");
    if (!has_resumed_standalone_ && container.has_processes()) {
      live_.recover_pause(container);
      checks_.end_abandoned(record.id, cgroups_of(record, cgroups_));
    }
    table_.set_paused(record.task_id, cgroups_of(record, cgroups_).is_frozen(record.id));
    if (record.started.ns != 0) forwarders_.begin(container);
  }
  return {TaskId{record.task_id}, container.info(),          container.phase == Phase::running,
          record.exit_code,       record.oom_killed,         container.netns_path,
          std::move(failure),     failure_time_of(container)};
}

void CrunExecutor::Core::maintain_files() {
  for (const std::string& task : table_.take_unsaved())
    lanes_.post(task, [this, task](const Turn&) { table_.save_again(task); });
  for (auto& container : table_.outgrown_logs()) {
    const std::string task = container.record.task_id;
    lanes_.post(task, [this, container = std::move(container)](const Turn&) {
      const auto attempt = attempts().begin(container_subject(container.record.id), "rotate");
      rotate_log(container.log, container.record.log_path, container.dir);
    });
  }
  watcher_.after(kRotateEveryMs, [this] { maintain_files(); });
}

}  // namespace skein
