// EventLog: the log on one manager's disk. Appends are durable when they return; reads never see half a group.
//
// Is: records in index order without a gap, each chained to the one before by its digest; the payloads they detach;
// the Raft hard state, which must reach the disk together with the records it vouches for; snapshots of the View.
// Is not: consensus (events/raft decides what to append), a fold (events/views), an actor (the log actor owns it).
//
// Invariants: last() == first() + count - 1; record i's digest == chain(digest of i-1, canonical bytes of i); term and
// time never fall along the log. Checked on append (CHECK: our own bug) and on read (Errc::fault naming the index: the
// disk lied). Values are sealed at rest (AES-256-GCM, data key); a wrong key or a flipped byte is Errc::fault.
//
// Threads: one writer (the disk actor) and any number of readers at once. Readers take short
// transactions: a read returns at most the bounds given and holds nothing afterwards.
//
// Implementations: JournaledLog (store/journaled_log.h), LmdbLog below it, MemoryLog, FaultyLog (wraps another; fails,
// tears and loses on demand).
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"

namespace skein {

struct TaskSteps;

using RecordPtr = std::shared_ptr<const Record>;

// What Raft must never forget (Raft paper, figure 2: persistent state).
struct HardState {
  Term term;
  std::string voted_for;   // peer id; empty: none this term
  LogIndex commit;         // a hint: a restart may replay from here without asking anybody
  std::string membership;  // serialised, Raft's own
  bool operator==(const HardState&) const = default;
};

// Where the log stands after one record, and what the next one is chained to.
struct LogPosition {
  LogIndex index;  // 0: before all records
  Term term;
  std::int64_t at_ns = 0;  // the record's time
  std::string digest;      // the record's; 32 zero bytes before all records
  bool operator==(const LogPosition&) const = default;
};

// One durable step: all of it or none. Carried out in the order of the fields.
struct AppendGroup {
  // A snapshot was installed (Raft 7): drop every record; the log goes on after this position.
  std::optional<LogPosition> restart_after;
  std::optional<LogIndex> truncate_from;  // first drop records at and after this index (Raft 5.3, conflict)
  std::vector<RecordPtr> records;         // consecutive, digests set
  std::vector<Payload> payloads;
  std::optional<HardState> hard_state;
};

struct ReadBounds {
  std::size_t records_max = 1024;
  std::size_t bytes_max = 4 * 1024 * 1024;  // at least one record is returned whatever its size
};

struct DiskUsage {
  std::uint64_t used_bytes = 0;
  std::uint64_t file_bytes = 0;  // with the free space in the files
};

// How far a manager has carried out the erasures of its log (erasure_work.h).
struct ErasureMark {
  LogIndex upto = {};           // 0 again when older records come from elsewhere, because they may have their values
  std::uint64_t additions = 0;  // how often that has happened since the log was opened
};

inline constexpr std::uint64_t kPackedAtOnce = 8192;  // records, at most, by one call of EventLog::pack

class EventLog {
 public:
  virtual ~EventLog() = default;

  virtual LogIndex first() const = 0;  // 1 unless a prefix was exported and dropped
  virtual LogIndex last() const = 0;   // 0 when empty
  virtual Term last_term() const = 0;
  virtual std::string last_digest() const = 0;  // 32 zero bytes when empty
  virtual LogPosition base() const = 0;         // the position before first()
  virtual HardState hard_state() const = 0;

  // Durable on return. A refusal appends nothing: disk full (exhausted; try again when there is room), an event of a
  // kind this version does not know (fault), a payload that is not what its digest says (invalid). After an I/O error
  // nobody can know what reached the disk: the log then refuses every append until it is opened again.
  virtual Result<void> append(const AppendGroup& group) = 0;

