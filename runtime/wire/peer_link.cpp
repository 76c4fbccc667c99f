#include "runtime/wire/peer_link.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <optional>
#include <utility>

#include "actors/ports/refused_outcome.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/direct/batch_encoding.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

constexpr std::size_t kMessagesMax = 4096;
constexpr std::size_t kUnsentBytesMax = 64 * 1024 * 1024;
constexpr std::size_t kLinkBatchBytes = 1024 * 1024;  // begun before this; one message may be larger
// A stream whose direct connection has failed is replaced, because a ticket works once.
constexpr std::chrono::seconds kDirectAgainAfter{30};
// While a direct connection is in use, its stream gets empty batches. So gRPC notices a dead peer, and its threads at
// both ends never have an idle second, after which they would sleep (runtime/grpc/call_queue.h).
constexpr std::chrono::milliseconds kEmptyBatchEvery{600};
// A new stream brings a new key, long before AES-GCM's limit of 2^24.5 full records (RFC 8446, 5.5).
constexpr std::size_t kDirectBytesMax = std::size_t{64} << 30;

// About what it costs to keep; the exact size is known once it is serialised.
std::size_t weight(const raft::Message& message) {
  std::size_t bytes = 64 + message.head.ByteSizeLong();
  for (const RecordPtr& record : message.records) bytes += 64 + static_cast<std::size_t>(record->GetCachedSize());
  return bytes;
}

}  // namespace

// One stream to the peer. A read is always under way: it fails when the stream is over, for whatever reason. The hold
// lets others write until then. Frees itself.
class PeerLink::Stream final : public grpc::ClientBidiReactor<wire::RaftBatch, wire::Delivered> {
 public:
  Stream(std::shared_ptr<PeerLink> link, const std::shared_ptr<grpc::Channel>& channel)
      : link_{std::move(link)}, stub_{wire::Raft::NewStub(channel)} {
    say_versions(context_);
    if (!link_->parts_.own_addr.empty()) context_.AddMetadata(kAddressKey, link_->parts_.own_addr);
    entry_.emplace(*link_->parts_.calls, context_);
    stub_->async()->Deliver(&context_, this);
    AddHold();
    hold = {this, [](Stream* self) { self->RemoveHold(); }};
    StartRead(&nothing_);
    StartCall();
  }
  void write(wire::RaftBatch batch) {
    batch_ = std::move(batch);
    writing = true;
    ++batches;
    StartWrite(&batch_);
  }
  void cancel() { context_.TryCancel(); }
  bool is_busy() const { return writing || flushing; }
  void end_if_idle() {
    if (is_busy()) return;
    direct.reset();
    StartWritesDone();
  }
  std::optional<DirectTicket> ticket() const {
    const auto& said = context_.GetServerInitialMetadata();
    const auto found = said.find(kDirectKey);
    return found == said.end() ? std::nullopt : DirectTicket::parse({found->second.data(), found->second.size()});
  }

  void OnReadInitialMetadataDone(bool ok) override {
    if (ok) link_->opened(*this);
  }
  void OnReadDone(bool ok) override {
    if (ok) return StartRead(&nothing_);
    link_->over(*this);
  }
  void OnWriteDone(bool) override { link_->written(*this); }
  void OnDone(const grpc::Status& status) override {
    link_->ended(status);
    delete this;
  }

  bool open = false;  // the peer takes messages
  bool writing = false;
  bool over = false;
  std::shared_ptr<Stream> hold;  // until it is over; a job keeps the stream alive by a copy
  std::uint64_t batches = 0;     // written to the stream
  std::shared_ptr<DirectConnection> connecting, direct;
  bool flushing = false;  // a job uses `direct`
  std::size_t direct_bytes = 0;
  std::chrono::steady_clock::time_point empty_batch_at, replace_at = std::chrono::steady_clock::time_point::max();

