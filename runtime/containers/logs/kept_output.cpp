#include "runtime/containers/logs/kept_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/kept_files.h"
#include "runtime/containers/logs/log_reader.h"
#include "runtime/containers/logs/log_rotation.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

using GapCause = OutputGap::Cause;

constexpr std::int64_t kKeptTaskShare = 4;                    // one task gets at most this part of the budget
constexpr std::int64_t kExpiryCheckNsMax = 3600 * kSecondNs;  // the wall clock may be set meanwhile

bool is_plain_id(const std::string& id) { return !id.empty() && std::ranges::all_of(id, is_alphanumeric); }

std::istringstream fields_of_name(std::string name) {
  std::ranges::replace(name, '.', ' ');
  return std::istringstream{name};
}

bool read_gap(std::istringstream& fields, OutputGap& gap) {
  unsigned cause = 0;
  if (!(fields >> gap.until.ns >> cause) || cause > static_cast<unsigned>(GapCause::fault)) return false;
  gap.cause = static_cast<GapCause>(cause);
  return true;
}

}  // namespace

const char* text_of(OutputGap::Cause cause) {
  switch (cause) {
    case GapCause::rotated:
      return "the log was rotated (max-size, max-file)";
    case GapCause::size:
      return "it exceeded the node's --output-keep-size";
    case GapCause::age:
      return "it was older than the node's --output-keep-age";
    case GapCause::not_kept:
      return "the node kept no output of removed containers, or was cleaned up";
    case GapCause::fault:
      break;
  }
  return "the node could not store it";
}

OutputGap rotated_away(const Container& container) {
  const std::string& path = container.record.log_path;
  if (path.empty()) return {};
  const LogSettings& log = container.log;
  if (log.spooled || log.max_file > 1 || log.max_size == 0) return {dropped_until(path), GapCause::rotated};
  // conmon replaces a single file that is full. It has created the first one before the start.
  struct statx info = {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &info) != 0 || (info.stx_mask & STATX_BTIME) == 0) return {};
  const WallTime born{info.stx_btime.tv_sec * kSecondNs + info.stx_btime.tv_nsec};
  return container.record.started.ns != 0 && born > container.record.started ? OutputGap{born} : OutputGap{};
}

KeptOutput::KeptOutput(std::string folder, Budget budget) : folder_{std::move(folder)}, budget_{budget} {
  if (::access(folder_.c_str(), F_OK) == 0) owner_.call([this] { load(); });
}

void KeptOutput::load() {
  std::error_code ignored;
  const std::vector<std::filesystem::directory_entry> entries{std::filesystem::directory_iterator{folder_, ignored},
                                                              {}};
  std::vector<KeptTask> tasks;
  for (const std::filesystem::directory_entry& entry : entries) {
    std::istringstream fields = fields_of_name(entry.path().filename());
    KeptTask task;
    fields >> task.service_id;
    const bool is_task = entry.is_directory(ignored);
    if (is_task) fields >> task.task_id >> task.slot >> task.created.ns >> task.ended.ns;
    if (!read_gap(fields, task.gap))
      discard_path(entry.path());  // half made
    else if (is_task)
      tasks.push_back(std::move(task));
    else if (OutputGap& gap = services_[task.service_id].gap; task.gap.until > gap.until)
      gap = task.gap;
  }
  std::ranges::sort(tasks, {}, &KeptTask::ended);
  for (KeptTask& task : tasks) {
    task.bytes = kept_bytes(folder_of(task));
    add(std::move(task));
  }
  drop_expired();
  drop_excess();
}

void KeptOutput::keep(const Container& container) {
  const ContainerRecord& record = container.record;
  if (!record.task || record.log_path.empty() || !container.log.readable) return;
  KeptTask task{record.task->service_id(), record.task_id, record.task->slot(), record.created, record.finished, {}};
  if (!is_plain_id(task.service_id) || !is_plain_id(task.task_id) || !has_output(record.log_path)) return;
  if (task.ended.ns == 0) task.ended = system_time();
  task.gap = rotated_away(container);
  ::mkdir(folder_.c_str(), 0700);
  if (is_off()) return owner_.call([&] { note_gap(task.service_id, {task.ended, GapCause::not_kept}); });

  const std::string half_made = folder_ + "/" + task.task_id;
  const Result<WallTime> cut = link_log_files(record.log_path, half_made, budget_.bytes / kKeptTaskShare);
  if (cut && cut->ns != 0) task.gap = {*cut, GapCause::size};
  task.bytes = kept_bytes(half_made);
  owner_.call([&] {
    if (service_of_.contains(task.task_id)) return;
    if (!cut || std::rename(half_made.c_str(), folder_of(task).c_str()) != 0) {
      spdlog::warn("containers: cannot keep the output of a task task={} error={:?}", task.task_id,
                   cut ? std::generic_category().message(errno) : cut.refusal().text);
      return note_gap(task.service_id, {task.ended, GapCause::fault});
    }
    const bool expires_first = next_expiry_.ns == 0 || task.ended.ns < next_expiry_.ns - budget_.age_ns;
    add(task);
    if (expires_first) drop_expired();
    drop_excess();
  });
  discard_path(half_made);
}

