// ErasureWork: carries out logged erasures on the files of one manager, in steps (docs/dev/design/erasure.md).
//
//   records -> snapshots -> stored states -> unused bytes of the log -> those of the stored states
//
// Each step is atomic and can be repeated, so after a crash the work simply begins again. A step that is refused has to
// be tried again later. Threads: one at a time, and the same that saves snapshots.
// Errors: unavailable (a reader of the database is in the way), exhausted (no space), fault (damage).
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/values.h"
#include "events/store/event_log.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

// What erasures take from stored states.
struct ErasedInStates {
  using By = std::pair<std::uint64_t, ValueEdition>;  // the first erasure that names a version: its index and edition
  std::map<std::pair<std::string, std::uint64_t>, By> versions;  // by service id and version of the spec
  std::set<std::string, std::less<>> errors;                     // ids of tasks
};

class ErasureWork {
 public:
  // Both must outlive this. `segments`: null if there are none.
  ErasureWork(EventLog& log, SegmentStore* segments) : log_{log}, segments_{segments} {}

  // `erasures`: the indexes of committed records with ValuesErased, rising; at least one.
  void begin(std::vector<LogIndex> erasures);
  Result<void> step();  // REQUIRES: !done()
  bool done() const { return stage_ == Stage::done; }

 private:
  enum class Stage : unsigned char { records, snapshots, states, scrub_log, scrub_states, done };

  Result<void> erase_records();
  Result<void> take_next_erasure();
  Result<void> erase_in_next_snapshot();
  Result<void> erase_in_next_states();
  Result<void> resume(const Result<void>& outcome, Stage next_stage);

  EventLog& log_;
  SegmentStore* const segments_;
  ErasedInStates erased_;  // also of earlier calls of begin()

  Stage stage_ = Stage::done;
  std::vector<LogIndex> erasures_;
  std::size_t taken_ = 0;          // of erasures_
  std::vector<LogIndex> records_;  // of the erasure taken last, still to be erased
  bool changes_states_ = false;
  LogIndex unknown_;  // the last erasure that is not in this log; states before it are dropped
  LogIndex next_;     // snapshot or stored state
};

}  // namespace skein
