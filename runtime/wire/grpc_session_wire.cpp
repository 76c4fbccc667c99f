#include "runtime/wire/grpc_session_wire.h"

#include <optional>
#include <string>
#include <utility>

#include "events/base/check.h"
#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/live_calls.h"
#include "runtime/wire/send_line.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

constexpr int kSessionConnectMs = 10'000;  // the agent gives up sooner, unless its link may be slow

// Like the server's SessionStream: a read is always under way, and tells when the stream is over. Frees itself.
class SessionCall final : public grpc::ClientBidiReactor<wire::FromAgent, wire::ToAgent>,
                          public SendLine<wire::FromAgent>::Stream {
 public:
  SessionCall(std::string addr, const Credentials& mine, ToAgentSink told, std::shared_ptr<LiveCalls> calls)
      : addr_{std::move(addr)},
        told_{std::move(told)},
        calls_{std::move(calls)},
        stub_{wire::Session::NewStub(open_channel(addr_, kManagerForNodes, client_tls(mine), kSessionConnectMs))} {}

  enum class Way : unsigned char { direct, through_manager, for_node };

  FromAgentSink start(Way way, const std::string& node_id = {}) {
    const FromAgentSink sink = line_;  // this may be gone before start() returns
    say_versions(context_);
    entry_.emplace(*calls_, context_);
    if (way == Way::for_node) {
      context_.AddMetadata(kNodeKey, node_id);
      stub_->async()->AttendFor(&context_, this);
    } else if (way == Way::through_manager) {
      stub_->async()->AttendThrough(&context_, this);
    } else {
      stub_->async()->Attend(&context_, this);
    }
    AddHold();
    StartRead(&message_);
    StartCall();
    return sink;
  }

  void OnReadDone(bool ok) override {
    if (!ok) {
      notify_ = line_->close({});
      return;
    }
    told_->put(std::make_shared<wire::ToAgent>(std::move(message_)));
    message_.Clear();
    StartRead(&message_);
  }
  void OnWriteDone(bool) override { line_->written(); }
  void OnDone(const grpc::Status& status) override {
    const bool ours = notify_ && !notify_->text.empty();
    if (notify_ && !calls_->ending()) told_->end(ours ? *notify_ : refusal_of(status, addr_));
    delete this;
  }

 private:
  void write(const Outgoing<wire::FromAgent>& outgoing, grpc::WriteOptions options) override {
    CHECK(!outgoing.further_fields, "an agent sends only plain messages");
    StartWrite(outgoing.message.get(), options);
  }
  void finish(const Refusal&) override {
    StartWritesDone();
    RemoveHold();
  }
  void abort() override { context_.TryCancel(); }

  const std::string addr_;
  const ToAgentSink told_;
  const std::shared_ptr<LiveCalls> calls_;
  const std::unique_ptr<wire::Session::Stub> stub_;
  const std::shared_ptr<SendLine<wire::FromAgent>> line_ = std::make_shared<SendLine<wire::FromAgent>>(*this);
  grpc::ClientContext context_;
  std::optional<LiveCalls::Entry> entry_;
  wire::ToAgent message_;
  std::optional<Refusal> notify_;
};

class EndedSession final : public Sink<wire::FromAgent> {
 public:
  EndedSession(Sink<wire::ToAgent>& told, const Refusal& why) { told.end(why); }
  void put(std::shared_ptr<const wire::FromAgent>) override {}
  void end(const Refusal&) override {}
};

}  // namespace

GrpcSessionWire::GrpcSessionWire(CredentialsSource credentials)
    : credentials_{std::move(credentials)}, calls_{std::make_shared<LiveCalls>()} {}

GrpcSessionWire::~GrpcSessionWire() { calls_->end(); }

FromAgentSink GrpcSessionWire::dial(const std::string& addr, ToAgentSink told) {
  if (const auto why = refusal_.get()) return std::make_shared<EndedSession>(*told, *why);
  return (new SessionCall{addr, *credentials_(), std::move(told), calls_})->start(SessionCall::Way::direct);
}

FromAgentSink GrpcSessionWire::dial_through(const std::string& addr, ToAgentSink told) {
  if (refusal_.get()) return dial(addr, std::move(told));
  return (new SessionCall{addr, *credentials_(), std::move(told), calls_})->start(SessionCall::Way::through_manager);
}

FromAgentSink GrpcSessionWire::dial_for(const std::string& node_id, const std::string& addr, ToAgentSink told) {
  return (new SessionCall{addr, *credentials_(), std::move(told), calls_})->start(SessionCall::Way::for_node, node_id);
}

}  // namespace skein