// Each task counts a least share of the budget, which bounds their number.
void KeptOutput::add(KeptTask task) {
  task.bytes = std::max(task.bytes, budget_.bytes / kTasksMax);
  KeptService& service = services_[task.service_id];
  service.bytes += task.bytes;
  bytes_ += task.bytes;
  service_of_[task.task_id] = task.service_id;
  const auto place = std::ranges::upper_bound(service.tasks, task.ended, {}, &KeptTask::ended);
  service.tasks.insert(place, std::move(task));
}

// The gap is on the disk before the output is removed.
void KeptOutput::drop_oldest(const std::string& service_id, OutputGap::Cause cause) {
  KeptService& service = services_.at(service_id);
  const KeptTask task = std::move(service.tasks.front());
  note_gap(service_id, {task.ended, cause});
  service.tasks.pop_front();
  service.bytes -= task.bytes;
  bytes_ -= task.bytes;
  service_of_.erase(task.task_id);
  discard_path(folder_of(task));
}

void KeptOutput::note_gap(const std::string& service_id, OutputGap gap) {
  if (services_.size() >= kServicesMax && !services_.contains(service_id)) {
    const auto oldest = std::ranges::min_element(services_, {}, [](const auto& each) {
      return std::pair{!each.second.tasks.empty(), each.second.gap.until};
    });
    discard_path(file_of(oldest->first, oldest->second.gap));
    services_.erase(oldest);
  }
  OutputGap& known = services_[service_id].gap;
  if (gap.until <= known.until) return;
  const std::string file = file_of(service_id, gap);
  if (std::rename(file_of(service_id, known).c_str(), file.c_str()) != 0)
    UniqueFd{::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)}.reset();
  known = gap;
}

void KeptOutput::drop_excess() {
  while (bytes_ > budget_.bytes) {
    const auto largest = std::ranges::max_element(services_, {}, [](const auto& each) { return each.second.bytes; });
    drop_oldest(largest->first, GapCause::size);
  }
}

void KeptOutput::drop_expired() {
  const WallTime now = system_time();
  std::int64_t wait_ns = kExpiryCheckNsMax;
  const auto time_left = [&](const KeptService& of) { return budget_.age_ns - (now.ns - of.tasks.front().ended.ns); };
  for (const auto& [id, service] : services_) {
    while (!service.tasks.empty() && (is_off() || time_left(service) <= 0))
      drop_oldest(id, is_off() ? GapCause::not_kept : GapCause::age);
    if (!service.tasks.empty()) wait_ns = std::min(wait_ns, time_left(service));
  }
  next_expiry_ = service_of_.empty() ? WallTime{} : WallTime{now.ns + wait_ns};
  if (next_expiry_.ns == 0) return;
  owner_.post_after(std::chrono::nanoseconds{wait_ns}, [this, due = next_expiry_] {
    if (due == next_expiry_) drop_expired();
  });
}

void KeptOutput::clear() {
  if (::access(folder_.c_str(), F_OK) != 0) return;
  owner_.call([this] {
    discard_path(folder_);
    services_.clear();
    service_of_.clear();
    bytes_ = 0;
  });
}

Result<void> KeptOutput::erase(const std::string& service_id,
                               const std::function<bool(const std::string& task_id)>& is_chosen) {
  return owner_.call([&]() -> Result<void> {
    const auto found = services_.find(service_id);
    if (found == services_.end()) return {};
    KeptService& service = found->second;
    for (auto task = service.tasks.begin(); task != service.tasks.end();) {
      if (!is_chosen(task->task_id)) {
        ++task;
        continue;
      }
      std::error_code error;
      std::filesystem::remove_all(folder_of(*task), error);
      if (error) return Refusal{Errc::fault, "cannot remove " + folder_of(*task) + ": " + error.message()};
      service.bytes -= task->bytes;
      bytes_ -= task->bytes;
      service_of_.erase(task->task_id);
      task = service.tasks.erase(task);
    }
    return flush_folder_of(folder_ + "/" + service_id);
  });
}

KeptService KeptOutput::of_service(const std::string& service_id) const {
  return owner_.call([&] {
    const auto found = services_.find(service_id);
    return found == services_.end() ? KeptService{} : found->second;
  });
}

std::optional<KeptTask> KeptOutput::find(const std::string& task_id) const {
  return owner_.call([&]() -> std::optional<KeptTask> {
    const auto service = service_of_.find(task_id);
    if (service == service_of_.end()) return std::nullopt;
    return *std::ranges::find(services_.at(service->second).tasks, task_id, &KeptTask::task_id);
  });
}

// The cursor opens its files at once, and can read them after they are dropped.
std::unique_ptr<LogCursor> KeptOutput::open(const KeptTask& task, LogQuery query) const {
  query.follow = false;
  auto cursor = open_log_cursor({folder_of(task) + kKeptLogName, [] { return false; }}, query);
  if (!owner_.call([&] { return service_of_.contains(task.task_id); })) cursor.reset();
  return cursor;
}

std::string KeptOutput::folder_of(const KeptTask& task) const {
  return fmt::format("{}/{}.{}.{}.{}.{}.{}.{}", folder_, task.service_id, task.task_id, task.slot, task.created.ns,
                     task.ended.ns, task.gap.until.ns, static_cast<unsigned>(task.gap.cause));
}

std::string KeptOutput::file_of(const std::string& service_id, const OutputGap& gap) const {
  return fmt::format("{}/{}.{}.{}", folder_, service_id, gap.until.ns, static_cast<unsigned>(gap.cause));
}

}  // namespace skein
