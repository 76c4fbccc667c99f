// SessionCredit: limits the messages of one agent that are waiting to be handled. Above the limit, nothing is read from
// that agent, so messages accumulate in its memory instead of the manager's mailboxes.
//
// A message counts until its last shared_ptr is destroyed; no call is needed. Threads: any. `read` starts reading from
// the stream. It is called with a lock held and must do nothing else.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "events/proto/wire.pb.h"
#include "runtime/system/mutex.h"

namespace skein {

class SessionCredit : public std::enable_shared_from_this<SessionCredit> {
 public:
  static constexpr std::size_t kMessages = 64;
  static constexpr std::size_t kBytes = 16 * 1024 * 1024;
  static constexpr std::size_t kMessageBytesMax = 8 * 1024 * 1024;  // reports of a thousand tasks with long texts

  explicit SessionCredit(std::function<void()> read) : read_{std::move(read)} {}

  std::shared_ptr<const wire::FromAgent> take(wire::FromAgent&& message) {
    const std::size_t bytes = message.ByteSizeLong();
    {
      const MutexLock lock{mutex_};
      ++messages_;
      bytes_ += bytes;
    }
    return {new wire::FromAgent{std::move(message)}, [self = shared_from_this(), bytes](const wire::FromAgent* done) {
              delete done;
              self->give_back(bytes);
            }};
  }
  // Starts the next read, at once or as soon as there is credit.
  void read() {
    const MutexLock lock{mutex_};
    waits_ = !gone_ && !has_credit();
    if (!waits_ && read_) read_();
  }
  // The agent has disconnected; the next read will report it. True: that read was postponed, so none will.
  bool gone() {
    const MutexLock lock{mutex_};
    gone_ = true;
    return std::exchange(waits_, false);
  }
  // No read starts after this call: the stream is about to be finished.
  void stop() {
    const MutexLock lock{mutex_};
    read_ = nullptr;
  }

 private:
  bool has_credit() const REQUIRES(mutex_) { return messages_ < kMessages && bytes_ < kBytes; }
  void give_back(std::size_t bytes) {
    const MutexLock lock{mutex_};
    --messages_;
    bytes_ -= bytes;
    if (!waits_ || !has_credit()) return;
    waits_ = false;
    if (read_) read_();
  }

  Mutex mutex_;
  std::function<void()> read_ GUARDED_BY(mutex_);  // null: the stream has ended
  std::size_t messages_ GUARDED_BY(mutex_) = 0;
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;
  bool waits_ GUARDED_BY(mutex_) = false;  // a read is postponed
  bool gone_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
