// LineFeed: reads and encodes the newest records of the log once (line_batch.h) for all followers.
//
// Followers wait for batches. A follower that falls behind the kept batches reads the log itself until it has caught
// up. Between batches there is a pause that grows with the number of followers, because each of them costs a write: a
// thousand followers get the records of 25 ms at once, a few get each record when it is committed. Each follower holds
// a shared_ptr to the feed; the last one ends it. Owns a thread that reads the log, started by the first next().
// Threads: any at once.
#pragma once
#include <atomic>
#include <chrono>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <thread>

#include "actors/ports/gateway.h"
#include "runtime/event_stream/change_count.h"
#include "runtime/event_stream/line_batch.h"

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
  void run();
  void fail(const Refusal& why);
  void publish(LineBatchPtr batch);
  std::deque<LineBatchPtr> keep(LineBatchPtr batch);
  LineBatchPtr find(LogIndex at) const;  // REQUIRES the lock

  const std::shared_ptr<Gateway> gateway_;
  const std::string source_;
  std::atomic<bool> ending_{false};
  ChangeCount changes_;              // of what the lock guards
  mutable std::shared_mutex mutex_;  // guards the rest
  std::deque<LineBatchPtr> kept_;
  std::size_t kept_bytes_ = 0;
  LogIndex first_;  // oldest kept record, or the next one to come
  std::optional<Refusal> ended_;
  std::once_flag started_;
  std::thread thread_;
};

// The feed of this node's current gateway, while it has followers. Threads: any at once.
class LineFeeds {
 public:
  explicit LineFeeds(bool for_readers) : for_readers_{for_readers} {}  // runtime/api/reader_gateway.h
  std::shared_ptr<LineFeed> of(const std::shared_ptr<Gateway>& gateway, const std::string& source);

 private:
  const bool for_readers_;
  std::mutex mutex_;
  std::weak_ptr<LineFeed> newest_;
  const Gateway* origin_ = nullptr;  // of newest_, which keeps it alive
};

}  // namespace skein
