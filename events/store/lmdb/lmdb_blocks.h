// LmdbBlocks: the older records of the log, which are stored in blocks (record_block.h).
//
// Blocks are in the database of the single records, before all of them. The key of a block is the index of its last
// record. The entry `packed` of `meta` says where the blocks end.
// Everything happens in a transaction of the caller's. Threads: as LMDB. Errors: Errc::fault naming the index.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>

#include "events/base/result.h"
#include "events/store/lmdb/lmdb_env.h"
#include "events/store/lmdb/record_block.h"
#include "events/store/sealing.h"

namespace skein {

// The command that repairs the log in `env` without a daemon, in quotes.
std::string offline_repair_command(const LmdbEnv& env);
// The refusal for damage at a record of the log in `env`; it says what to do.
Refusal damaged_record(const LmdbEnv& env, LogIndex index, std::string_view what);

class LmdbBlocks {
 public:
  // `env` and `sealer` must outlive this.
  LmdbBlocks(const LmdbEnv& env, const Sealer& sealer, MDB_dbi meta, MDB_dbi log)
      : env_{env}, sealer_{sealer}, meta_{meta}, log_{log} {}

  struct Extent {
    LogIndex last;  // the last record that is in a block; 0: there are no blocks
    std::uint64_t blocks = 0;
  };
  Result<Extent> extent(const LmdbTxn& txn) const;
  // Call it last in a transaction that has changed blocks. `last`: as in Extent.
  Result<void> note_extent(LmdbTxn& txn, LogIndex last);

  enum class Reads { again, once };  // a block that is read once is not cached
  // REQUIRES for both: `index` is after the log's base, and within the extent.
  Result<std::shared_ptr<const RecordBlock>> containing(const LmdbTxn& txn, LogIndex index,
                                                        Reads reads = Reads::again) const;
  Result<LogPosition> position(const LmdbTxn& txn, LogIndex index) const;

  Result<void> put(LmdbTxn& txn, std::span<const PackedBlock> blocks);
  Result<void> put(LmdbTxn& txn, BlockPacker packer);  // REQUIRES: its records are chained
  // Removes the records from `first` to `last`, which must be within the extent. The other records of a block that is
  // partly in the range are kept, unless the block is damaged.
  Result<void> remove(LmdbTxn& txn, LogIndex first, LogIndex last);

  void forget() const;  // the blocks that are kept in memory

 private:
  struct Stored {
    LogIndex last;
    std::string_view sealed;
  };
  static constexpr std::size_t kCachedBlocks = 8;

  Result<Stored> find(const LmdbTxn& txn, LogIndex index) const;
  Result<std::string> unsealed(const Stored& stored, LogIndex wanted) const;
  std::shared_ptr<const RecordBlock> unpacked(std::string_view packed, Reads reads) const;
  Result<void> put_part(LmdbTxn& txn, const RecordBlock& block, LogIndex first, LogIndex last);

  const LmdbEnv& env_;
  const Sealer& sealer_;
  const MDB_dbi meta_, log_;

  // The blocks unpacked last. Callers often read neighbouring records one by one, and each would unpack its block.
  mutable std::mutex mutex_;  // guards both
  mutable std::array<std::shared_ptr<const RecordBlock>, kCachedBlocks> cache_;
  mutable std::size_t next_slot_ = 0;
};

}  // namespace skein
