#include "runtime/containers/container_table.h"

#include <spdlog/spdlog.h>

#include "runtime/containers/logs/log_reader.h"
#include "runtime/containers/logs/log_rotation.h"
#include "runtime/containers/logs/log_spool.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

constexpr std::size_t kHealthResultsKept = 5;  // as Docker

}  // namespace

std::optional<Container> ContainerTable::get(const std::string& task_id) const {
  const MutexLock lock{mutex_};
  const auto found = by_task_.find(task_id);
  if (found == by_task_.end()) return std::nullopt;
  return found->second;
}

std::vector<Container> ContainerTable::all() const {
  const MutexLock lock{mutex_};
  std::vector<Container> out;
  for (const auto& [task, container] : by_task_) out.push_back(container);
  return out;
}

std::vector<Container> ContainerTable::outgrown_logs() const {
  struct Log {
    std::string task_id, path;
    LogSettings settings;
  };
  std::vector<Log> logs;
  {
    const MutexLock lock{mutex_};
    for (const auto& [task, container] : by_task_)
      if (container.phase == Phase::running && container.record.set_aside.empty() && !container.log.spooled &&
          container.log.rotated_here())
        logs.push_back({task, container.record.log_path, container.log});
  }
  std::vector<Container> out;
  for (const Log& log : logs) {
    if (!has_outgrown(log.settings, log.path)) continue;
    if (auto container = get(log.task_id)) out.push_back(*std::move(container));
  }
  return out;
}

std::shared_ptr<void> ContainerTable::subscribe(OnChange listener) const {
  const auto added = std::make_shared<ChangeListener>();
  added->call = std::move(listener);
  const MutexLock lock{mutex_};
  std::erase_if(listeners_, [](const auto& each) { return each.expired(); });
  listeners_.push_back(added);
  return {added.get(), [owned = added](void*) mutable { std::exchange(owned, nullptr)->calls.close(); }};
}

std::optional<ContainerRecord> ContainerTable::shown_of(const std::string& task_id) const {
  const MutexLock lock{mutex_};
  const auto found = by_task_.find(task_id);
  return found == by_task_.end() ? std::nullopt : std::optional{shown(found->second)};
}

void ContainerTable::notify(const std::optional<ContainerRecord>& before, const std::string& task_id) const {
  const std::optional<ContainerRecord> after = shown_of(task_id);
  if (!before && !after) return;
  std::vector<std::weak_ptr<ChangeListener>> listeners;
  {
    const MutexLock lock{mutex_};
    listeners = listeners_;
  }
  for (const auto& each : listeners) {
    const auto listener = each.lock();
    const Gate::Pass pass = listener ? listener->calls.enter() : nullptr;
    if (pass) listener->call(before ? &*before : nullptr, after ? &*after : nullptr);
  }
}

Result<void> ContainerTable::save(const Container& container) {
  Result<void> saved = save_container(container);
  if (saved || !is_standalone(container.record)) return saved;
  const MutexLock lock{mutex_};
  unsaved_.insert(container.record.task_id);
  return saved;
}

std::set<std::string> ContainerTable::take_unsaved() {
  const MutexLock lock{mutex_};
  return std::exchange(unsaved_, {});
}

void ContainerTable::save_again(const std::string& task_id) {
  if (const auto container = get(task_id); container && !*container->is_taken_down) (void)save(*container);
}

Result<void> ContainerTable::put(const Container& container) {
  const std::optional<ContainerRecord> before = shown_of(container.record.task_id);
  auto saved = save(container);
  put_loaded(container);
  if (container.phase == Phase::ended) wake_followers(container.record.log_path);
  notify(before, container.record.task_id);
  return saved;
}

void ContainerTable::put_loaded(Container container) {
  const MutexLock lock{mutex_};
  if (container.phase != Phase::running) paused_.erase(container.record.task_id);
  if (const auto found = health_.find(container.record.task_id); found != health_.end()) {
    if (container.phase == Phase::ended) found->second.health = Health::unhealthy;  // as Docker shows it
    if (container.phase == Phase::created) found->second.health = Health::starting;
  }
  forget_id(container.record.task_id);
  task_by_id_[container.record.id] = container.record.task_id;
  by_task_[container.record.task_id] = std::move(container);
}

void ContainerTable::forget_id(const std::string& task_id) {
  if (const auto found = by_task_.find(task_id); found != by_task_.end()) task_by_id_.erase(found->second.record.id);
}

void ContainerTable::erase(const std::string& task_id) {
  const std::optional<ContainerRecord> before = shown_of(task_id);
  {
    const MutexLock lock{mutex_};
    forget_id(task_id);
    by_task_.erase(task_id);
    paused_.erase(task_id);
    pauses_.erase(task_id);
    health_.erase(task_id);
  }
  notify(before, task_id);
}

