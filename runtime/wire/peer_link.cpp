#include "runtime/wire/peer_link.h"

#include <spdlog/spdlog.h>

#include <optional>
#include <utility>

#include "actors/ports/refused_outcome.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

constexpr std::size_t kMessagesMax = 4096;
constexpr std::size_t kUnsentBytesMax = 64 * 1024 * 1024;
constexpr std::size_t kBatchBytes = 1024 * 1024;  // begun before this; one message may be larger

// About what it costs to keep; the exact size is known once it is serialised.
std::size_t weight(const raft::Message& message) {
  std::size_t bytes = 64;
  for (const Payload& payload : message.head.append_request().payloads()) bytes += payload.data().size();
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
    StartRead(&nothing_);
    StartCall();
  }
  void write(wire::RaftBatch batch) {
    batch_ = std::move(batch);
    writing = true;
    StartWrite(&batch_);
  }
  void cancel() { context_.TryCancel(); }

  void OnReadInitialMetadataDone(bool ok) override {
    if (ok) link_->opened(*this);
  }
  void OnReadDone(bool ok) override {
    if (ok) return StartRead(&nothing_);
    link_->over(*this);
    RemoveHold();
  }
  void OnWriteDone(bool) override { link_->written(*this); }
  void OnDone(const grpc::Status& status) override {
    link_->ended(status);
    delete this;
  }

  bool open = false;  // the peer takes messages
  bool writing = false;
  bool over = false;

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
  waiting_bytes_ += weight(message);
  waiting_.push_back(std::move(message));
  while (waiting_.size() > kMessagesMax || (waiting_bytes_ > kUnsentBytesMax && waiting_.size() > 1)) {
    waiting_bytes_ -= weight(waiting_.front());
    waiting_.pop_front();
  }
  renew_channel();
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

void PeerLink::pump() {
  if (stream_ == nullptr || !stream_->open || stream_->writing || waiting_.empty()) return;
  wire::RaftBatch batch;
  for (std::size_t bytes = 0; bytes < kBatchBytes && !waiting_.empty(); waiting_.pop_front()) {
    RaftMessage& added = *batch.add_messages();
    added = raft::to_wire(waiting_.front());
    bytes += added.ByteSizeLong();
    waiting_bytes_ -= weight(waiting_.front());
  }
  stream_->write(std::move(batch));
}

// Lets go of the stream: what it is writing still goes out.
void PeerLink::retire() {
  Stream& stream = *std::exchange(stream_, nullptr);
  if (!stream.open) return stream.cancel();
  if (!stream.writing) stream.StartWritesDone();
}

void PeerLink::opened(Stream& stream) {
  const MutexLock lock{mutex_};
  stream.open = true;
  if (&stream != stream_) return stream.cancel();
  if (!trouble_.empty())
    spdlog::info("managers: manager is reachable again manager={} address={}", parts_.node_id, parts_.addr);
  trouble_.clear();
  pump();
}

void PeerLink::written(Stream& stream) {
  const MutexLock lock{mutex_};
  stream.writing = false;
  if (stream.over) return;
  if (&stream != stream_) return stream.StartWritesDone();
  pump();
  if (closed_ && !stream.writing) retire();
}

void PeerLink::over(Stream& stream) {
  const MutexLock lock{mutex_};
  stream.over = true;
  if (&stream != stream_) return;
  stream_ = nullptr;
  waiting_.clear();
  waiting_bytes_ = 0;
}

void PeerLink::ended(const grpc::Status& status) {
  const MutexLock lock{mutex_};
  if (status.ok() || closed_ || parts_.calls->ending()) return;
  const std::string why = refusal_of(status, parts_.addr).text;
  if (why != trouble_) spdlog::warn("managers: manager is not reachable manager={} error={:?}", parts_.node_id, why);
  trouble_ = why;
}

void PeerLink::close() {
  const MutexLock lock{mutex_};
  closed_ = true;
  if (stream_ != nullptr && !stream_->writing) retire();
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
