#include "actors/leader/membership_actor.h"

#include <spdlog/spdlog.h>

#include <caf/local_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <map>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/base/origin.h"
#include "actors/plan/node/membership.h"
#include "events/domain/node.h"

namespace skein {
namespace {

using Kind = plan::MembershipStep::Kind;

constexpr std::chrono::milliseconds kLookAgain{200};
constexpr std::chrono::seconds kHandOverTime{2};

struct MembershipState {
  static inline const char* name = "membership";
  MembershipArgs args;
  std::map<std::string, NodePtr, std::less<>> managers;    // nodes that are or are to be managers
  std::map<std::string, std::string, std::less<>> offers;  // by node
  std::uint64_t ticket = 0;                                // of the step under way
  bool busy = false;
  std::uint64_t generation = 0;  // of the timer
};

using MembershipSelf = MembershipActor::stateful_pointer<MembershipState>;

void note(MembershipSelf self, const NodePtr& node) {
  if (node->spec().role() == MANAGER || node->role() == MANAGER) {
    self->state.managers[node->id()] = node;
  } else {
    self->state.managers.erase(node->id());
  }
}

std::vector<plan::ManagerEntry> entries(const MembershipState& state) {
  std::map<std::string, plan::ManagerEntry> all;
  for (const auto& [id, node] : state.managers) {
    plan::ManagerEntry& entry = all[id];
    entry.wanted = node->spec().role();
    entry.role = node->role();
    entry.known_addr = node->manager().addr();
    if (const auto offer = state.offers.find(id); offer != state.offers.end()) entry.offer = offer->second;
  }
  const PeersPtr now = state.args.table->now();
  for (const PeerNow& peer : now->peers) {
    plan::ManagerEntry& entry = all[peer.id];
    entry.seat = peer.voter ? plan::ManagerEntry::Seat::voter : plan::ManagerEntry::Seat::learner;
    entry.addr = peer.addr;
    entry.reachable = peer.reachable;
    entry.caught_up = peer.caught_up;
    entry.filling = peer.id == state.args.node_id && now->filling;
  }
  std::vector<plan::ManagerEntry> list;
  for (auto& [id, entry] : all) {
    entry.id = id;
    list.push_back(std::move(entry));
  }
  return list;
}

void look_again(MembershipSelf self, std::chrono::milliseconds in) {
  self->delayed_send(self, in, MembershipTick{++self->state.generation});
}

// The role that goes with the step, for the same record.
Decision new_role(const MembershipState& state, const plan::MembershipStep& step) {
  const auto node = state.managers.find(step.node);
  if (node == state.managers.end() || step.kind == Kind::admit) return {};
  if (step.kind == Kind::move && node->second->role() != MANAGER) return {};
  Result<Decision> role = node::observe_role(*node->second, step.kind == Kind::remove ? WORKER : MANAGER, step.addr);
  return role ? std::move(*role) : Decision{};
}

raft::MembershipChange change_of(const MembershipState& state, const plan::MembershipStep& step) {
  using Change = raft::MembershipChange::Kind;
  if (step.kind == Kind::remove) return {Change::remove, step.node, {}};
  const PeersPtr now = state.args.table->now();
  const PeerNow* peer = now->find(step.node);
  const bool votes = step.kind == Kind::raise || (peer != nullptr && peer->voter);
  return {votes ? Change::add_voter : Change::add_learner, step.node, step.addr};
}

void change(MembershipSelf self, const plan::MembershipStep& step) {
  MembershipState& state = self->state;
  state.busy = true;
  auto decision = std::make_shared<Decision>(new_role(state, step));
  self->send(state.args.log.actor,
             ChangePeers{{++state.ticket, std::move(decision), own_origin("roster", state.args.node_id, 0),
                          Proposer{self}, state.args.log.term},
                         change_of(state, step)});
}

// A step that is none for Raft: it has the right peers, the log does not know.
void tell_node(MembershipSelf self, const plan::MembershipStep& step) {
  const auto decide = [step](const Node& node, const DecideContext&) {
    return step.kind == Kind::demote ? node::lose_manager(node) : node::observe_role(node, MANAGER, step.addr);
  };
  self->send(self->state.args.router,
             AskAggregate{step.node, Ask<Node>{decide, own_origin("roster", self->state.args.node_id, 0), {}},
                          Aggregate::node});
  look_again(self, kLookAgain);
}

void look(MembershipSelf self) {
  MembershipState& state = self->state;
  if (state.busy) return;
  const plan::MembershipStep step = plan::next_step(entries(state), state.args.node_id);
  if (step.kind == Kind::rest) return;
  if (step.kind == Kind::wait) return look_again(self, kLookAgain);
  spdlog::info("managers: changing Raft's membership step={} node={}", plan::name_of(step.kind), step.node);
  if (step.kind == Kind::hand_over) {
    self->send(state.args.log.actor, HandOver{});
    return look_again(self, kHandOverTime);
  }
  if (step.kind == Kind::demote || step.kind == Kind::note) return tell_node(self, step);
  change(self, step);
}

void on_result(MembershipSelf self, const ProposalResult& result) {
  MembershipState& state = self->state;
  if (!state.busy || result.ticket != state.ticket) return;
  state.busy = false;
  if (result.code != Errc::ok) spdlog::debug("managers: membership change refused reason={:?}", result.text);
  look_again(self, result.code == Errc::ok ? std::chrono::milliseconds{0} : kLookAgain);
}

void follow_for_membership(MembershipSelf self, const FoldedRecords& records) {
  for (const FoldedRecordPtr& record : *records)
    for (const auto& [change, spec] : record->changes) {
      if (change.kind != Aggregate::node) continue;
      note(self, std::get<NodePtr>(change.state));
      if (change.removed) self->state.managers.erase(change.id);
    }
  look(self);
}

MembershipActor::behavior_type membership(MembershipSelf self, const MembershipArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.args.seed.reset();
  for (const NodePtr& node : args.seed->nodes) note(self, node);
  look(self);
  return {
      [self](const FoldedRecords& records) { follow_for_membership(self, records); },
      [self](const ManagerOffer& offer) {
        self->state.offers[offer.node_id] = offer.addr;
        look(self);
      },
      [self](MembershipTick tick) {
        if (tick.generation == self->state.generation) look(self);
      },
      [self](const ProposalResult& result) { on_result(self, result); },
  };
}

}  // namespace

MembershipActor spawn_membership(caf::local_actor& parent, MembershipArgs args) {
  return parent.spawn(membership, std::move(args));
}

}  // namespace skein