  // Records from `from` on, in order, verified against the chain. Empty when `from` is past the end.
  virtual Result<std::vector<RecordPtr>> read(LogIndex from, ReadBounds bounds) const = 0;
  // Verifies records as read() does, and returns their number. A log may leave out what only reading needs: parsing.
  virtual Result<std::size_t> verify(LogIndex from, ReadBounds bounds) const {
    const auto records = read(from, bounds);
    return records ? Result<std::size_t>{records->size()} : records.refusal();
  }
  // Gives `visit` the records that read() would return, one by one, and returns their number. After a refusal, it may
  // have got those before the damage. `visit` must not keep the record, wait, or call this log.
  struct RecordVisit {
    std::function<void(const Record&)> parsed;
    std::function<void(const TaskSteps&)> task_steps = {};  // if set, a log may give records in this form instead
  };
  virtual Result<std::size_t> scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const {
    const auto records = read(from, bounds);
    if (!records) return records.refusal();
    for (const RecordPtr& record : *records) visit.parsed(*record);
    return records->size();
  }
  // The term of the record at `index`, base included; not_found outside.
  virtual Result<Term> term_at(LogIndex index) const = 0;
  // The last index whose record's time is <= `at_ns`; base().index if only dropped records are; 0 if there is none.
  virtual Result<LogIndex> index_at(std::int64_t at_ns) const = 0;

  virtual Result<Payload> payload(const std::string& digest) const = 0;  // not_found: erased, or not here yet
  virtual Result<void> erase_payload(const std::string& digest) = 0;  // destroys data and key; the chain still verifies
  virtual Result<std::vector<std::string>> payload_digests() const = 0;  // in no order; one may be named twice

  // `bytes`: the Snapshot at `index`, serialised. Keeps earlier ones; replaces one at `index` atomically.
  virtual Result<void> save_snapshot(LogIndex index, std::string_view bytes) = 0;
  // The newest snapshot at or before `index`; nullptr if there is none.
  virtual Result<std::shared_ptr<const Snapshot>> snapshot_before(LogIndex index) const = 0;
  virtual Result<std::vector<LogIndex>> snapshots() const = 0;  // rising
  virtual Result<void> drop_snapshot(LogIndex index) = 0;       // none at `index`: nothing to do

  // The history behind a snapshot, brought from elsewhere: `records` end with the one at base() and are chained to it;
  // `before` is the place they follow, and the base from now on. Refused: invalid, they do not fit; nothing changes.
  // May run beside append, like the calls for snapshots.
  virtual Result<void> fill_before(const LogPosition& before, const std::vector<RecordPtr>& records) = 0;

  // Retention, after an export: forgets the records before `first`. REQUIRES first <= next(last()).
  virtual Result<void> drop_before(LogIndex first) = 0;

  // Stores the oldest unpacked records up to `upto` in less space, and those that fill_before() adds later. They read
  // as before. May run beside append.
  virtual Result<void> pack(LogIndex /*upto*/) { return {}; }

  // Replaces these records, in rising order, by their public form (chain.h), all or none. Skips those before first().
  // These five may run beside append.
  virtual Result<void> erase_records(std::span<const LogIndex> /*records*/, LogIndex /*by*/) {
    return Refusal{Errc::unimplemented, "this log cannot be changed"};
  }
  // Overwrites what the files still hold of replaced or dropped data. Its time grows with their size. Refused:
  // unavailable, a reader is in the way; try again.
  virtual Result<void> scrub() { return {}; }
  virtual Result<ErasureMark> erasure_mark() const { return ErasureMark{}; }
  virtual Result<void> note_erased(const ErasureMark& /*mark*/) { return {}; }  // ignored if `additions` is outdated
  virtual Result<void> forget_erased() { return {}; }  // resets the mark, after an old snapshot came from elsewhere

  // Whether the files of this log are still those it has open and hold what it needs: one may be deleted, replaced or
  // overwritten while the log is in use. Errc::fault names the file and what to do.
  virtual Result<void> verify_files() const { return {}; }
  virtual DiskUsage usage() const { return {}; }
  // A log keeps disk space for itself, so that records can be dropped on a full disk. False: the disk has no space to
  // refill it, and only records that lead to a drop should be appended. Any thread; does not wait for the disk.
  virtual bool has_reserve() const { return true; }
  virtual void refill_reserve() {}  // may wait for the disk

  // What is durable may not lie yet where it is to stay. True: call settle() soon, on another thread. An append
  // does it by itself, and takes longer, if nobody does. Both may be called during an append.
  virtual bool unsettled() const { return false; }
  virtual void settle() {}
};

inline Result<void> save_snapshot(EventLog& log, const Snapshot& snapshot) {
  return log.save_snapshot(LogIndex{snapshot.index()}, snapshot.SerializeAsString());
}

// The digest that `record` must carry after a record with digest `previous`. Pure. store/chain.cpp.
std::string chain_digest(const std::string& previous, const Record& record);
// 32 zero bytes: what the first record is chained to.
const std::string& chain_start();

}  // namespace skein
