#include "runtime/containers/logs/scope_logs.h"

#include <sys/epoll.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <vector>

#include "runtime/system/queue.h"

namespace skein {
namespace {

constexpr std::size_t kScopeChangesMax = 1024;  // beyond it, all containers are listed again

bool in_scope(const LogScope& scope, const ContainerRecord& container) {
  if (!scope.task_id.empty()) return container.task_id == scope.task_id;
  return container.task && container.task->service_id() == scope.service_id;
}

bool add_to_epoll(const UniqueFd& epoll, int fd) {
  epoll_event event{};
  event.events = EPOLLIN;
  return ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

// Other threads write to it.
struct ScopeLogs::Changes {
  Queue<std::pair<std::string, std::string>> containers{kScopeChangesMax};  // container and task
  std::atomic<bool> overflowed{false};
  Wakeup wakeup;
};

ScopeLogs::ScopeLogs(const ContainerDirectory& containers, LogScope scope, const LogQuery& query)
    : containers_{containers}, scope_{std::move(scope)}, query_{query} {
  if (query_.follow) listen();
}

void ScopeLogs::listen() {
  changes_ = std::make_shared<Changes>();
  subscription_ = containers_.subscribe([this](const ContainerRecord* before, const ContainerRecord* after) {
    const ContainerRecord& container = after != nullptr ? *after : *before;
    const bool still_runs = before != nullptr && after != nullptr && before->running && after->running;
    if (still_runs || !in_scope(scope_, container)) return;
    if (!changes_->containers.try_push({container.id, container.task_id})) changes_->overflowed = true;
    changes_->wakeup.signal();
  });
  const int folders = folders_.emplace().fd();
  epoll_.reset(::epoll_create1(EPOLL_CLOEXEC));
  if (!add_to_epoll(epoll_, changes_->wakeup.fd()) || (folders >= 0 && !add_to_epoll(epoll_, folders))) epoll_.reset();
}

std::shared_ptr<const Wakeup> ScopeLogs::wakeup() const { return {changes_, &changes_->wakeup}; }

LogCursor::Progress ScopeLogs::read(LogTaker& taker) {
  if (!std::exchange(listed_, true)) list_containers(taker);
  if (query_.follow) take_changes(taker);
  for (; due_.empty() && !unopened_.empty(); unopened_.pop_front())
    add(unopened_.front().first, unopened_.front().second, taker);
  if (due_.empty()) return query_.follow ? LogCursor::Progress::waiting : LogCursor::Progress::ended;

  const std::string id = std::move(due_.front());
  due_.pop_front();
  Source& source = sources_.at(id);
  source.is_due = false;
  const LogCursor::Progress progress = source.cursor->read(
      [&](const LogLine& line) { return source.skip.skips(line) || taker.take(source.task_id, line); });
  if (progress == LogCursor::Progress::more) make_due(id);
  if (progress == LogCursor::Progress::ended) {
    source.cursor.reset();
    if (folders_) folders_->remove(id);
    if (!query_.follow || !containers_.of_task(source.task_id)) sources_.erase(id);
  }
  return LogCursor::Progress::more;
}

void ScopeLogs::take_changes(LogTaker& taker) {
  changes_->wakeup.clear();
  while (const auto changed = changes_->containers.try_pop()) {
    const auto& [id, task_id] = *changed;
    const Result<ContainerRecord> container = containers_.of_task(task_id);
    const auto known = sources_.find(id);
    if (container && container->id == id && known == sources_.end())
      add(id, task_id, taker);
    else if (known != sources_.end() && known->second.cursor)
      make_due(id);
    else if (!container || container->id != id)
      sources_.erase(id);
  }
  if (changes_->overflowed.exchange(false)) list_containers(taker);
  if (!folders_) return;
  for (const std::string& id : folders_->take_changed()) make_due(id);
}

void ScopeLogs::list_containers(LogTaker& taker) {
  std::vector<ContainerRecord> found = containers_.list();
  std::erase_if(found, [&](const ContainerRecord& container) { return !in_scope(scope_, container); });
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.created < b.created; });
  std::set<std::string> present;
  for (const ContainerRecord& container : found) {
    present.insert(container.id);
    if (!query_.follow)
      unopened_.emplace_back(container.id, container.task_id);
    else if (!sources_.contains(container.id))
      add(container.id, container.task_id, taker);
  }
  std::erase_if(sources_, [&](const auto& each) { return !each.second.cursor && !present.contains(each.first); });
  for (const auto& [id, source] : sources_) make_due(id);
}

void ScopeLogs::add(const std::string& id, const std::string& task_id, LogTaker& taker) {
  LogQuery query = query_;
  Source& source = sources_[id];
  source.task_id = task_id;
  if (const auto seen = scope_.seen.find(task_id); seen != scope_.seen.end()) {
    source.skip = LineSkip{seen->second};
    query.since = WallTime{seen->second.at};
    query.tail.reset();
  }
  auto cursor = containers_.open_log(id, query);
  if (!cursor) return taker.trouble(cursor.refusal().text);
  source.cursor = std::move(*cursor);
  if (folders_) folders_->add(id, source.cursor->folder());
  make_due(id);
}

void ScopeLogs::make_due(const std::string& id) {
  Source& source = sources_.at(id);
  if (source.cursor && !std::exchange(source.is_due, true)) due_.push_back(id);
}

}  // namespace skein
