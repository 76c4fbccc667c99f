// SegmentStore: data about the past of the cluster that answers questions quickly, in an LMDB environment of its own.
//
// The log is divided into segments of kSegmentRecords records. For each one the store has the state after every
// kStepRecords records, in a format that only events/views reads; the terms that occur in it, by which a search skips
// segments; and the root of the Merkle tree over its records (store/merkle.h), which record_tree.h reads.
// The log remains the source of truth: the store is computed from it, and again if it is lost, damaged or has another
// format. Users of the store compare what they read with the log.
//
// Values are compressed and encrypted with the log's data key. Threads: any; LMDB allows one writer at a time.
// Errors: Errc::fault, exhausted (no space left); callers continue without the segment.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/store/event_log.h"
#include "events/store/lmdb/lmdb_env.h"
#include "events/store/lmdb/segment_terms.h"
#include "events/store/merkle.h"
#include "events/store/sealing.h"

namespace skein {

inline constexpr std::uint64_t kSegmentRecords = 4096;
// The last record of the segment that holds `index`.
inline LogIndex segment_end(LogIndex index) {
  return LogIndex{(index.value() + kSegmentRecords - 1) / kSegmentRecords * kSegmentRecords};
}

// The terms of 64 segments are also stored together, so that a search skips such a section at once.
inline constexpr std::uint64_t kSectionRecords = 64 * kSegmentRecords;
inline LogIndex section_end(LogIndex index) {
  return LogIndex{(index.value() + kSectionRecords - 1) / kSectionRecords * kSectionRecords};
}

inline constexpr std::uint64_t kStepRecords = 256;
struct Step {
  LogIndex last;
  std::string state;  // the changes of these records
};

struct Segment {
  LogIndex last;       // of the segment's records
  bool whole = false;  // `state` is the whole state; otherwise the changes since the last of `steps`
  std::string state;
  std::vector<std::uint32_t> terms;           // that occur in it, sorted
  std::vector<Step> steps = {};               // all but the last one; none if there is no state before the segment
  std::optional<Digest> root = std::nullopt;  // of the Merkle tree over its records
};

class SegmentStore {
 public:
  // Empties a store that cannot be read.
  static Result<std::unique_ptr<SegmentStore>> open(const std::string& directory, const DataKey& key);

  Result<void> put(const Segment& segment);
  // Removes segments that do not belong to this log: those after its end, or all if the newest one does not match it.
  Result<void> keep_what_fits(const EventLog& log);

  // For a log that begins after `last`: removes the segments up to it, except their roots, and stores `whole_state`,
  // the state at `last`, which the changes after it need. One transaction.
  Result<void> begin_after(LogIndex last, std::string_view whole_state);
  Result<bool> begins_after(LogIndex last) const;
  DiskUsage usage() const;

  // The states up to `last`, newest first, back to a whole one. States are changes to the one before, so those after a
  // missing one are skipped. Empty: no whole state is stored.
  Result<std::vector<std::string>> states(LogIndex last) const;
  // Calls `look` with the last record and the terms of each segment that ends in [from, to], in order.
  using LookAtTerms = std::function<void(LogIndex, SegmentTerms&)>;
  Result<void> each_terms(LogIndex from, LogIndex to, const LookAtTerms& look) const;
  Result<void> each_section(LogIndex from, LogIndex to, const LookAtTerms& look) const;  // the same for sections
  // The ends of the segments up to `last` that are not stored, in order.
  Result<std::vector<LogIndex>> missing(LogIndex last) const;

  // The roots of the segments after the first `passed` ones, in order, up to the first missing root.
  Result<Digests> roots(std::size_t passed) const;
  // Uses several short transactions. `first`: the last record of the segment to which the first root belongs.
  Result<void> put_roots(LogIndex first, const Digests& roots);

  // For erasures (erasure_work.h). An edit returns the changed state, or nothing.
  using StateEdit = std::function<std::optional<std::string>(LogIndex last, std::string_view state)>;
  Result<void> edit_new_states(StateEdit edit);  // it is applied to every state that is stored afterwards
  // Applies it to some of the stored states in [from, end), in one commit. Returns where to go on.
  Result<LogIndex> edit_states(LogIndex from, LogIndex end);
  Result<void> drop_states_before(LogIndex index);  // their segments count as missing
  Result<void> scrub() { return env_->scrub(); }    // as EventLog::scrub

 private:
  SegmentStore(std::unique_ptr<LmdbEnv> env, const DataKey& key) : env_{std::move(env)}, sealer_{key} {}
  static Result<std::unique_ptr<SegmentStore>> open_as_it_is(const std::string& directory, const DataKey& key);
  Result<void> drop_after(LogIndex last);
  Result<void> clear();
  Result<bool> fits(const EventLog& log) const;
  Result<void> put_root(LmdbTxn& txn, LogIndex last, const Digest& root);
  const char* name_of_terms(MDB_dbi dbi) const;  // `dbi`: terms_ or sections_
  Result<void> put_terms(LmdbTxn& txn, MDB_dbi dbi, LogIndex last, const std::vector<std::uint32_t>& terms);
  Result<void> put_section(LmdbTxn& txn, LogIndex last);
  Result<void> each_terms(const LmdbTxn& txn, MDB_dbi dbi, LogIndex from, LogIndex to, const LookAtTerms& look) const;
  struct StoredState {
    char kind;
    std::string state;
  };
  Result<StoredState> unpacked(std::string_view key, std::string_view sealed) const;
  Result<void> put_state(LmdbTxn& txn, LogIndex last, char kind, std::string_view state);
  Result<void> put(LmdbTxn& txn, MDB_dbi dbi, const char* database, LogIndex last, std::string_view plain);

  std::unique_ptr<LmdbEnv> env_;
  Sealer sealer_;
  StateEdit edit_;  // used only within write transactions, of which there is one at a time
  MDB_dbi states_ = 0, terms_ = 0, sections_ = 0, roots_ = 0;
};

}  // namespace skein
