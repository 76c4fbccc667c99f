// LmdbLog: the EventLog on disk. One LMDB environment, values sealed, one flush-pair per append (LMDB's default mode,
// the only one that survives a power loss).
//
// A directory holds  data.mdb, lock.mdb (LMDB) · owner.lock (flock) · payload.keys (see key_slots.h).
// Opening verifies the format, the data key, that no index is missing and that the last records chain; any damage is
// Errc::fault saying where and what to do, and the log does not open. read() verifies what it returns, always.
// LMDB trusts the structure of its own pages: damage there is mostly answered as a fault, but can end the process.
//
// In production a journal stands in front of it (journaled_log.h), and only through that may such a directory be
// opened: records may lie in the journal alone.
//
// Threads: as EventLog; save_snapshot, drop_snapshot, fill_before and pack may run beside append, on another thread.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "events/store/data_key.h"
#include "events/store/event_log.h"
#include "events/store/history_piece.h"
#include "events/store/lmdb/disk_usage.h"
#include "events/store/lmdb/lmdb_env.h"
#include "events/store/lmdb/lmdb_payloads.h"
#include "events/store/lmdb/lmdb_records.h"
#include "events/store/lmdb/lmdb_snapshots.h"
#include "events/store/sealing.h"

namespace skein {

// What this log knows of the journal in front of it. Entries of a journal are numbered without a gap.
struct JournalMark {
  bool in_use = false;         // the journal may hold records that are not here; older versions then refuse to open
  std::uint64_t taken_up = 0;  // its last entry that is here
  bool has_payloads = false;   // it may hold payloads, too
  bool operator==(const JournalMark&) const = default;
};

class LmdbLog final : public EventLog {
 public:
  struct Options {
    std::string directory;
    std::string data_key_file;                      // made if it is not there; unused if data_key is given
    std::optional<DataKey> data_key = {};           // an auto-locked manager hands in the unlocked key
    std::size_t map_bytes = std::size_t{64} << 30;  // address space, not disk
    // Read and written by the log with a journal. Outside `directory`, so that it tells what that one has lost.
    std::string position_file = {};  // empty: there is none
    std::string owner = {};          // of this log, for the position file
    bool stopped = false;            // for open_to_read(): no process has it open, and no file is created or changed
    bool for_repair = false;         // opens although its last records are damaged; nothing may be appended then
  };
  static Result<std::unique_ptr<LmdbLog>> open(const Options& options);
  // Beside the process that has it open, as of now; lacks what is in the journal alone. REQUIRES options.data_key. May
  // end this process (lmdb_env.h).
  static Result<std::unique_ptr<LmdbLog>> open_to_read(const Options& options);

  LogIndex first() const override;
  LogIndex last() const override;
  Term last_term() const override;
  std::string last_digest() const override;
  LogPosition base() const override;
  HardState hard_state() const override;

  Result<void> append(const AppendGroup& group) override;
  Result<std::vector<RecordPtr>> read(LogIndex from, ReadBounds bounds) const override;
  Result<std::size_t> scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const override;
  Result<std::size_t> verify(LogIndex from, ReadBounds bounds) const override;
  Result<Term> term_at(LogIndex index) const override;
  Result<LogIndex> index_at(std::int64_t at_ns) const override;

  Result<Payload> payload(const std::string& digest) const override;
  Result<std::vector<std::string>> payload_digests() const override { return payloads_->digests(); }
  Result<void> erase_payload(const std::string& digest) override;

