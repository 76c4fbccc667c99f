#include "runtime/wire/swarm_services.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <utility>
#include <vector>

#include "events/base/epoch.h"
#include "runtime/grpc/status.h"
#include "runtime/grpc/unary_call.h"
#include "runtime/wire/agent_buffer.h"
#include "runtime/wire/send_line.h"
#include "runtime/wire/session_credit.h"

namespace skein {
namespace {

const Refusal kNoManager{Errc::unavailable, "this node is not a manager"};
const Refusal kLostWithOldCluster{
    Errc::removed,
    "this node joined after the backup from which the cluster was restored, or through a manager that was excluded by "
    "\"docker swarm init --force-new-cluster\", so it is not part of the new cluster"};

bool is_later(const IssuedAt& one, const IssuedAt& other) { return epoch_of(one.term) > epoch_of(other.term); }

// Only a manager of a new cluster can have issued the caller's certificate: it has taken the place of this one's. So a
// manager that was left behind learns it also from workers. `addr`: of the caller, if it is a manager.
void tell_if_replaced(const CallAuthorizer& authorizer, const PeerIdentity& caller, ManagerEndpoint& endpoint,
                      const std::string& addr) {
  const PeerIdentity own = authorizer.own();
  if (!is_later(caller.issued, own.issued)) return;
  raft::Message told;
  told.head.set_from(caller.node_id);
  told.head.set_to(own.node_id);
  told.head.set_term(caller.issued.term.value());
  RaftReplaced& replaced = *told.head.mutable_replaced();
  told.head.set_version(raft::kProtocolVersion);
  if (!addr.empty()) {
    RaftPeer& manager = *replaced.add_managers();
    manager.set_id(caller.node_id);
    manager.set_addr(addr);
  }
  endpoint.deliver({std::move(told)});
}

// Checks the batches of one manager and passes them on, from its stream and from its direct connection.
class RaftIntake {
 public:
  RaftIntake(const CallAuthorizer& authorizer, PeerIdentity caller, std::shared_ptr<ManagerEndpoint> endpoint)
      : authorizer_{authorizer}, caller_{std::move(caller)}, endpoint_{std::move(endpoint)} {}

  void hung_up() const { endpoint_->hung_up(caller_.node_id); }

  Result<void> take(wire::RaftBatch& batch) const {
    if (Result<void> good = authorizer_.still_good(caller_, WireCall::deliver); !good) return good;
    const bool asks_only = authorizer_.kind_of(caller_) == CallerKind::left_behind;
    std::vector<raft::Message> messages;
    messages.reserve(static_cast<std::size_t>(batch.messages_size()));
    for (RaftMessage& message : *batch.mutable_messages()) {
      if (message.from() != caller_.node_id)
        return Refusal{Errc::forbidden, "a manager can send only its own messages"};
      if (message.body_case() < RaftMessage::kSnapshotOffer)  // transfers of data have no clock
        if (Result<void> known = check_release(caller_.node_id, message.wall_ns()); !known) return known;
      if (asks_only && !is_of_older_cluster(message)) continue;
      messages.push_back(raft::from_wire(std::move(message)));
    }
    if (!messages.empty()) endpoint_->deliver(std::move(messages));
    return {};
  }

 private:
  // Raft answers it with what became of that cluster, and does nothing else.
  bool is_of_older_cluster(const RaftMessage& message) const {
    return message.term() != 0 && is_later(authorizer_.own().issued, {Term{message.term()}, {}});
  }

  const CallAuthorizer& authorizer_;
  const PeerIdentity caller_;
  const std::shared_ptr<ManagerEndpoint> endpoint_;
};

// After a refusal the sender returns to its stream, and gets the reason there. Only the stream says that the peer is
// gone. That is repeated after the last batch, which would otherwise count as a sign of life.
DirectOffer::Handlers direct_handlers(const RaftIntake& intake) {
  const auto take = [intake](const std::string& bytes) {
    wire::RaftBatch batch;
    return batch.ParseFromString(bytes) && intake.take(batch);
  };
  return {take, [intake] { intake.hung_up(); }};
}

// The next two free themselves when gRPC says that the call is over. A read is always under way while nothing else is,
// so a caller who goes, and a server that stops, show as a read that failed.
class RaftStream final : public grpc::ServerBidiReactor<wire::RaftBatch, wire::Delivered> {
 public:
  RaftStream(grpc::CallbackServerContext& context, const RaftIntake& intake, DirectServer& direct)
      : intake_{intake}, direct_{direct.offer(direct_handlers(intake))} {
    context.AddInitialMetadata(kDirectKey, direct_->ticket().text());
    StartSendInitialMetadata();
    StartRead(&batch_);
  }
  void OnReadDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::OK);
    if (Result<void> taken = intake_.take(batch_); !taken) return Finish(to_status(taken.refusal()));
    direct_->count_stream_batch();
    StartRead(&batch_);
  }
  // Not called when the stream ends as it should.
  void OnCancel() override {
    direct_->cancel();
    intake_.hung_up();
  }
  void OnDone() override {
    direct_->end_stream();
    delete this;
  }

