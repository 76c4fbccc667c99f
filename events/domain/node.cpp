#include "events/domain/node.h"

#include <algorithm>
#include <utility>

#include "events/domain/entry_label.h"
#include "events/domain/sequence.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/stamp.h"
#include "events/domain/tunnel.h"

namespace skein::node {
namespace {

constexpr std::int64_t kReadmitMaxNs = 86'400'000'000'000;

Decision one(Event event) {
  Decision decision;
  decision.events.push_back(std::move(event));
  return decision;
}

Refusal not_found(const Node& state, const std::string& asked_for) {
  return {Errc::not_found, "node " + (state.id().empty() ? asked_for : state.id()) + " not found"};
}

Result<void> validate(const NodeSpec& spec) {
  if (!NodeRole_IsValid(spec.role())) return Refusal{Errc::invalid, "invalid Role: must be worker or manager"};
  if (!NodeSpec::Availability_IsValid(spec.availability()))
    return Refusal{Errc::invalid, "invalid Availability: must be active, pause or drain"};
  return check_labels(spec.labels());
}

// A mistyped value could close the ports of all other nodes. The value that the node already has stays valid.
Result<void> check_switch_labels(const NodeSpec& before, const NodeSpec& spec) {
  for (const Label& label : spec.labels()) {
    const bool is_switch = label.key() == route::kEntryLabel || label.key() == tunnel::kRelayLabel;
    if (!is_switch || route::switch_in(label.value()).has_value()) continue;
    if (std::ranges::none_of(before.labels(), [&](const Label& had) { return same(had, label); }))
      return Refusal{Errc::invalid, "the label " + label.key() + " must be true or false"};
  }
  return {};
}

Result<void> check_demotion(const NodeFacts& facts) {
  if (facts.managers <= 1)
    return Refusal{Errc::failed_precondition, "attempting to demote the last manager of the swarm"};
  if (facts.in_raft && !facts.quorum_without)
    return Refusal{Errc::failed_precondition,
                   "can't remove member from the raft: this would result in a loss of quorum"};
  return {};
}

void set_manager(Node& state, NodeRole role, const std::string& addr) {
  state.set_role(role);
  state.clear_manager();
  if (role != MANAGER) return;
  state.mutable_manager()->set_addr(addr);
  state.mutable_manager()->set_reachable(true);
}

void fold(Node& state, const NodeStatus& status, const RecordHead& head) {
  const bool was_down = state.status().state() == NodeStatus::DOWN;
  const bool down = status.state() == NodeStatus::DOWN;
  if (down != was_down) state.set_down_since_ns(down ? head.at_ns : 0);
  *state.mutable_status() = status;
}

void fold(Node& state, const NodeSpecChanged& changed, const RecordHead& head) {
  *state.mutable_spec() = changed.spec();
  state.set_user_revision(head.index);
}

void fold(Node& state, const NodeJoined& joined, const RecordHead& head) {
  state.set_user_revision(head.index);
  *state.mutable_spec() = joined.spec();
  *state.mutable_description() = joined.description();
  state.mutable_status()->set_state(NodeStatus::UNKNOWN);  // until its first session
  state.mutable_status()->set_addr(joined.addr());
  set_manager(state, joined.role(), joined.manager_addr());
}

const AttachedContainer* find_attached(const Node& state, const std::string& id) {
  const auto& all = state.attached();
  const auto at = std::find_if(all.begin(), all.end(), [&](const AttachedContainer& one) { return one.id() == id; });
  return at == all.end() ? nullptr : &*at;
}

void fold(Node& state, const AttachedContainer& container) {
  auto& all = *state.mutable_attached();
  const auto at =
      std::lower_bound(all.begin(), all.end(), container, [](const auto& a, const auto& b) { return a.id() < b.id(); });
  const int position = static_cast<int>(at - all.begin());
  if (at != all.end() && at->id() == container.id()) all.erase(at);
  if (container.networks().empty()) return;
  *all.Add() = container;
  std::rotate(all.begin() + position, all.end() - 1, all.end());
}

}  // namespace

Event joined(const NodeId& id, NodeJoined joined) {
  joined.mutable_spec()->set_role(joined.role());
  Event event = event_for(id.str());
  *event.mutable_node_joined() = std::move(joined);
  return event;
}

Result<Decision> decide(const Node& state, const JoinNode& command, const DecideContext&) {
  if (state.revision() != 0) return Decision{};
  if (!is_object_id(command.node_id())) return Refusal{Errc::invalid, "invalid node id"};
  NodeJoined body;
  body.mutable_spec()->set_availability(command.availability());
  *body.mutable_description() = command.description();
  body.set_addr(command.addr());
  Event event = joined(NodeId{command.node_id()}, std::move(body));
  event.mutable_node_joined()->mutable_spec()->set_role(command.role());
  if (auto valid = validate(event.node_joined().spec()); !valid) return valid.refusal();
  return one(std::move(event));
}

Result<Decision> decide(const Node& state, const ReadmitNode& command, const DecideContext& context) {
  if (state.revision() == 0) return not_found(state, command.node_id());
  if (command.for_ns() <= 0 || command.for_ns() > kReadmitMaxNs)
    return Refusal{Errc::invalid, "a node can be readmitted for at most one day"};
  Event event = event_for(state.id());
  event.mutable_node_readmitted()->set_until_ns(context.now.ns + command.for_ns());
  return one(std::move(event));
}

Result<Decision> decide(const Node& state, const UpdateNode& command, const NodeFacts& facts, const DecideContext&) {
  if (auto valid = validate(command.spec()); !valid) return valid.refusal();
  if (state.revision() == 0) return not_found(state, command.node_id());
  if (auto valid = check_switch_labels(state.spec(), command.spec()); !valid) return valid.refusal();
  if (state.spec().role() == MANAGER && command.spec().role() == WORKER)
    if (auto allowed = check_demotion(facts); !allowed) return allowed.refusal();
  if (auto in_sequence = check_sequence(command.expected_revision(), state.user_revision(), state.revision());
      !in_sequence)
    return in_sequence.refusal();
  if (same(command.spec(), state.spec())) return Decision{};
  Event event = event_for(state.id());
  *event.mutable_node_spec_changed()->mutable_spec() = command.spec();
  return one(std::move(event));
}

Result<Decision> decide(const Node& state, const RemoveNode& command, const NodeFacts& facts, const DecideContext&) {
  if (state.revision() == 0) return not_found(state, command.node_id());
  if (facts.in_raft || state.role() == MANAGER) {
    return Refusal{Errc::failed_precondition,
                   "node " + state.id() +
                       " is a cluster manager and is a member of the raft cluster. It must be demoted to worker "
                       "before removal"};
  }
  const NodeStatus::State status = state.status().state();
  if (!command.force() && (status == NodeStatus::READY || status == NodeStatus::DISCONNECTED))
    return Refusal{Errc::failed_precondition, "node " + state.id() + " is not down and can't be removed"};
  Event event = event_for(state.id());
  event.mutable_node_removed();
  return one(std::move(event));
}

Result<Decision> decide(const Node& state, const DescribeNode& command, const DecideContext&) {
  if (state.revision() == 0) return not_found(state, command.node_id());
  if (same(command.description(), state.description())) return Decision{};
  Event event = event_for(state.id());
  *event.mutable_node_described()->mutable_description() = command.description();
  return one(std::move(event));
}

Result<Decision> decide(const Node& state, const SetNodeStatus& command, const DecideContext&) {
  if (state.revision() == 0) return not_found(state, command.node_id());
  NodeStatus as_logged = command.status();  // the log may have dropped these
  as_logged.set_reason(state.status().reason());
  *as_logged.mutable_warnings() = state.status().warnings();
  if (same(as_logged, state.status())) return Decision{};
  Event event = event_for(state.id());
  *event.mutable_node_status_changed()->mutable_status() = command.status();
  return one(std::move(event));
}

NodeRole acting_role(const Node& state) {
  return state.spec().role() == MANAGER || state.role() == MANAGER ? MANAGER : WORKER;
}

Result<Decision> address(const Node& state, const std::string& ingress_address) {
  if (state.revision() == 0) return not_found(state, state.id());
  if (state.ingress_address() == ingress_address) return Decision{};
  Event event = event_for(state.id());
  event.mutable_node_addressed()->set_ingress_address(ingress_address);
  return one(std::move(event));
}

Result<Decision> attach(const Node& state, const AttachedContainer& container) {
  if (state.revision() == 0) return not_found(state, state.id());
  const AttachedContainer* before = find_attached(state, container.id());
  const bool known = before == nullptr ? container.networks().empty() : same(*before, container);
  if (known) return Decision{};
  Event event = event_for(state.id());
  AttachedContainer& now = *event.mutable_node_container_attached()->mutable_container() = container;
  if (now.networks().empty()) now.set_name(before->name());
  return one(std::move(event));
}

Result<Decision> observe_role(const Node& state, NodeRole role, const std::string& manager_addr) {
  if (state.revision() == 0) return not_found(state, state.id());
  if (role == state.role() && (role == WORKER || manager_addr == state.manager().addr())) return Decision{};
  Event event = event_for(state.id());
  event.mutable_node_role_changed()->set_role(role);
  if (role == MANAGER) event.mutable_node_role_changed()->set_manager_addr(manager_addr);
  return one(std::move(event));
}

Result<Decision> lose_manager(const Node& state) {
  Result<Decision> decision = observe_role(state, WORKER, {});
  if (!decision || state.spec().role() == WORKER) return decision;
  Event event = event_for(state.id());
  *event.mutable_node_spec_changed()->mutable_spec() = state.spec();
  event.mutable_node_spec_changed()->mutable_spec()->set_role(WORKER);
  decision->events.push_back(std::move(event));
  return decision;
}

void evolve(Node& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kNodeJoined:
      stamp_created(state, event.id(), head);
      return fold(state, event.node_joined(), head);
    case Event::kNodeDescribed:
      *state.mutable_description() = event.node_described().description();
      break;
    case Event::kNodeSpecChanged:
      fold(state, event.node_spec_changed(), head);
      break;
    case Event::kNodeStatusChanged:
      fold(state, event.node_status_changed().status(), head);
      break;
    case Event::kNodeRoleChanged:
      set_manager(state, event.node_role_changed().role(), event.node_role_changed().manager_addr());
      break;
    case Event::kNodeReadmitted:
      state.set_readmit_until_ns(event.node_readmitted().until_ns());
      break;
    case Event::kNodeAddressed:
      state.set_ingress_address(event.node_addressed().ingress_address());
      break;
    case Event::kNodeTunnelSet:
      state.clear_tunnel();
      if (event.node_tunnel_set().has_tunnel()) *state.mutable_tunnel() = event.node_tunnel_set().tunnel();
      break;
    case Event::kNodeContainerAttached:
      fold(state, event.node_container_attached().container());
      break;
    case Event::kNodeRemoved:
      break;
    default:
      CHECK(false, "not an event of a node");
  }
  stamp_changed(state, head);
}

}  // namespace skein::node