void ContainerTable::set_restart(const std::string& task_id, const RestartState& state) {
  auto container = get(task_id);
  if (!container || container->record.restart == state) return;
  container->record.restart = state;
  if (auto saved = put(*container); !saved)
    spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
}

void ContainerTable::set_paused(const std::string& task_id, bool paused) {
  const MutexLock lock{mutex_};
  if (!paused || !by_task_.contains(task_id))
    paused_.erase(task_id);
  else if (paused_.insert(task_id).second)
    ++pauses_[task_id];
}

std::map<std::string, ProcessName> ContainerTable::paused() const {
  const MutexLock lock{mutex_};
  std::map<std::string, ProcessName> found;
  for (const std::string& task_id : paused_) found[task_id] = by_task_.at(task_id).init;
  return found;
}

std::uint64_t ContainerTable::pauses_of(const std::string& task_id) const {
  const MutexLock lock{mutex_};
  const auto found = pauses_.find(task_id);
  return found == pauses_.end() ? 0 : found->second;
}

void ContainerTable::set_health(const std::string& task_id, Health health, std::uint64_t failing) {
  const std::optional<ContainerRecord> before = shown_of(task_id);
  {
    const MutexLock lock{mutex_};
    const auto found = by_task_.find(task_id);
    if (found == by_task_.end()) return;
    HealthRecord& record = health_[task_id];
    record.health = found->second.phase == Phase::ended ? Health::unhealthy : health;
    record.failing = failing;
  }
  notify(before, task_id);
}

void ContainerTable::health_answered(const std::string& task_id, HealthResult result) {
  const MutexLock lock{mutex_};
  if (!by_task_.contains(task_id)) return;
  std::deque<HealthResult>& last = health_[task_id].last;
  last.push_back(std::move(result));
  if (last.size() > kHealthResultsKept) last.pop_front();
}

void ContainerTable::erase_health_output(const std::string& task_id) {
  const MutexLock lock{mutex_};
  if (const auto found = health_.find(task_id); found != health_.end())
    for (HealthResult& result : found->second.last) result.output.clear();
}

ContainerRecord ContainerTable::shown(const Container& container) const {
  ContainerRecord record = container.record;
  record.image_health = container.image_health;
  record.paused = paused_.contains(record.task_id);
  if (const auto health = health_.find(record.task_id); health != health_.end()) record.health = health->second;
  return record;
}

std::vector<ContainerRecord> ContainerTable::list() const {
  const MutexLock lock{mutex_};
  std::vector<ContainerRecord> out;
  for (const auto& [task, container] : by_task_) out.push_back(shown(container));
  return out;
}

Result<Container> ContainerTable::find_container(const std::string& typed) const {
  const MutexLock lock{mutex_};
  if (const auto task = task_by_id_.find(typed); task != task_by_id_.end()) return by_task_.at(task->second);
  const Container* by_prefix = nullptr;
  int prefixes = 0;
  for (const auto& [task, container] : by_task_) {
    const auto& record = container.record;
    if (record.id == typed || record.name == typed || "/" + record.name == typed) return container;
    if (!typed.empty() && record.id.starts_with(typed)) by_prefix = &container, ++prefixes;
  }
  if (prefixes == 1) return *by_prefix;
  if (prefixes > 1) return Refusal{Errc::invalid, "multiple IDs found with provided prefix: " + typed};
  return Refusal{Errc::not_found, "No such container: " + typed, Detail::no_such_container};
}

Result<ContainerRecord> ContainerTable::find(const std::string& typed) const {
  const auto found = find_container(typed);
  if (!found) return found.refusal();
  const MutexLock lock{mutex_};
  return shown(*found);
}

Result<ContainerRecord> ContainerTable::of_task(const std::string& task_id) const {
  const auto found = get(task_id);
  if (!found) return Refusal{Errc::not_found, "No such container: no container of task " + task_id + " on this node"};
  const MutexLock lock{mutex_};
  return shown(*found);
}

bool ContainerTable::running(const std::string& task_id) const {
  const MutexLock lock{mutex_};
  const auto found = by_task_.find(task_id);
  return found != by_task_.end() && found->second.phase != Phase::ended;
}

Result<std::unique_ptr<LogCursor>> ContainerTable::open_log(const std::string& id, const LogQuery& query) const {
  const auto found = find_container(id);
  if (!found) return found.refusal();
  if (found->record.is_partial && !found->log.readable) return Refusal{Errc::conflict, found->record.set_aside};
  if (!found->log.kept() || !found->log.readable) {
    return Refusal{Errc::unimplemented, "configured logging driver does not support reading: " + found->log.driver};
  }
  if (found->log.spooled) (void)copy_spool(spooled_log_of(*found));  // on a full disk, what has been copied is shown
  return open_log_cursor({found->record.log_path, [this, task = found->record.task_id] { return running(task); }},
                         query);
}

}  // namespace skein
