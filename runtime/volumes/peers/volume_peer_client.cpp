#include "runtime/volumes/peers/volume_peer_client.h"

#include <future>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "events/proto/volume_peers.grpc.pb.h"
#include "runtime/system/gate.h"
#include "runtime/system/host_address.h"
#include "runtime/system/watcher.h"
#include "runtime/volumes/peers/part_stream.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/grpc_log.h"

namespace skein {
namespace {

constexpr std::int64_t kUnusedChannelMs = 60'000;

Refusal peer_client_stopped() { return {Errc::unavailable, "this node is stopping, or is in no swarm"}; }

class OutgoingParts final : public grpc::ClientBidiReactor<TransferPart, TransferPart>, public PartStream {
 public:
  // Reads to the end of the stream. False: stopped, or the deadline has passed.
  bool drain(const Wakeup& stopped, std::chrono::steady_clock::time_point deadline) {
    for (Step step = reading; step != Step::failed; step = reading) {
      if (step != Step::pending) read();
      if (!wait(stopped, deadline)) return false;
    }
    return true;
  }
  // REQUIRES: the stream has ended or was cancelled.
  grpc::Status finish() {
    std::future<grpc::Status> status = ended_.get_future();
    RemoveHold();
    return status.get();
  }

 private:
  void start_read() override { StartRead(&incoming); }
  void start_write() override { StartWrite(&outgoing); }
  void OnReadDone(bool ok) override { complete(reading, ok); }
  void OnWriteDone(bool ok) override { complete(writing, ok); }
  void OnDone(const grpc::Status& status) override {
    std::promise<grpc::Status> ended = std::move(ended_);  // the waiter destroys this object
    ended.set_value(status);
  }

  std::promise<grpc::Status> ended_;
};

}  // namespace

struct VolumePeerClient::State {
  struct Kept {
    std::shared_ptr<const Credentials> credentials;
    std::shared_ptr<grpc::Channel> channel;
    bool was_used = true;  // since the last look for unused ones
  };
  using Key = std::pair<std::string, std::string>;  // node id and host

  std::string address_of(const VolumePeer& peer) const { return join_host_port(peer.host, std::to_string(port)); }
  std::shared_ptr<grpc::Channel> open(const VolumePeer& peer, const Credentials& mine) const {
    return open_channel(address_of(peer), peer.node_id, client_tls(mine));
  }
  std::shared_ptr<grpc::Channel> kept_channel(const VolumePeer& peer, const std::shared_ptr<const Credentials>& mine);
  void close_unused_later();

  const CredentialsSource credentials;
  const int port;
  Wakeup stopped = {};
  Gate gate = {};
  // The event loop owns these three.
  std::map<Key, Kept> channels = {};
  std::set<grpc::ClientContext*> greetings = {};
  bool has_timer = false;
  Watcher watcher = {};
};

std::shared_ptr<grpc::Channel> VolumePeerClient::State::kept_channel(const VolumePeer& peer,
                                                                     const std::shared_ptr<const Credentials>& mine) {
  Kept& kept = channels[{peer.node_id, peer.host}];
  if (kept.credentials != mine) kept = {mine, open(peer, *mine)};
  kept.was_used = true;
  close_unused_later();
  return kept.channel;
}

void VolumePeerClient::State::close_unused_later() {
  if (channels.empty() || std::exchange(has_timer, true)) return;
  watcher.after(kUnusedChannelMs, [this] {
    has_timer = false;
    std::erase_if(channels, [](const auto& entry) { return !entry.second.was_used; });
    for (auto& entry : channels) entry.second.was_used = false;
    close_unused_later();
  });
}

VolumePeerClient::VolumePeerClient(CredentialsSource credentials, int port)
    : state_{new State{std::move(credentials), port}} {}

VolumePeerClient::~VolumePeerClient() { stop(); }

// A channel is dropped after a failure, because TCP repeats a lost segment ever more rarely.
Result<VolumeGreetingReply> VolumePeerClient::greet(const VolumePeer& peer, const VolumeGreeting& greeting,
                                                    std::chrono::nanoseconds timeout) {
  const Gate::Pass pass = state_->gate.enter();
  const auto mine = pass ? state_->credentials() : nullptr;
  if (!mine) return peer_client_stopped();
  limit_grpc_log();
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  std::shared_ptr<grpc::Channel> channel;
  Watcher::call([&] {
    channel = state_->kept_channel(peer, mine);
    state_->greetings.insert(&context);
  });
  if (state_->gate.is_closed()) context.TryCancel();
  VolumeGreetingReply reply;
  const grpc::Status status = VolumePeers::NewStub(channel)->Greet(&context, greeting, &reply);
  Watcher::call([&] {
    state_->greetings.erase(&context);
    const auto kept = state_->channels.find({peer.node_id, peer.host});
    const bool is_unanswered = !status.ok() && status.error_details().empty();
    if (is_unanswered && kept != state_->channels.end() && kept->second.channel == channel)
      state_->channels.erase(kept);
  });
  if (!status.ok()) return refusal_of(status, state_->address_of(peer));
  return reply;
}

Result<void> VolumePeerClient::transfer(const VolumePeer& peer, const TransferPart& first,
                                        const TransferProgram& program) {
  const Gate::Pass pass = state_->gate.enter();
  const auto mine = pass ? state_->credentials() : nullptr;
  if (!mine) return peer_client_stopped();
  limit_grpc_log();
  const auto stub = VolumePeers::NewStub(state_->open(peer, *mine));
  grpc::ClientContext context;
  OutgoingParts stream;
  if (stream.changed.fd() < 0) return Refusal{Errc::exhausted, "the daemon has too many open files"};
  stub->async()->Transfer(&context, &stream);
  stream.AddHold();
  stream.outgoing = first;
  stream.write();
  stream.StartCall();
  const JoinedEnd end = join_program(stream, program, state_->stopped);
  const bool has_status =
      (end.result || end.is_cut) && stream.drain(state_->stopped, std::chrono::steady_clock::now() + program.idle_max);
  if (!has_status) context.TryCancel();
  const grpc::Status status = stream.finish();
  if (!end.result && !end.is_cut) return end.result;
  if (status.ok()) return end.result;
  Refusal refusal = refusal_of(status, state_->address_of(peer));
  if (refusal.code == Errc::fault && !end.errors.empty()) refusal.text += "; " + end.errors;
  return refusal;
}

void VolumePeerClient::stop() {
  state_->gate.refuse();
  state_->stopped.signal();
  Watcher::call([this] {
    for (grpc::ClientContext* context : state_->greetings) context->TryCancel();
  });
  state_->gate.close();
  state_->watcher.close();
  Watcher::call([this] { state_->channels.clear(); });
}

}  // namespace skein
