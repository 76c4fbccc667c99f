// LmdbEnv, LmdbTxn: LMDB as the log uses it, with its errors turned into refusals that name the thing.
//
// Default durability only: a commit flushes data, then the page that names it. NOSYNC and NOMETASYNC lose or corrupt
// on power loss and are not offered. MDB_NOTLS: a read transaction belongs to its object, not to its thread.
// A second process, or a second environment in this one, is refused (flock on owner.lock).
// Threads: one write transaction at a time (LMDB's own lock), any number of readers. No transaction may be kept.
#pragma once
#include <lmdb.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/store/disk_file.h"

namespace skein {

// What LMDB's or the system's `code` means for the log in `directory`, and what to do about it.
Refusal lmdb_refusal(int code, const std::string& directory);
inline std::string_view view(const MDB_val& value) { return {static_cast<const char*>(value.mv_data), value.mv_size}; }
inline MDB_val lmdb_value(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

// Counts one user of an environment, which is not opened again meanwhile (LmdbEnv::scrub).
class LmdbUse {
 public:
  explicit LmdbUse(std::atomic<int>& users);  // waits while it is being opened again
  LmdbUse(const LmdbUse&) = delete;
  LmdbUse& operator=(const LmdbUse&) = delete;
  ~LmdbUse() { --users_; }

 private:
  std::atomic<int>& users_;
};

class LmdbTxn {
 public:
  LmdbTxn() = default;
  LmdbTxn(const LmdbTxn&) = delete;
  LmdbTxn& operator=(const LmdbTxn&) = delete;
  ~LmdbTxn();  // forgets what was not committed

  // nullopt: no such key. Valid until the transaction ends or writes.
  [[nodiscard]] int get(MDB_dbi dbi, std::string_view key, std::optional<std::string_view>& value) const;
  [[nodiscard]] int put(MDB_dbi dbi, std::string_view key, std::string_view value);
  // Room for `size` bytes, to be filled before the next call on this transaction. flags: MDB_APPEND or 0.
  [[nodiscard]] int reserve(MDB_dbi dbi, std::string_view key, std::size_t size, unsigned flags, char*& room);
  [[nodiscard]] int del(MDB_dbi dbi, std::string_view key);  // 0 also if there was none
  MDB_txn* raw() const { return txn_; }

 private:
  friend class LmdbEnv;
  MDB_txn* txn_ = nullptr;
  std::optional<LmdbUse> use_;
};

class LmdbCursor {
 public:
  LmdbCursor() = default;
  LmdbCursor(const LmdbCursor&) = delete;
  LmdbCursor& operator=(const LmdbCursor&) = delete;
  ~LmdbCursor();  // before its transaction ends
  [[nodiscard]] int open(const LmdbTxn& txn, MDB_dbi dbi) { return mdb_cursor_open(txn.raw(), dbi, &cursor_); }
  // key is in and out, as the operation has it.
  [[nodiscard]] int move(MDB_cursor_op op) { return mdb_cursor_get(cursor_, &key_, &value_, op); }
  [[nodiscard]] int seek(std::string_view key, MDB_cursor_op op);
  [[nodiscard]] int del() { return mdb_cursor_del(cursor_, 0); }
  std::string_view key() const { return view(key_); }
  std::string_view value() const { return view(value_); }

 private:
  MDB_cursor* cursor_ = nullptr;
  MDB_val key_{};
  MDB_val value_{};
};

class LmdbEnv {
 public:
  // Makes the directory (0700) and the environment if they are not there. `map_bytes` is the most it may grow to; a
  // file more than half that size gets room for twice its size.
  static Result<std::unique_ptr<LmdbEnv>> open(const std::string& directory, std::size_t map_bytes);
  // Beside the process that has it open; only reads. Its file is not checked first, so what is damaged in LMDB's own
  // pages may end this process: for one that may end.
  static Result<std::unique_ptr<LmdbEnv>> open_to_read(const std::string& directory, std::size_t map_bytes);
  // The same for files that no process has open, such as a copy. Creates and changes no file, and takes no lock.
  static Result<std::unique_ptr<LmdbEnv>> open_stopped(const std::string& directory, std::size_t map_bytes);
  LmdbEnv(const LmdbEnv&) = delete;
  LmdbEnv& operator=(const LmdbEnv&) = delete;
  ~LmdbEnv();

  const std::string& directory() const { return directory_; }
  bool fresh() const { return fresh_; }  // nothing was ever committed before this open
  bool read_only() const { return read_only_; }
  // Whether a daemon may be working with it; messages about damage advise other commands then.
  bool in_service() const { return in_service_; }
  void set_in_service() { in_service_ = true; }
  // Made in a fresh environment; in any other, one that is missing is damage. The handle is good once `txn` commits.
  Result<MDB_dbi> database(LmdbTxn& txn, const char* name, unsigned flags) const;
  // Refuses if walking over `dbi` does not meet as many entries as it says it has.
  Result<void> check_count(const LmdbTxn& txn, MDB_dbi dbi) const;

  Result<void> begin_read(LmdbTxn& txn) const;
  // Once a flush has failed nobody can know what the disk holds: every later write is refused with the same words.
  Result<void> begin_write(LmdbTxn& txn) const;
  Result<void> commit(LmdbTxn& txn);

  // Allocates disk space behind the file's end, where no other writer can take it. After the first call, each commit
  // does so. Call it without a transaction.
  void refill_reserve();
  bool has_reserve() const { return has_reserve_; }  // with the free pages in the file

  Result<void> check_in_place() const;  // refused: the directory does not hold the files in use any more

  // What a process that ended while it read has not given back.
  void forget_ended_readers() const;

  // As of the last commit, without pages that are free. Makes `directory`, which must not exist. Writers go on.
  Result<void> copy_to(const std::string& directory) const;

  // Leaves no replaced or deleted data in the file (page_scrub.h). Call it without a transaction. Refused: as there.
  Result<void> scrub();
  Refusal is_being_read() const;

  Refusal refusal(int code) const { return lmdb_refusal(code, directory_); }

 private:
  LmdbEnv(std::string directory, DiskFile lock) : directory_{std::move(directory)}, lock_{std::move(lock)} {}
  Result<void> begin(LmdbTxn& txn, unsigned flags) const;
  Result<void> open_map(std::size_t map_bytes, unsigned flags);
  Result<void> check_size();
  Result<void> open_again();
  Result<void> open_known_databases();
  bool short_of_room() const;
  std::uint64_t free_pages_from(std::uint64_t first) const;

  std::string directory_;
  DiskFile lock_;
  std::optional<DiskFile> data_;  // data.mdb, as LMDB has it open
  MDB_env* env_ = nullptr;
  bool fresh_ = false;
  bool read_only_ = false;
  bool in_service_ = false;
  bool is_scrub_flushed_ = false;  // this process's last scrub has succeeded
  std::size_t map_bytes_ = 0;
  mutable std::vector<std::pair<std::string, MDB_dbi>> databases_;  // in the order in which they were opened
  mutable std::atomic<int> users_ = 0;                              // negative while env_ is opened again
  std::atomic<bool> keeps_reserve_ = false, has_reserve_ = true;
  std::atomic<std::uint64_t> allocated_ = 0;  // bytes from the file's beginning; 0: not known
  std::atomic<int> lost_track_ = 0;           // the code of the flush that failed
};

}  // namespace skein