 private:
  const std::shared_ptr<PeerLink> link_;
  const std::unique_ptr<wire::Raft::Stub> stub_;
  grpc::ClientContext context_;
  std::optional<LiveCalls::Entry> entry_;
  wire::RaftBatch batch_;
  wire::Delivered nothing_;
};

void PeerLink::send(raft::Message message) {
  const MutexLock lock{mutex_};
  if (closed_) return;
  const std::size_t bytes = weight(message);
  waiting_bytes_ += bytes;
  waiting_.push_back({std::move(message), bytes});
  while (waiting_.size() > kMessagesMax || (waiting_bytes_ > kUnsentBytesMax && waiting_.size() > 1)) {
    waiting_bytes_ -= waiting_.front().bytes;
    waiting_.pop_front();
  }
  renew_channel();
  if (stream_ != nullptr && std::chrono::steady_clock::now() >= stream_->replace_at) retire();
  if (stream_ == nullptr) stream_ = new Stream{shared_from_this(), channel_};
  pump();
}

void PeerLink::renew_channel() {
  std::shared_ptr<const Credentials> now = parts_.credentials();
  if (now == shown_) return;
  if (stream_ != nullptr) retire();
  channel_ = open_channel(parts_.addr, parts_.node_id, client_tls(*now));
  shown_ = std::move(now);
}

wire::RaftBatch PeerLink::next_batch() {
  wire::RaftBatch batch;
  for (std::size_t bytes = 0; bytes < kLinkBatchBytes && !waiting_.empty(); waiting_.pop_front()) {
    RaftMessage& added = *batch.add_messages();
    added = raft::to_wire(waiting_.front().message);
    bytes += added.ByteSizeLong();
    waiting_bytes_ -= waiting_.front().bytes;
  }
  return batch;
}

void PeerLink::pump() {
  if (stream_ == nullptr || !stream_->open || stream_->flushing || waiting_.empty()) return;
  if (stream_->direct && stream_->direct->is_closed()) drop_direct(*stream_);
  if (stream_->direct) return send_directly(*stream_);
  if (!stream_->writing) stream_->write(next_batch());
}

void PeerLink::send_directly(Stream& stream) {
  const auto now = std::chrono::steady_clock::now();
  while (!waiting_.empty() && !stream.flushing) {
    std::string frame;
    for (; frame.size() < kLinkBatchBytes && !waiting_.empty(); waiting_.pop_front()) {
      waiting_bytes_ -= waiting_.front().bytes;
      append_to_batch(waiting_.front().message, frame);
    }
    stream.direct_bytes += frame.size();
    stream.direct->add(frame);
    stream.flushing = !stream.direct->try_flush();
  }
  if (stream.flushing)
    parts_.waits.post([this, held = stream.hold, direct = stream.direct] { flushed(*held, direct->flush()); });
  if (stream.direct_bytes > kDirectBytesMax) stream.replace_at = now;
  if (stream.writing || now < stream.empty_batch_at) return;
  stream.empty_batch_at = now + kEmptyBatchEvery;
  stream.write({});
}

void PeerLink::connect_directly(Stream& stream) {
  std::optional<DirectTicket> ticket = stream.ticket();
  if (!ticket) return;
  stream.connecting = DirectConnection::dial(parts_.addr, *std::move(ticket));
  if (!stream.connecting) return drop_direct(stream);
  parts_.waits.post(
      [this, held = stream.hold, direct = stream.connecting] { connected(*held, direct->shake_hands()); });
}

void PeerLink::connected(Stream& stream, bool has_succeeded) {
  const MutexLock lock{mutex_};
  std::shared_ptr<DirectConnection> direct = std::exchange(stream.connecting, nullptr);
  if (&stream != stream_) return;
  if (!has_succeeded) return drop_direct(stream);
  stream.direct = std::move(direct);
  stream.direct->add(std::to_string(stream.batches));
  pump();
}

void PeerLink::drop_direct(Stream& stream) const {
  spdlog::info("managers: direct connection failed, using gRPC meanwhile manager={} retry_seconds={}", parts_.node_id,
               kDirectAgainAfter.count());
  stream.direct.reset();
  stream.replace_at = std::chrono::steady_clock::now() + kDirectAgainAfter;
}