 private:
  const RaftIntake intake_;
  const std::shared_ptr<DirectOffer> direct_;
  wire::RaftBatch batch_;
};

class SessionStream final : public SessionService::Reactor, public SendLine<wire::ToAgent>::Stream {
 public:
  // `call`: attend if the caller is the agent; submit if it is a manager, which checks the agent's certificate itself.
  SessionStream(const CallAuthorizer& authorizer, grpc::CallbackServerContext& context, PeerIdentity caller,
                WireCall call, const std::function<FromAgentSink(ToAgentSink)>& open)
      : authorizer_{authorizer}, context_{context}, caller_{std::move(caller)}, call_{call} {
    StartSendInitialMetadata();
    told_ = open(answers_);
    credit_->read();
  }
  void OnReadDone(bool ok) override {
    if (!ok) return close({Errc::unavailable, "the connection to node " + caller_.node_id + " was lost"});
    if (received_.Length() > SessionCredit::kMessageBytesMax)
      return close({Errc::exhausted, "a message of node " + caller_.node_id + " is too long"});
    wire::FromAgent message;
    if (!grpc::SerializationTraits<wire::FromAgent>::Deserialize(&received_, &message).ok())
      return close({Errc::unavailable, "a message of node " + caller_.node_id + " is damaged"});
    if (Result<void> good = may_say(message); !good)
      return close({call_ == WireCall::attend ? good.refusal().code : Errc::unavailable, good.refusal().text});
    told_->put(credit_->take(std::move(message)));
    credit_->read();
  }
  void OnCancel() override {
    if (credit_->gone()) close({Errc::unavailable, "the connection to node " + caller_.node_id + " was lost"});
  }
  void OnWriteDone(bool) override {
    sending_.Clear();
    answers_->written();
  }
  void OnDone() override { delete this; }

 private:
  // Whoever took a certificate that the node had before cannot make it the newest again.
  Result<void> may_say(const wire::FromAgent& message) const {
    if (message.has_hello())
      if (Result<void> known = check_release(caller_.node_id, message.wall_ns()); !known) {
        spdlog::warn("nodes: session refused reason={:?}", known.refusal().text);  // that node does not log it
        return known;
      }
    const TlsInfo& shown = message.hello().description().tls();
    const IssuedAt issued{Term{shown.issued_term()}, LogIndex{shown.issued_index()}};
    if (call_ == WireCall::attend && issued.noted() && authorizer_.revocations().is_superseded(caller_.node_id, issued))
      return may_call(WireCall::attend, CallerKind::superseded);
    return authorizer_.still_good(caller_, call_);
  }
  void write(const Outgoing<wire::ToAgent>& outgoing, grpc::WriteOptions options) override {
    has_answered_ = true;
    sending_ = buffer_for_agent(outgoing);
    StartWrite(&sending_, options);
  }
  void finish(const Refusal& why) override {
    credit_->stop();
    Finish(to_status(is_lost(why) ? kLostWithOldCluster : why));
  }
  // A leader knows every node that joined before its term. Whom it does not know joined managers that were left behind.
  bool is_lost(const Refusal& why) const {
    return call_ == WireCall::attend && why.code == Errc::not_found && caller_.issued.noted() &&
           is_later(authorizer_.own().issued, caller_.issued);
  }
  void abort() override { context_.TryCancel(); }
  void close(const Refusal& why) {
    if (const auto status = answers_->close(why)) has_answered_ ? told_->end(*status) : told_->cancel(*status);
  }

