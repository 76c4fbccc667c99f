// JournaledLog: the EventLog of a manager. A journal in front of an LmdbLog, so that an append costs one flush, not
// two.
//
//   append   records, payloads and hard state go into the journal: one write, one flush, acknowledged
//   take up  what is pending goes into the store, all of it in one transaction, which also notes up to which entry
//   erase    a payload is taken up, overwritten in the journal, and then erased in the store
//
// Readers see both as one log. Truncations, restarts and very large groups go straight to the store, with what is
// pending before them. So does the first group with payloads, which notes in the store that the journal may have some,
// and every group with payloads on a disk that is nearly full.
// A log that was closed needs no journal, and versions that know of none can open it. One that was not is refused by
// them, and by this one if its journal is missing.
//
// Taking up is due (unsettled) once the journal is half full; nothing happens by time, so an idle log wakes nobody.
// If it fails, appends try it again first and are refused with its refusal. After a failed write to the journal every
// append is refused until the log is opened again.
// Threads: as EventLog and LmdbLog; unsettled() and settle() beside append. Errors: as EventLog.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/store/event_log.h"
#include "events/store/journal.h"
#include "events/store/lmdb/lmdb_log.h"
#include "events/store/position_file.h"

namespace skein {

class JournaledLog final : public EventLog {
 public:
  static Result<std::unique_ptr<JournaledLog>> open(const LmdbLog::Options& options);
  // The files of a stopped manager, or a copy, with the same checks, and without creating or changing any file. Only
  // the functions of EventLog that read may be called. May end this process (lmdb_env.h).
  static Result<std::unique_ptr<const JournaledLog>> open_stopped(LmdbLog::Options options);
  ~JournaledLog() override { close(); }

  LogIndex first() const override { return store_->first(); }
  LogIndex last() const override;
  Term last_term() const override;
  std::string last_digest() const override;
  LogPosition base() const override { return store_->base(); }
  HardState hard_state() const override;

  Result<void> append(const AppendGroup& group) override;
  Result<std::vector<RecordPtr>> read(LogIndex from, ReadBounds bounds) const override;
  Result<std::size_t> scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const override;
  Result<Term> term_at(LogIndex index) const override;
  Result<LogIndex> index_at(std::int64_t at_ns) const override;

  Result<Payload> payload(const std::string& digest) const override;
  Result<std::vector<std::string>> payload_digests() const override;
  Result<void> erase_payload(const std::string& digest) override;  // if refused, later appends try again

  Result<void> save_snapshot(LogIndex index, std::string_view bytes) override {
    return store_->save_snapshot(index, bytes);
  }
  Result<std::shared_ptr<const Snapshot>> snapshot_before(LogIndex index) const override {
    return store_->snapshot_before(index);
  }
  Result<std::vector<LogIndex>> snapshots() const override { return store_->snapshots(); }
  Result<void> drop_snapshot(LogIndex index) override { return store_->drop_snapshot(index); }
  Result<void> fill_before(const LogPosition& before, const std::vector<RecordPtr>& records) override {
    return store_->fill_before(before, records);
  }
  Result<void> replace(const HistoryPiece& piece) { return store_->replace(piece); }  // as LmdbLog
  Result<void> drop_before(LogIndex first) override;
  Result<void> pack(LogIndex upto) override { return store_->pack(upto); }
  Result<void> erase_records(std::span<const LogIndex> records, LogIndex by) override;
  Result<void> scrub() override;
  Result<ErasureMark> erasure_mark() const override { return store_->erasure_mark(); }
  Result<void> note_erased(const ErasureMark& mark) override { return store_->note_erased(mark); }
  Result<void> forget_erased() override { return store_->forget_erased(); }
  const LmdbLog& store() const { return *store_; }
  // Those that the store lacks. They were compared with their digests when they were appended or recovered.
  std::size_t payloads_in_journal() const;
  Result<void> verify_files() const override;
  DiskUsage usage() const override { return store_->usage(); }
  bool has_reserve() const override { return store_->has_reserve(); }
  void refill_reserve() override { store_->refill_reserve(); }
  Result<void> check_in_place() const;  // the part of it that reads nothing which LMDB has written
  void forget_ended_readers() const { store_->forget_ended_readers(); }

  bool unsettled() const override;
  void settle() override { (void)take_up(); }

  Result<void> copy_to(const std::string& directory);  // as LmdbLog, with all that was appended before the call
  // Takes everything up, which may take a moment; no append may follow. The destructor does it if nobody has.
  void close();

 private:
  // What is in the journal and not in the store.
  struct Pending {
    std::deque<RecordPtr> records;  // consecutive, the first one follows the store's last
    HardState hard_state;           // the newest there is, whether pending or not
    // By digest, each with the number of its entry.
    std::map<std::string, std::pair<std::uint64_t, Payload>> payloads;
    Journal::Mark mark;  // behind the last acknowledged entry
  };

  JournaledLog(std::unique_ptr<LmdbLog> store, std::unique_ptr<Journal> journal, Pending pending)
      : store_{std::move(store)}, journal_{std::move(journal)}, pending_{std::move(pending)} {}
  static Result<Pending> recover(const LmdbLog& store, const std::vector<std::string>& entries);
  Result<void> begin(const LmdbLog::Options& options, const std::optional<KnownPosition>& known, bool recovered);

  std::vector<std::string> pending_digests() const;
  bool is_due() const;
  LogPosition last_position() const;
  std::vector<RecordPtr> pending_from(LogIndex from, std::size_t records_max) const;  // as they were at one moment
  Result<void> append_journaled(const AppendGroup& group);
  Result<void> append_straight(const AppendGroup& group);
  Result<void> take_up();
  Result<void> take_up_with(const AppendGroup& more);  // REQUIRES moving_
  Result<void> append_now(const AppendGroup& group);   // REQUIRES writing_
  Result<void> erase_now(const std::string& digest);   // REQUIRES writing_
  void note_position();                                // REQUIRES writing_

  const std::unique_ptr<LmdbLog> store_;
  const std::unique_ptr<Journal> journal_;  // after the store, whose sealer it uses
  std::string directory_;                   // set by begin()
  std::mutex writing_;                      // held by an append; taken before the others
  std::string content_;                     // guarded by writing_
  std::optional<Refusal> halted_;           // likewise; why nothing can be appended any more
  std::optional<PositionFile> position_;    // likewise
  std::set<std::string> erasures_due_;      // likewise; digests of payloads that may still be in the journal
  bool refused_ = false;                    // while it was opened, or only read: what lies on the disk stays as it is
  std::mutex moving_;                       // held while what is pending goes into the store; taken before mutex_

  mutable std::mutex mutex_;  // for moments only; guards what follows
  Pending pending_;
  bool due_ = true;       // no entry before the store knows of the journal and has what it refused
  bool closing_ = false;  // once all is taken up, the journal is out of use
};

}  // namespace skein
