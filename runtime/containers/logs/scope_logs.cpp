#include "runtime/containers/logs/scope_logs.h"

#include <re2/re2.h>
#include <sys/epoll.h>

#include <algorithm>
#include <atomic>

#include "runtime/containers/logs/log_reader.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

constexpr std::size_t kScopeChangesMax = 1024;  // beyond it, all containers are listed again

bool add_to_epoll(const UniqueFd& epoll, int fd) {
  epoll_event event{};
  event.events = EPOLLIN;
  return ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

TaskSource task_source_of(const ContainerRecord& container) {
  return container.task ? TaskSource{container.task->service_id(), container.task->slot()} : TaskSource{};
}

// The end of a task is a file's time, which is less exact than that of its last line.
bool may_have_lines(const KeptTask& task, const LogQuery& query) {
  return task.ended.ns + kSecondNs >= query.since.ns && (query.until.ns == 0 || task.created <= query.until);
}

}  // namespace

std::set<std::string> LogScope::services() const {
  if (!task_id.empty()) return {};
  std::set<std::string> all{service_ids.begin(), service_ids.end()};
  if (!service_id.empty()) all.insert(service_id);
  return all;
}

Result<LineFilter> LineFilter::compile(const std::string& grep) {
  LineFilter filter;
  if (grep.empty()) return filter;
  Result<Pattern> pattern = Pattern::compile(grep);
  if (!pattern) return pattern.refusal();
  filter.pattern_ = *std::move(pattern);
  return filter;
}

bool LineFilter::passes(std::string_view line) const {
  if (!pattern_) return true;
  if (line.ends_with('\n')) line.remove_suffix(1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!line.contains('\x1b')) return pattern_->found_in(line);
  // Colours may stand between the words that a person sees.
  static const RE2 kControlSequence{R"(\x1b\[[0-?]*[ -/]*[@-~])"};
  std::string shown{line};
  RE2::GlobalReplace(&shown, kControlSequence, "");
  return pattern_->found_in(shown);
}

// Other threads write to it.
struct ScopeLogs::Changes {
  Queue<Listed> containers{kScopeChangesMax};
  std::atomic<bool> overflowed{false};
  Wakeup wakeup;
};

ScopeLogs::ScopeLogs(const ContainerDirectory& containers, LogScope scope, const LogQuery& query)
    : containers_{containers},
      history_{dynamic_cast<const OutputHistory*>(&containers)},
      kept_{history_ != nullptr ? history_->kept_output() : nullptr},
      scope_{std::move(scope)},
      services_{scope_.services()},
      filter_{LineFilter::compile(scope_.grep)},
      query_{query} {
  if (query_.follow) listen();
}

bool ScopeLogs::is_in_scope(const ContainerRecord& container) const {
  if (!scope_.task_id.empty()) return container.task_id == scope_.task_id;
  return container.task && services_.contains(container.task->service_id());
}

void ScopeLogs::listen() {
  changes_ = std::make_shared<Changes>();
  subscription_ = containers_.subscribe([this](const ContainerRecord* before, const ContainerRecord* after) {
    const ContainerRecord& container = after != nullptr ? *after : *before;
    const bool still_runs = before != nullptr && after != nullptr && before->running && after->running;
    if (still_runs || !is_in_scope(container)) return;
    if (!changes_->containers.try_push({container.id, container.task_id, task_source_of(container), before == nullptr}))
      changes_->overflowed = true;
    changes_->wakeup.signal();
  });
  const int folders = folders_.emplace().fd();
  epoll_.reset(::epoll_create1(EPOLL_CLOEXEC));
  if (!add_to_epoll(epoll_, changes_->wakeup.fd()) || (folders >= 0 && !add_to_epoll(epoll_, folders))) epoll_.reset();
}

std::shared_ptr<const Wakeup> ScopeLogs::wakeup() const { return {changes_, &changes_->wakeup}; }

LogCursor::Progress ScopeLogs::read(LogTaker& taker) {
  if (!filter_) {
    taker.trouble(filter_.refusal().text);
    return LogCursor::Progress::ended;
  }
  // Output is kept before its container is removed, so in this order no task is missed.
  if (!std::exchange(listed_, true)) list_removed(list_containers(taker), taker);
  if (query_.follow) {
    query_.tail.reset();  // all output of later containers is new
    take_changes(taker);
  }
  if (read_removed(taker)) return LogCursor::Progress::more;
  if (due_.empty() && !unopened_.empty()) {
    add(unopened_.front(), taker);
    unopened_.pop_front();
    if (due_.empty()) return LogCursor::Progress::more;
  }
  if (due_.empty()) return query_.follow ? LogCursor::Progress::waiting : LogCursor::Progress::ended;

  const std::string id = std::move(due_.front());
  due_.pop_front();
  Source& source = sources_.at(id);
  source.is_due = false;
  const LogCursor::Progress progress = read_block(source, taker);
  if (progress == LogCursor::Progress::more) make_due(id);
  if (progress == LogCursor::Progress::ended) {
    source.cursor.reset();
    if (folders_) folders_->remove(id);
    if (!query_.follow || !containers_.of_task(source.task_id)) sources_.erase(id);
  }
  return LogCursor::Progress::more;
}

// The reader's position counts the lines that it has got, so the filter comes first.
LogCursor::Progress ScopeLogs::read_block(Source& source, LogTaker& taker) const {
  return source.cursor->read([&](const LogLine& line) {
    if (!line.is_notice && (!filter_->passes(line.text) || source.skip.skips(line))) return true;
    if (const auto first = std::exchange(source.unnamed, std::nullopt)) taker.source(source.task_id, *first);
    return taker.take(source.task_id, line);
  });
}

