#include "runtime/proof/stopped_log.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <memory>
#include <system_error>
#include <utility>

#include "events/base/epoch.h"
#include "events/base/files.h"
#include "events/store/journaled_log.h"
#include "events/store/lmdb/record_tree.h"
#include "events/store/position_file.h"
#include "runtime/identity/key_lock.h"
#include "runtime/proof/head_memory.h"

namespace skein {
namespace {

Result<std::string> folder_of_manager(const std::string& path) {
  std::error_code error;
  const std::string root = std::filesystem::canonical(path, error).string();
  if (!error) static_cast<void>(std::filesystem::directory_iterator{root, error});
  if (error == std::errc::not_a_directory)
    return Refusal{
        Errc::not_found,
        path + " is not a folder; unpack a backup first: skein backup --unseal-to TAR FILE && tar -xf TAR -C FOLDER"};
  if (error) return Refusal{Errc::not_found, "cannot read " + path + ": " + error.message()};
  for (const std::string& folder : {root + "/swarm", root}) {
    if (path_exists(folder + "/data.key")) return folder;
    if (path_exists(folder + "/log/data.mdb"))
      return Refusal{Errc::fault, folder + "/data.key is missing: it is needed to read the event log"};
  }
  return Refusal{Errc::not_found, path + " has no event log; only the data root of a manager has one"};
}

std::optional<TreeHead> newest_signed_head(const std::string& folder, const EventLog& log) {
  const HeadMemory memory{folder, epoch_of(log.last_term())};
  return memory.heads().empty() ? std::nullopt : std::optional{memory.heads().back()};
}

}  // namespace

LmdbLog::Options stopped_log_options(const std::string& directory, const DataKey& key) {
  LmdbLog::Options options;
  options.directory = directory;
  options.data_key = key;
  options.stopped = true;
  options.position_file = position_file_of(std::filesystem::path{directory}.parent_path().string());
  if (const auto known = PositionFile::read(options.position_file)) options.owner = known->owner;
  return options;
}

LogIndex last_signed_record(const std::string& folder, const EventLog& log) {
  const std::optional<TreeHead> head = newest_signed_head(folder, log);
  return head ? std::min(LogIndex{head->size}, log.last()) : LogIndex{};
}

StoppedLog::StoppedLog(std::string folder, std::string unlock_key, const DataKey& key)
    : folder_{std::move(folder)}, unlock_key_{std::move(unlock_key)}, key_{key} {}

Result<StoppedLog> StoppedLog::open(const std::string& path, const AskUnlockKey& ask) {
  const Result<std::string> folder = folder_of_manager(path);
  if (!folder) return folder.refusal();
  const std::string key_file = *folder + "/data.key";
  const std::string unlock_key = DataKey::is_locked(key_file) ? ask(*folder) : std::string{};
  const Result<DataKey> key = DataKey::load_or_create(key_file, unlock_key);
  if (!key && key.refusal().code == Errc::failed_precondition)
    return Refusal{Errc::unauthenticated, *folder + " is locked, and " +
                                              (unlock_key.empty() ? "needs the swarm's unlock key on standard input"
                                                                  : "this is not its unlock key")};
  if (!key) return key.refusal();
  StoppedLog log{*folder, unlock_key, *key};
  if (Result<void> locked = log.lock_files(); !locked) return locked.refusal();
  return log;
}

Result<void> StoppedLog::lock_files() {
  const std::string path = folder_ + "/log/owner.lock";
  if (!path_exists(path)) return {};
  Result<DiskFile> file = DiskFile::open(path, O_RDONLY);
  Result<void> held = file ? file->try_lock() : file.refusal();
  if (!held && held.refusal().code == Errc::conflict)
    return Refusal{Errc::conflict, "the event log in " + folder_ +
                                       "/log is in use: stop its skeind first, or check it through the daemon with "
                                       "\"skein log verify\""};
  if (held) lock_ = std::move(*file);
  return held;
}

LmdbLog::Options StoppedLog::options() const { return stopped_log_options(folder_ + "/log", key_); }

LogCheckOrder StoppedLog::check_of_all() const {
  const std::string owner = options().owner;
  return {.directory = folder_ + "/log",
          .first = LogIndex{1},
          .last = LogIndex{std::numeric_limits<std::int64_t>::max()},
          .node_id = owner.empty() ? "NODE" : owner.substr(owner.find('/') + 1),
          .stopped = true};
}

Result<StoppedLogReport> StoppedLog::verify(bool deep, const LogWatch& watch) const {
  LogCheckOrder order = check_of_all();
  order.deep = deep;
  const Result<LogCheckReport> report = check_log(order, key_, watch);
  if (!report) return report.refusal();
  const Result<std::uint64_t> signed_records = compare_with_signed_head();
  if (!signed_records) return signed_records.refusal();
  if (deep && NodeIdentity::exists(folder_ + "/certificates"))
    if (const auto identity = open_manager_identity(folder_, key_); !identity) return identity.refusal();
  return StoppedLogReport{{report->records, report->payloads, report->snapshots}, *signed_records};
}

// Only after the second process has read the log: a damaged page could end this one.
Result<std::uint64_t> StoppedLog::compare_with_signed_head() const {
  Result<std::unique_ptr<const JournaledLog>> opened = JournaledLog::open_stopped(options());
  if (!opened) return opened.refusal();
  const std::shared_ptr<const EventLog> log = std::move(*opened);
  const std::optional<TreeHead> head = newest_signed_head(folder_, *log);
  if (!head || head->size <= log->base().index.value()) return 0;
  Refusal changed{Errc::conflict, "the event log in " + folder_ + "/log was changed: its first " +
                                      std::to_string(head->size) + " records are not those that this manager signed"};
  if (head->size > log->last().value()) return changed;
  const Result<TreeHead> now = RecordTree{log, nullptr}.head(head->size);
  if (!now) return now.refusal().code == Errc::unavailable ? Result<std::uint64_t>{0} : now.refusal();
  return *now == *head ? Result<std::uint64_t>{head->size} : changed;
}

}  // namespace skein
