// LineFeed: reads and encodes the newest records of the log once (line_batch.h) for all followers.
//
// Followers wait for batches. A follower that falls behind the kept batches reads the log itself until it has caught
// up. Between batches there is a pause that grows with the number of followers, because each of them costs a write: a
// thousand followers get the records of 25 ms at once, a few get each record when it is committed. Each follower holds
// a shared_ptr to the feed; the last one ends it. One job reads the log, from the first next() on.
// Threads: any at once.
#pragma once
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/event_stream/change_count.h"
#include "runtime/event_stream/line_batch.h"
#include "runtime/system/gate.h"
#include "runtime/system/published.h"
#include "runtime/system/work_pool.h"

namespace skein {

using LineBatchPtr = std::shared_ptr<const LineBatch>;

class LineFeed : public std::enable_shared_from_this<LineFeed> {
 public:
  LineFeed(std::shared_ptr<Gateway> gateway, std::string source);
  ~LineFeed();
  LineFeed(const LineFeed&) = delete;
  LineFeed& operator=(const LineFeed&) = delete;

  bool has_left(LogIndex at) const;  // the record is older than the kept ones
  // The batch with record `at`; null if there is none within `wait`, or if has_left(at). Refused: as LogTail::next().
  Result<LineBatchPtr> next(LogIndex at, std::chrono::milliseconds wait);

 private:
  // Batches are kept in runs, so that a new version copies only the last run and the list of runs.
  struct Run {
    std::vector<LineBatchPtr> batches;
    std::size_t bytes = 0;
  };
  struct Kept {
    LogIndex first;  // the oldest kept record, or the next one to come
    std::vector<std::shared_ptr<const Run>> runs = {};
    std::size_t bytes = 0;
    std::optional<Refusal> ended = {};

    void add(LineBatchPtr batch);
    LineBatchPtr find(LogIndex at) const;
  };
  void run();

  const std::shared_ptr<Gateway> gateway_;
  const std::string source_;
  Published<Kept> kept_;
  ChangeCount changes_;  // of kept_
  std::atomic<bool> started_{false};
  Gate gate_;
  WorkPool reader_{1};
};

// The feed of this node's current gateway, while it has followers. Threads: any at once.
class LineFeeds {
 public:
  explicit LineFeeds(bool for_readers) : for_readers_{for_readers} {}  // runtime/api/reader_gateway.h
  std::shared_ptr<LineFeed> of(const std::shared_ptr<Gateway>& gateway, const std::string& source);

 private:
  const bool for_readers_;
  std::weak_ptr<LineFeed> newest_;
  const Gateway* origin_ = nullptr;  // of newest_, which keeps it alive
  WorkPool owner_{1};                // of those two
};

}  // namespace skein
