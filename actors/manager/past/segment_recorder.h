// SegmentRecorder: makes the segments for the segment store while records are folded.
//
// The terms of a segment must include those of every filter that one of its events passes
// (runtime/history/record_filter.h). If more are added, the store's database of terms needs a new name.
// Recording begins with the first record of a segment; earlier records only update the position. Costs less than a
// microsecond for each record, and for each step one copy of the states that it changed.
// Threads: one, the owner of the View.
#pragma once
#include <absl/container/flat_hash_set.h>

#include <cstddef>
#include <optional>
#include <unordered_set>
#include <vector>

#include "actors/base/messages.h"
#include "actors/plan/network/inline_bytes.h"
#include "events/store/lmdb/segment_store.h"
#include "events/store/merkle.h"
#include "events/views/changed_ids.h"
#include "events/views/number_index.h"
#include "events/views/terms.h"

namespace skein {

class SegmentRecorder {
 public:
  // `folded`: the last record in the View. `follows`: the store has the segment that ends there, so the next segment
  // can consist of changes only.
  explicit SegmentRecorder(LogIndex folded, bool follows = false)
      : recording_{folded == segment_end(folded)}, needs_whole_{!follows} {}

  // `view`: the state after this record. Returns a segment if the record is its last one.
  std::optional<Segment> take(const FoldedRecord& folded, const View& view);

 private:
  using NodeIds = absl::flat_hash_set<plan::InlineId, plan::InlineIdHash, plan::InlineIdEqual>;  // for look-up only

  void add(std::string_view key, std::string_view value) { add(term_of(key, value)); }
  void add(Term32 term);
  void add_object(std::string_view key, const std::string& id, const std::string& name);
  void add_node_of(const Task& task, const View& view);
  void add_named(Aggregate kind, const std::string& id, const std::string& name);
  void add_stack(const Labels& labels);
  void add_spec(const ServiceSpec& spec);
  void add_service_of(const Task& task, const SpecPtr& spec, const View& view);
  void add_state(const Object& object);
  void note_access(const Origin& origin, const Event& event, const View& view);
  void note_subject(const std::string& id, const View& view);
  void note_origin(const Origin& origin);
  void note_record(const Record& record, const View& view);
  void note_change(const FoldedChange& folded, const View& view);
  void take_step(const View& view);
  Segment cut(const View& view);

  ChangedIds changed_;  // since the last step
  std::vector<Step> steps_;
  std::vector<Term32> terms_;
  NumberIndex term_places_;            // in terms_, with each term as its own hash
  NodeIds nodes_;                      // whose names are among the terms
  std::unordered_set<SpecPtr> specs_;  // of tasks, likewise
  RootHasher tree_;                    // over the segment's records
  bool recording_;                     // all records since the start of the segment were seen
  bool needs_whole_;
  std::size_t changed_since_whole_ = 0;
};

}  // namespace skein
