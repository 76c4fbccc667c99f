// LmdbRecords: the records themselves, sealed, by index; and the position before the first of them. Records are
// appended singly. Older ones may be in blocks (lmdb_blocks.h); callers get the same results either way.
//
// Everything happens in a transaction of the caller's, so what one call sees is one moment of the log. What is returned
// has been unsealed and verified. Threads: as LMDB (lmdb_env.h).
// Errors: Errc::fault naming the index; not_found for an index outside the log.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/store/event_log.h"
#include "events/store/lmdb/lmdb_blocks.h"
#include "events/store/lmdb/lmdb_env.h"
#include "events/store/sealing.h"

namespace skein {

class LmdbRecords {
 public:
  // `env` and `sealer` must outlive this.
  LmdbRecords(LmdbEnv& env, const Sealer& sealer, MDB_dbi meta, MDB_dbi log)
      : env_{env}, sealer_{sealer}, meta_{meta}, log_{log}, blocks_{env, sealer, meta, log} {}

  Result<LogPosition> base(const LmdbTxn& txn) const;
  Result<void> set_base(LmdbTxn& txn, const LogPosition& base);
  // Of the last record, or the base. Refuses a log with indexes missing.
  Result<LogPosition> last(const LmdbTxn& txn) const;
  Result<LogIndex> last_index(const LmdbTxn& txn) const;  // also if that record is damaged
  Result<LogPosition> position(const LmdbTxn& txn, LogIndex index) const;

  Result<std::vector<RecordPtr>> read(const LmdbTxn& txn, LogIndex from, ReadBounds bounds) const;
  Result<std::size_t> scan(const LmdbTxn& txn, LogIndex from, ReadBounds bounds,
                           const EventLog::RecordVisit& visit) const;
  Result<std::size_t> verify(const LmdbTxn& txn, LogIndex from, ReadBounds bounds) const;  // without parsing them
  Result<void> verify_pages(const LmdbTxn& txn) const;                                     // see leaf_check.h
  Result<LogIndex> index_at(const LmdbTxn& txn, std::int64_t at_ns) const;
  struct Visit {  // the functions may be empty
    std::function<Result<void>(LogIndex, std::string_view digest, std::string_view canonical)> record = {};
    std::function<void()> release = {};  // the bytes that `record` has got are valid until this returns
    LmdbBlocks::Reads reads = LmdbBlocks::Reads::again;
  };
  // Unseals records, verifies their chain and returns their number.
  Result<std::size_t> walk(const LmdbTxn& txn, LogIndex from, ReadBounds bounds, const Visit& visit) const;

  // CHECKs that it follows `last`. `scratch` is reused between calls.
  Result<void> put(LmdbTxn& txn, const LogPosition& last, const Record& record, std::string& scratch);
  // Before the first record, or in the place of others. REQUIRES they fit (check_fill). `first_blocks`: they are
  // before the first record, and are packed even if there are no blocks yet.
  Result<void> put_older(LmdbTxn& txn, const LogPosition& before, std::span<const RecordPtr> records,
                         bool first_blocks = false);
  // Whether the record after `last` is chained to it, which proves that `last` is what the log had there.
  bool leads_to_next(const LmdbTxn& txn, const LogPosition& last) const;
  Result<void> erase(LmdbTxn& txn, std::span<const LogIndex> records, LogIndex by);  // as EventLog::erase_records
  void forget_blocks() const { blocks_.forget(); }
  Result<void> drop_from(LmdbTxn& txn, LogIndex from);
  Result<void> drop_all(LmdbTxn& txn);
  Result<void> drop_range(LmdbTxn& txn, LogIndex from, LogIndex end);  // [from, end); `from` is the first record

  Result<bool> has_blocks(const LmdbTxn& txn) const;
  // Packs the oldest single records up to `upto`, as many as fit into one commit, without storing the blocks.
  Result<std::vector<PackedBlock>> make_blocks(const LmdbTxn& txn, LogIndex upto) const;
  // Stores blocks and removes their single records. Does nothing if these have changed since the blocks were made.
  Result<void> put_blocks(LmdbTxn& txn, std::span<const PackedBlock> blocks);

  Refusal damaged(LogIndex index, const char* what) const { return damaged_record(env_, index, what); }

 private:
  class Walk;

  Result<void> write(LmdbTxn& txn, LogIndex index, const std::string& plain, unsigned flags);
  Result<LogPosition> position_outside(const LmdbTxn& txn, LogIndex index) const;
  Result<void> erase_single(LmdbTxn& txn, LogIndex index, LogIndex by);
  // In the block that has the first of `records`. Returns how many of them it has.
  Result<std::size_t> erase_in_block(LmdbTxn& txn, std::span<const LogIndex> records, LogIndex by);
  Result<std::size_t> walk_after(const LmdbTxn& txn, const LogPosition& before, ReadBounds bounds,
                                 const Visit& visit) const;
  Result<void> walk_blocks(const LmdbTxn& txn, LogIndex last, Walk& walk) const;
  Result<void> walk_singles(const LmdbTxn& txn, Walk& walk) const;
  Result<LogIndex> first_single(const LmdbTxn& txn) const;  // the first record that is in no block
  Result<void> drop_singles(LmdbTxn& txn, LogIndex from, LogIndex end);
  bool unseal(LogIndex index, std::string_view sealed, std::string& plain) const;

  LmdbEnv& env_;
  const Sealer& sealer_;
  MDB_dbi meta_;
  MDB_dbi log_;
  LmdbBlocks blocks_;
};

}  // namespace skein