  const CallAuthorizer& authorizer_;
  grpc::CallbackServerContext& context_;
  const PeerIdentity caller_;
  const WireCall call_;
  const std::shared_ptr<SendLine<wire::ToAgent>> answers_ = std::make_shared<SendLine<wire::ToAgent>>(*this);
  FromAgentSink told_;
  std::atomic<bool> has_answered_ = false;
  grpc::ByteBuffer received_, sending_;
  const std::shared_ptr<SessionCredit> credit_ = std::make_shared<SessionCredit>([this] { StartRead(&received_); });
};

}  // namespace

grpc::ServerBidiReactor<wire::RaftBatch, wire::Delivered>* RaftService::Deliver(grpc::CallbackServerContext* context) {
  using Refused = RefusedStream<wire::RaftBatch, wire::Delivered>;
  std::shared_ptr<ManagerEndpoint> endpoint = endpoint_();
  if (!endpoint) return new Refused{kNoManager};
  Result<PeerIdentity> caller = authorizer_.admit(*context, WireCall::deliver);
  if (!caller) return new Refused{caller.refusal()};
  const auto said = context->client_metadata().find(kAddressKey);
  const std::string addr =
      said == context->client_metadata().end() ? "" : std::string{said->second.data(), said->second.size()};
  if (heard_ && !addr.empty()) heard_(caller->node_id, addr);
  tell_if_replaced(authorizer_, *caller, *endpoint, addr);
  return new RaftStream{*context, {authorizer_, *std::move(caller), std::move(endpoint)}, direct_};
}

grpc::ServerUnaryReactor* LeaderService::Submit(grpc::CallbackServerContext* context,
                                                const wire::ForwardedCommand* request, Outcome* reply) {
  auto* const call = new UnaryCall<Outcome>{reply};
  const auto answer = call->answer();
  const std::shared_ptr<ManagerEndpoint> endpoint = endpoint_();
  const Result<PeerIdentity> caller = authorizer_.admit(*context, WireCall::submit);
  if (!caller) {
    answer(caller.refusal());
  } else if (!endpoint) {
    answer(kNoManager);
  } else {
    Caller user{request->principal(), request->via(), request->reason(), request->acting_as()};
    user.node_id = caller->node_id;
    endpoint->take_forwarded(request->command(), user, [answer](const Outcome& outcome) { answer(outcome); });
  }
  return call;
}

SessionService::Reactor* SessionService::attend(grpc::CallbackServerContext& context, bool pass_on) {
  using Refused = RefusedStream<grpc::ByteBuffer, grpc::ByteBuffer>;
  const std::shared_ptr<ManagerEndpoint> endpoint = endpoint_();
  if (!endpoint) return new Refused{kNoManager};
  const Result<PeerIdentity> caller = authorizer_.admit(context, WireCall::attend);
  if (!caller) return new Refused{caller.refusal()};
  tell_if_replaced(authorizer_, *caller, *endpoint, {});
  const std::string leader = pass_on ? endpoint->other_leader() : std::string{};
  const auto open = [&](ToAgentSink answers) {
    return leader.empty() ? endpoint->attend(caller->node_id, std::move(answers))
                          : to_leader_.dial_for(caller->node_id, leader, std::move(answers));
  };
  return new SessionStream{authorizer_, context, *caller, WireCall::attend, open};
}

// A refusal of the calling manager is passed on as "unavailable": the agent must not take it for its own removal.
SessionService::Reactor* SessionService::AttendFor(grpc::CallbackServerContext* context) {
  using Refused = RefusedStream<grpc::ByteBuffer, grpc::ByteBuffer>;
  const std::shared_ptr<ManagerEndpoint> endpoint = endpoint_();
  if (!endpoint) return new Refused{kNoManager};
  const Result<PeerIdentity> caller = authorizer_.admit(*context, WireCall::submit);
  if (!caller) return new Refused{{Errc::unavailable, caller.refusal().text}};
  const auto node = context->client_metadata().find(kNodeKey);
  if (node == context->client_metadata().end()) return new Refused{{Errc::invalid, "the call names no node"}};
  const auto open = [&](ToAgentSink answers) {
    return endpoint->attend({node->second.data(), node->second.size()}, std::move(answers));
  };
  return new SessionStream{authorizer_, *context, *caller, WireCall::submit, open};
}

}  // namespace skein
