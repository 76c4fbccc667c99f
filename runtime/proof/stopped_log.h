// StoppedLog: the files of a manager that no daemon is using: a stopped node, a copy, or an unpacked backup.
//
// While it exists, a daemon cannot open the log. Opening and verifying create and change no file.
// Threads: one; calls block. Errors: not_found (no log there); conflict (a daemon uses it); unauthenticated (the unlock
// key); those of log_check.h. The program must answer to kCheckLogWord.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "actors/ports/log_audit.h"
#include "events/store/disk_file.h"
#include "events/store/lmdb/lmdb_log.h"
#include "runtime/proof/log_check.h"

namespace skein {

// Is called if the data key in this folder is locked.
using AskUnlockKey = std::function<std::string(const std::string& folder)>;

struct StoppedLogReport {
  VerifiedLog verified;
  std::uint64_t signed_records = 0;  // of the head with which the log was compared; 0: none
};

class StoppedLog {
 public:
  // `path`: a data root, or its folder `swarm`.
  static Result<StoppedLog> open(const std::string& path, const AskUnlockKey& ask);

  Result<StoppedLogReport> verify(bool deep, const LogWatch& watch) const;

  const std::string& folder() const { return folder_; }
  const std::string& unlock_key() const { return unlock_key_; }  // secret; empty: it is not locked
  const DataKey& key() const { return key_; }
  LmdbLog::Options options() const;
  LogCheckOrder check_of_all() const;
  void unlock_files() { lock_.reset(); }  // so that this process can open the log to write
  Result<void> lock_files();

 private:
  StoppedLog(std::string folder, std::string unlock_key, const DataKey& key);
  Result<std::uint64_t> compare_with_signed_head() const;

  std::string folder_, unlock_key_;
  DataKey key_;
  std::optional<DiskFile> lock_;  // none in a backup
};

// The options with which the log in `directory` is read while no daemon uses it.
LmdbLog::Options stopped_log_options(const std::string& directory, const DataKey& key);

// The last record of the newest head that the manager in `folder` has signed, as far as its log has it; 0: none.
// A signed record is committed, even if a manager without a leader does not know that yet.
LogIndex last_signed_record(const std::string& folder, const EventLog& log);

}  // namespace skein
