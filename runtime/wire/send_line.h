// SendLine: the sending half of a session, either end: a sink whose messages go out over a gRPC stream, in order, one
// write at a time (the next only when gRPC has told that the last is done; a reply may well come before that).
//
// Bounded: a session whose other end does not keep up is broken off. What was put before end() still goes out.
// Threads: put and end from any; the others from the stream's reactions. The stream is called under the line's lock, so
// it may start gRPC's operations and nothing else. Whoever keeps the line may outlive the stream, which is finished
// once.
#pragma once
#include <grpcpp/impl/call_op_set.h>

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "actors/ports/session_wire.h"
#include "runtime/system/mutex.h"

namespace skein {

inline constexpr std::size_t kWaitingBytesMax = 64 * 1024 * 1024;

template <class Message>
class SendLine final : public Sink<Message> {
 public:
  class Stream {
   public:
    virtual ~Stream() = default;
    // Answered by written().
    virtual void write(const Outgoing<Message>& outgoing, grpc::WriteOptions options) = 0;
    virtual void finish(const Refusal& why) = 0;  // nothing is under way
    virtual void abort() = 0;                     // the write under way is to fail
  };
  explicit SendLine(Stream& stream) : stream_{&stream} {}

  void put(std::shared_ptr<const Message> message) override {
    Outgoing<Message> outgoing{std::move(message)};
    add({&outgoing, 1});
  }
  void put_all(std::vector<Outgoing<Message>> messages) override { add(messages); }

  void end(const Refusal& why) override {
    const MutexLock lock{mutex_};
    by_owner_ = true;
    if (!why_) why_ = why;
    settle();
  }

  void cancel(const Refusal& why) override {
    const MutexLock lock{mutex_};
    by_owner_ = true;
    if (!why_) why_ = why;
    if (waiting_.size() > 1) waiting_.resize(1);
    if (stream_ != nullptr) stream_->abort();
    settle();
  }

  void written() {
    const MutexLock lock{mutex_};
    waiting_bytes_ -= waiting_.front().bytes;
    waiting_.pop_front();
    if (!waiting_.empty()) return write_first();
    settle();
  }

  // The other end has gone, or must go: what waits is dropped. Returns why the session is over, for the one who puts
  // messages in; nullopt if that one ended it.
  std::optional<Refusal> close(const Refusal& why) {
    const MutexLock lock{mutex_};
    if (!why_) why_ = why;
    if (waiting_.size() > 1) waiting_.resize(1);
    settle();
    return by_owner_ ? std::nullopt : why_;
  }

 private:
  static constexpr std::size_t kMessageHeadBytes = 5;
  static constexpr std::size_t kBufferedBytesMax = std::size_t{32} * 1024;  // half of gRPC's buffer
  struct Waiting {
    Outgoing<Message> outgoing;
    std::size_t bytes;
  };
  void add(std::span<Outgoing<Message>> messages) {
    const MutexLock lock{mutex_};
    if (why_ || messages.empty()) return;
    const bool is_idle = waiting_.empty();
    for (Outgoing<Message>& each : messages) {
      const std::size_t bytes =
          each.message->ByteSizeLong() + (each.further_fields ? chain_size(*each.further_fields) : 0);
      waiting_bytes_ += bytes;
      waiting_.push_back({std::move(each), bytes});
    }
    if (is_idle) write_first();
    if (waiting_.size() > 1 && waiting_bytes_ > kWaitingBytesMax) overflow();
  }
  // gRPC keeps a small message for the write of the next one.
  void write_first() REQUIRES(mutex_) {
    grpc::WriteOptions options;
    buffered_bytes_ += waiting_.front().bytes + kMessageHeadBytes;
    if (waiting_.size() > 1 && buffered_bytes_ < kBufferedBytesMax)
      options.set_buffer_hint();
    else
      buffered_bytes_ = 0;
    stream_->write(waiting_.front().outgoing, options);
  }
  void settle() REQUIRES(mutex_) {
    if (why_ && waiting_.empty() && stream_ != nullptr) std::exchange(stream_, nullptr)->finish(*why_);
  }
  void overflow() REQUIRES(mutex_) {
    why_ = Refusal{Errc::exhausted, "the other end of the session is too slow"};
    waiting_.resize(1);
    stream_->abort();
  }

  Mutex mutex_;
  Stream* stream_ GUARDED_BY(mutex_);               // nullptr: finished
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);  // the first is being written
  std::size_t waiting_bytes_ GUARDED_BY(mutex_) = 0;
  std::size_t buffered_bytes_ GUARDED_BY(mutex_) = 0;
  std::optional<Refusal> why_ GUARDED_BY(mutex_);  // the session is over
  bool by_owner_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
