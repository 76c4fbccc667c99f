// SegmentBackfill: computes the segments that the store lacks from the log, on a thread of its own with low priority.
//
// Segments are missing after an upgrade from a release without the store, when the store was lost, and where the view
// actor did not fold all records of a segment: because it started in the middle, or received a snapshot. If the log
// lacks records that were not dropped, the thread waits until other managers have sent them. Threads: want() from
// any; constructor and destructor not from an actor. Errors are logged; the next start retries.
#pragma once
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "actors/base/commit_signal.h"
#include "actors/manager/past/past_reader.h"
#include "actors/manager/past/segment_recorder.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

class SegmentBackfill {
 public:
  struct Parts {
    std::shared_ptr<const EventLog> log;
    std::shared_ptr<SegmentStore> segments;
    std::shared_ptr<const PastReader> past;
    std::shared_ptr<const CommitSignal> signal;  // closed before this object is destroyed
  };
  explicit SegmentBackfill(Parts parts) : parts_{std::move(parts)}, thread_{[this] { run(); }} {}
  ~SegmentBackfill();
  SegmentBackfill(const SegmentBackfill&) = delete;
  SegmentBackfill& operator=(const SegmentBackfill&) = delete;

  void want(LogIndex upto);  // the end of a segment: this one and all before it are to be stored

 private:
  void run();
  bool stopped() const { return parts_.signal->closed(); }
  void fill_up_to(LogIndex upto) const;
  void wait_for_older() const;
  Result<void> fill(LogIndex upto) const;
  Result<void> fill_run(const std::vector<LogIndex>& missing) const;
  Result<void> fill_segment(LogIndex end, View& view, SegmentRecorder& recorder) const;

  const Parts parts_;
  std::mutex mutex_;
  std::condition_variable wake_;
  LogIndex wanted_;
  bool closed_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace skein
