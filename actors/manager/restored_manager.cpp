#include "actors/manager/restored_manager.h"

#include <utility>

#include "actors/plan/node/restore_rules.h"
#include "events/raft/membership.h"

namespace skein {
namespace {

RaftPeer voter_at(const std::string& node_id, const std::string& addr) {
  RaftPeer peer;
  peer.set_id(node_id);
  peer.set_addr(addr);
  return peer;
}

Result<void> store_restored_state(EventLog& log, HardState state, Term term) {
  state.term = term;
  state.voted_for.clear();
  AppendGroup group;
  group.hard_state = std::move(state);
  return log.append(group);
}

class UnconfirmedSink final : public Sink<wire::ToAgent> {
 public:
  UnconfirmedSink(ToAgentSink to, std::function<bool()> gives_way)
      : to_{std::move(to)}, gives_way_{std::move(gives_way)} {}

  void put(std::shared_ptr<const wire::ToAgent> message) override { to_->put(marked(std::move(message))); }
  void put_all(std::vector<Outgoing<wire::ToAgent>> messages) override {
    for (Outgoing<wire::ToAgent>& each : messages) each.message = marked(std::move(each.message));
    to_->put_all(std::move(messages));
  }
  void end(const Refusal& why) override { to_->end(why); }

 private:
  std::shared_ptr<const wire::ToAgent> marked(std::shared_ptr<const wire::ToAgent> message) const {
    if (!(message->has_welcome() || message->has_news()) || !gives_way_()) return message;
    auto copy = std::make_shared<wire::ToAgent>(*message);
    if (copy->has_welcome()) copy->mutable_welcome()->set_unconfirmed(true);
    if (copy->has_news()) copy->mutable_news()->set_unconfirmed(true);
    return copy;
  }

  const ToAgentSink to_;
  const std::function<bool()> gives_way_;
};

class UnconfirmedEndpoint final : public ManagerEndpoint {
 public:
  UnconfirmedEndpoint(std::shared_ptr<ManagerEndpoint> inner, std::function<bool()> gives_way)
      : inner_{std::move(inner)}, gives_way_{std::move(gives_way)} {}

  void deliver(std::vector<raft::Message> messages) override { inner_->deliver(std::move(messages)); }
  void hung_up(const std::string& node_id) override { inner_->hung_up(node_id); }
  void take_forwarded(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) override {
    inner_->take_forwarded(std::move(command), caller, std::move(reply));
  }
  FromAgentSink attend(const std::string& node_id, ToAgentSink answers) override {
    return inner_->attend(node_id, std::make_shared<UnconfirmedSink>(std::move(answers), gives_way_));
  }
  std::string other_leader() const override { return inner_->other_leader(); }

 private:
  const std::shared_ptr<ManagerEndpoint> inner_;
  const std::function<bool()> gives_way_;
};

}  // namespace

std::vector<RaftPeer> managers_in(const EventLog& log) {
  const std::string known = log.hard_state().membership;
  return known.empty() ? std::vector<RaftPeer>{} : raft::MembershipHistory::parse(known).now().peers();
}

Result<Term> continue_apart(EventLog& log, const std::string& node_id, const std::string& addr, WallTime now) {
  HardState state = log.hard_state();
  const Term term = plan::term_after_restore(state.term, now);
  state.membership = raft::MembershipHistory{raft::Membership{{voter_at(node_id, addr)}}}.serialized();
  if (Result<void> stored = store_restored_state(log, std::move(state), term); !stored) return stored.refusal();
  return term;
}

Result<void> prepare_replacement(EventLog& log, const std::vector<wire::ManagerAddress>& former, WallTime now) {
  HardState state = log.hard_state();
  raft::Membership members{managers_in(log)};
  for (const wire::ManagerAddress& manager : former) {
    if (members.has(manager.node_id())) continue;
    members.set(voter_at(manager.node_id(), manager.addr()));
    state.membership = raft::MembershipHistory{members}.serialized();
  }
  const Term term = plan::term_after_all_epochs(state.term, now);
  return store_restored_state(log, std::move(state), term);
}

std::shared_ptr<ManagerEndpoint> unconfirmed_endpoint(std::shared_ptr<ManagerEndpoint> endpoint,
                                                      std::function<bool()> gives_way) {
  if (!endpoint) return nullptr;
  return std::make_shared<UnconfirmedEndpoint>(std::move(endpoint), std::move(gives_way));
}

}  // namespace skein