bool ScopeLogs::read_removed(LogTaker& taker) {
  Source& source = removed_source_;
  if (source.cursor) {
    if (read_block(source, taker) == LogCursor::Progress::ended) source.cursor.reset();
    return true;
  }
  if (removed_.empty()) return false;
  const Removed next = std::move(removed_.front());
  removed_.pop_front();
  source.task_id = next.task.task_id;
  source.unnamed = TaskSource{next.task.service_id, next.task.slot};
  LogQuery query = query_;
  query.tail = next.tail;
  source.cursor = kept_->open(next.task, prepare(source, query));
  report_gap(source.task_id, source.cursor ? next.task.gap : OutputGap{next.task.ended, OutputGap::Cause::size}, taker);
  return true;
}

void ScopeLogs::take_changes(LogTaker& taker) {
  changes_->wakeup.clear();
  while (const auto changed = changes_->containers.try_pop()) {
    const Result<ContainerRecord> container = containers_.of_task(changed->task_id);
    const bool is_there = container && container->id == changed->id;
    const auto known = sources_.find(changed->id);
    if (known == sources_.end() && is_there)
      add(*changed, taker);
    else if (known == sources_.end() && changed->is_new)
      add_if_removed(changed->task_id);
    else if (known != sources_.end() && known->second.cursor)
      make_due(changed->id);
    else if (!is_there)
      sources_.erase(changed->id);
  }
  if (changes_->overflowed.exchange(false)) list_containers(taker);
  if (!folders_) return;
  for (const std::string& id : folders_->take_changed()) make_due(id);
}

std::set<std::string> ScopeLogs::list_containers(LogTaker& taker) {
  std::vector<ContainerRecord> found = containers_.list();
  std::erase_if(found, [&](const ContainerRecord& container) { return !is_in_scope(container); });
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.created < b.created; });
  std::set<std::string> present, tasks;
  for (const ContainerRecord& container : found) {
    present.insert(container.id);
    tasks.insert(container.task_id);
    Listed listed{container.id, container.task_id, task_source_of(container)};
    if (!query_.follow)
      unopened_.push_back(std::move(listed));
    else if (!sources_.contains(container.id))
      add(listed, taker);
  }
  std::erase_if(sources_, [&](const auto& each) { return !each.second.cursor && !present.contains(each.first); });
  for (const auto& [id, source] : sources_) make_due(id);
  return tasks;
}

void ScopeLogs::list_removed(const std::set<std::string>& present, LogTaker& taker) {
  if (kept_ == nullptr) return;
  if (!scope_.task_id.empty() && present.empty()) add_if_removed(scope_.task_id);
  for (const std::string& id : services_) {
    KeptService service = kept_->of_service(id);
    report_gap(id, service.gap, taker);
    std::erase_if(service.tasks, [&](const KeptTask& task) {
      return present.contains(task.task_id) || !may_have_lines(task, query_);
    });
    add_removed(service.tasks);
  }
  std::ranges::stable_sort(removed_, {}, [](const Removed& each) { return each.task.created; });
}

// The newest tasks use up `tail`.
void ScopeLogs::add_removed(const std::deque<KeptTask>& tasks) {
  LogQuery rest = query_;
  for (auto task = tasks.rbegin(); task != tasks.rend(); ++task) {
    const bool is_wanted = rest.tail != 0U || scope_.seen.contains(task->task_id);
    if (!is_wanted || !removed_tasks_.insert(task->task_id).second) continue;
    removed_.push_back({*task, rest.tail});
    if (!rest.tail || *rest.tail == 0) continue;
    std::uint64_t lines = 0;
    const auto count = [&lines](const LogLine&) { return ++lines > 0; };
    if (const auto cursor = kept_->open(*task, rest)) read_to_end(*cursor, count, [] { return false; });
    rest.tail = *rest.tail - std::min(*rest.tail, lines);
  }
}

bool ScopeLogs::add_if_removed(const std::string& task_id) {
  std::optional<KeptTask> task = kept_ != nullptr ? kept_->find(task_id) : std::nullopt;
  if (!task) return false;
  if (removed_tasks_.insert(task_id).second) removed_.push_back({*std::move(task), query_.tail});
  return true;
}

LogQuery ScopeLogs::prepare(Source& source, LogQuery query) const {
  const auto seen = scope_.seen.find(source.task_id);
  source.skip = LineSkip{seen == scope_.seen.end() ? LinePosition{} : seen->second};
  if (seen == scope_.seen.end()) return query;
  query.since = WallTime{seen->second.at};
  query.tail.reset();
  return query;
}

void ScopeLogs::add(const Listed& container, LogTaker& taker) {
  Source& source = sources_[container.id];
  source.task_id = container.task_id;
  source.unnamed = container.of;
  auto cursor = containers_.open_log(container.id, prepare(source, query_));
  if (add_if_removed(container.task_id)) return;  // asked afterwards: its files may have been gone already
  if (!cursor) return taker.trouble(cursor.refusal().text);
  if (history_ != nullptr) report_gap(container.task_id, history_->gap_of(container.task_id), taker);
  source.cursor = std::move(*cursor);
  if (folders_) folders_->add(container.id, source.cursor->folder());
  make_due(container.id);
}

void ScopeLogs::report_gap(const std::string& id, const OutputGap& gap, LogTaker& taker) const {
  const auto seen = scope_.seen.find(id);
  if (gap.until.ns > (seen == scope_.seen.end() ? query_.since.ns : seen->second.at))
    taker.gap(id, gap.until, text_of(gap.cause));
}

void ScopeLogs::make_due(const std::string& id) {
  Source& source = sources_.at(id);
  if (source.cursor && !std::exchange(source.is_due, true)) due_.push_back(id);
}

}  // namespace skein
