// PastReader: the state of the cluster at any moment of the past, for threads outside the actor system.
//
// A stored state (events/store/lmdb/segment_store.h) is at most one segment before the moment; the records between are
// folded onto it. If it is missing, the newest snapshot before the moment is used, which takes longer the more records
// follow it. Nothing is cached between calls. read_at() builds states, and calls its reader, on one thread for each
// core; other calls wait in order. The allocator keeps freed memory for each thread, so more threads would hold more.
// Threads: any; calls block. Errors: invalid (the log has no such moment), not_found (its records are not in this log),
// fault (the log cannot be read).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

#include "actors/ports/gateway.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

enum class PastTasks : bool { omitted, included };  // omitted: see Gateway::read_specs_at

class PastReader {
 public:
  struct Parts {
    std::shared_ptr<const EventLog> log;
    std::shared_ptr<const SegmentStore> segments;  // null: there are none
    std::function<LogIndex()> committed;           // only committed records may be shown
  };
  explicit PastReader(Parts parts);
  ~PastReader();

  // `set_back`: of the current View; needed if `moment` is a time.
  Result<void> read_at(const Moment& moment, const std::function<void(const View&)>& reader,
                       const std::vector<TimeSetBack>& set_back = {}, PastTasks tasks = PastTasks::included);
  Result<View> view_at(LogIndex index, PastTasks tasks = PastTasks::included) const;
  Result<std::vector<LogRange>> where(const TermQuery& query, LogIndex from) const;  // see Gateway
  // The ends of the segments up to `last` that are not stored, in order. not_found: there is no segment store.
  Result<std::vector<LogIndex>> unstored_segments(LogIndex last) const;

 private:
  struct Threads;

  Result<LogIndex> index_of(const Moment& moment, const std::vector<TimeSetBack>& set_back) const;
  Result<View> build_view(LogIndex index, PastTasks tasks) const;
  Result<View> nearest_state(LogIndex index, PastTasks tasks) const;
  View stored_state(LogIndex index, PastTasks tasks) const;

  const Parts parts_;
  std::once_flag started_;
  std::unique_ptr<Threads> threads_;
};

}  // namespace skein