  Result<void> save_snapshot(LogIndex index, std::string_view bytes) override;
  Result<std::shared_ptr<const Snapshot>> snapshot_before(LogIndex index) const override;
  Result<std::vector<LogIndex>> snapshots() const override;
  Result<void> drop_snapshot(LogIndex index) override;
  Result<void> fill_before(const LogPosition& before, const std::vector<RecordPtr>& records) override;
  // Puts another manager's records in the place of damaged ones. They end right before an intact record, or with the
  // last one, and its digest covers them: only the records that this log had are accepted. Refused: invalid, they
  // differ. May run beside append.
  Result<void> replace(const HistoryPiece& piece);
  Result<void> drop_before(LogIndex first) override;
  Result<void> pack(LogIndex upto) override;
  Result<void> erase_records(std::span<const LogIndex> records, LogIndex by) override;
  Result<ErasureMark> erasure_mark() const override;
  Result<void> note_erased(const ErasureMark& mark) override;
  Result<void> forget_erased() override;
  Result<void> scrub() override;
  // As verify(); an erased record must also be named by its erasure in `whole`: this log, or one with its journal.
  Result<std::size_t> verify_erased_too(LogIndex from, ReadBounds bounds, const EventLog& whole) const;
  // Refused: a page with records is damaged (leaf_check.h), and replace() would spread the damage.
  Result<void> verify_pages() const;
  // With for_repair: the position of a damaged last record, from a source that the caller has verified.
  void set_last(LogPosition last);
  Result<void> verify_files() const override;
  DiskUsage usage() const override { return usage_of(*env_); }
  bool has_reserve() const override { return env_->has_reserve(); }
  void refill_reserve() override { env_->refill_reserve(); }
  Result<void> check_in_place() const;  // the part of it that reads no page
  Result<void> verify_keys() const { return payloads_->verify_keys(); }
  // How many there are. `counted` is called before each of them.
  Result<std::uint64_t> verify_payloads(const LmdbPayloads::Counted& counted = {}) const {
    return payloads_->verify(counted);
  }
  void forget_ended_readers() const { env_->forget_ended_readers(); }

  LogPosition last_position() const { return tip().last; }  // the base if there is no record
  JournalMark journal() const { return tip().journal; }
  Result<void> append(const AppendGroup& group, const JournalMark& journal);  // both or neither
  const Sealer& sealer() const { return sealer_; }

  // A copy as of one moment, without a journal, which opens with the same data key; appends go on meanwhile, and
  // payloads that are to be erased live until it is done. `directory` must not exist. One at a time.
  // `complete` is to store the records that have caused the erasures so far, or the copy would need their payloads.
  Result<void> copy_to(const std::string& directory, const std::function<Result<void>()>& complete = {});

 private:
  // What is known without asking the disk.
  struct Tip {
    LogPosition base;
    LogPosition last;
    HardState hard_state;
    JournalMark journal;
  };

  LmdbLog(std::unique_ptr<LmdbEnv> env, const DataKey& key) : env_{std::move(env)}, sealer_{key} {}
  Result<void> open_databases();
  Result<void> check_format(LmdbTxn& txn);
  Result<void> put_format(LmdbTxn& txn);
  Result<JournalMark> load_journal(const LmdbTxn& txn) const;
  Result<void> found(LmdbTxn& txn);
  Result<void> open_beside(MDB_dbi payloads, MDB_dbi snapshots);
  Result<void> load_tip(bool for_repair);
  Result<HardState> load_hard_state(const LmdbTxn& txn) const;
  Result<void> check_tail() const;

  Tip tip() const;
  Result<void> write(const AppendGroup& group, const JournalMark& journal, LmdbPayloads::Slots& taken);
  Result<void> write_records(LmdbTxn& txn, const AppendGroup& group, Tip& after);
  Result<void> put_hard_state(LmdbTxn& txn, const HardState& state);
  Result<void> put_journal(LmdbTxn& txn, const JournalMark& journal);
  Result<void> note_format(LmdbTxn& txn, const JournalMark& journal);
  Result<void> finish(LmdbTxn& txn, Tip after);  // commits, then shows `after` to readers
  void show(Tip after);
  Result<void> commit_older(LmdbTxn& txn);  // of records from elsewhere: resets the erasure mark
  Result<LogPosition> drop_some(LogIndex first);
  Result<std::vector<PackedBlock>> make_blocks(LogIndex upto) const;

  std::unique_ptr<LmdbEnv> env_;
  Sealer sealer_;
  MDB_dbi meta_ = 0;
  MDB_dbi raft_ = 0;
  std::unique_ptr<LmdbRecords> records_;
  std::unique_ptr<LmdbPayloads> payloads_;
  std::unique_ptr<LmdbSnapshots> snapshots_;

  std::atomic<LogIndex> packs_upto_;          // of the last call of pack()
  std::atomic<std::uint64_t> additions_ = 0;  // see ErasureMark
  mutable std::mutex tip_mutex_;
  Tip tip_;
  std::mutex writing_;
  std::string scratch_;                             // guarded by writing_
  std::optional<std::vector<std::string>> spared_;  // likewise; set while a copy is made: payloads to erase after it
};

}  // namespace skein