void PeerLink::flushed(Stream& stream, bool has_succeeded) {
  const MutexLock lock{mutex_};
  stream.flushing = false;
  if (!has_succeeded) drop_direct(stream);
  resume(stream);
}

// Lets go of the stream: what it is writing still goes out.
void PeerLink::retire() {
  Stream& stream = *std::exchange(stream_, nullptr);
  if (!stream.open) return stream.cancel();
  stream.end_if_idle();
}

void PeerLink::opened(Stream& stream) {
  const MutexLock lock{mutex_};
  stream.open = true;
  if (&stream != stream_) return stream.cancel();
  if (!trouble_.empty())
    spdlog::info("managers: manager is reachable again manager={} address={}", parts_.node_id, parts_.addr);
  trouble_.clear();
  pump();
  connect_directly(stream);
}

void PeerLink::written(Stream& stream) {
  const MutexLock lock{mutex_};
  stream.writing = false;
  resume(stream);
}

void PeerLink::resume(Stream& stream) {
  if (stream.over) return;
  if (&stream != stream_) return stream.end_if_idle();
  pump();
  if (closed_ && !stream.is_busy()) retire();
}

void PeerLink::over(Stream& stream) {
  std::shared_ptr<Stream> hold;  // released after the lock
  const MutexLock lock{mutex_};
  hold = std::exchange(stream.hold, nullptr);
  stream.over = true;
  if (stream.connecting) stream.connecting->abort();
  if (stream.flushing) stream.direct->abort();
  if (&stream != stream_) return;
  stream_ = nullptr;
  waiting_.clear();
  waiting_bytes_ = 0;
}

void PeerLink::ended(const grpc::Status& status) {
  const MutexLock lock{mutex_};
  if (status.ok() || closed_ || parts_.calls->ending()) return;
  const std::string why = (is_refused_by_peer(status) ? "it answers: " : "") + refusal_of(status, parts_.addr).text;
  if (why != trouble_) spdlog::warn("managers: manager is not reachable manager={} error={:?}", parts_.node_id, why);
  trouble_ = why;
}

void PeerLink::close() {
  const MutexLock lock{mutex_};
  closed_ = true;
  if (stream_ != nullptr && !stream_->is_busy()) retire();
}

void PeerLink::forward(wire::ForwardedCommand command, std::function<void(const Outcome&)> reply) {
  struct Call {
    // Declared first, so that it releases the channel last: ThreadSanitizer cannot see a release by the context.
    std::unique_ptr<wire::Leader::Stub> stub;
    grpc::ClientContext context;
    wire::ForwardedCommand command;
    Outcome outcome;
    std::optional<LiveCalls::Entry> entry;
  };
  const auto call = std::make_shared<Call>();
  call->command = std::move(command);
  {
    const MutexLock lock{mutex_};
    renew_channel();
    call->stub = wire::Leader::NewStub(channel_);
  }
  say_versions(call->context);
  call->entry.emplace(*parts_.calls, call->context);
  call->stub->async()->Submit(&call->context, &call->command, &call->outcome,
                              [call, reply = std::move(reply), link = shared_from_this()](const grpc::Status& status) {
                                const std::string& id = call->command.command().id();
                                // gRPC names a peer by its address once the call was handed to a connection.
                                const bool sent = call->context.peer().starts_with("ip");
                                Refusal why = status.ok() ? Refusal{} : refusal_of(status, link->parts_.addr);
                                if (status.error_details().empty() && sent)
                                  why = {Errc::outcome_unknown, "outcome unknown, command " + id + ": " + why.text};
                                // Just demoted, and about to end its manager half.
                                if (why.code == Errc::forbidden) why.code = Errc::unavailable;
                                reply(status.ok() ? call->outcome : refused(id, why));
                                call->entry.reset();
                              });
}

}  // namespace skein
