#include "actors/leader/networks_state.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "actors/base/origin.h"
#include "actors/plan/network/attached_addresses.h"
#include "actors/plan/network/attachments.h"
#include "events/domain/node.h"
#include "events/domain/task.h"
#include "events/domain/tunnel.h"

namespace skein::networks_actor {
namespace {

constexpr std::chrono::milliseconds kLookAtLeases{500};
constexpr std::int64_t kFormerTrust_ns = 15 * kSecondNs;  // by then a silent node is down

void ask_task(Self self, const Task& task, std::function<Result<Decision>(const Task&, const DecideContext&)> decide,
              const Origin& origin, Reply reply) {
  self->send(self->state.args.tasks,
             AskTask{task.service_id(), task.id(), {std::move(decide), origin, std::move(reply)}});
}

Result<void> give_node_address(Self self, const Node& node) {
  NetworksState& state = self->state;
  const Result<Addresses> given = state.book.give(node.id(), {state.news.ingress_id()}, false);
  if (!given) return given.refusal();
  self->send(state.args.aggregates,
             AskAggregate{node.id(),
                          Ask<Node>{[address = given->front().cidr](const Node& now, const DecideContext&) {
                                      return node::address(now, address);
                                    },
                                    own_origin("networks", state.args.node_id, node.revision()),
                                    {}},
                          Aggregate::node});
  return {};
}

void free_addresses(Self self, std::uint64_t known, std::int64_t now_ns) {
  NetworksState& state = self->state;
  if (!state.book.settle(known, now_ns)) return;
  attach_postponed(self);
  if (state.refused) self->send(std::exchange(state.refused, {}), PlaceNow{true});
  auto& waiting = state.unaddressed;
  while (!waiting.empty() && give_node_address(self, *state.nodes.at(*waiting.begin()))) waiting.erase(waiting.begin());
}

void release_drained(Self self, std::uint64_t known) {
  auto& draining = self->state.draining;
  for (auto at = draining.begin(); at != draining.end() && at->first <= known; at = draining.erase(at))
    self->send(at->second.task.listener, TaskDrained{at->second.task.task_id});
}

void end_former_trust(Self self, std::uint64_t known, std::int64_t now_ns) {
  NetworksState& state = self->state;
  if (state.trust_index == 0 || (known < state.trust_index && now_ns < state.trust_over_ns)) return;
  state.trust_index = 0;
  state.trust.clear_former_lans();
  state.news.set_trust(state.trust);
  if (!std::exchange(state.tell_queued, true)) self->send(self, TellNodes{});
}

std::int64_t end_of_new_lease(const NetworksState& state) {
  return state.args.world->clock->now().ns + std::chrono::nanoseconds{kDrainLease}.count();
}

}  // namespace

void assign(Self self, const AssignOnNetworks& request) {
  NetworksState& state = self->state;
  const std::vector<TaskNetwork> attached = plan::attachments_of(request.spec->spec(), state.news.ingress_id());
  const std::string& id = request.task->id();
  const Result<Addresses> given = state.book.give(id, plan::overlays_of(state.book, attached), true);
  if (!given) {
    ask_task(self, *request.task,
             [why = given.refusal().text](const Task& task, const DecideContext&) {
               return task::hold_back(task, {why, TaskStatus::LACKS_ADDRESS});
             },
             own_origin("scheduler", state.args.node_id, plan::next_step(request.task->revision())), {});
    state.refused = request.source;
    return self->send(request.source, NoAddress{id});
  }
  ask_task(
      self, *request.task,
      [node = NodeId{request.node_id}, networks = plan::with_addresses(attached, *given), generic = request.generic](
          const Task& task, const DecideContext&) { return task::assign(task, node, networks, generic); },
      request.origin,
      [me = NetworksActor{self}, id](const Outcome& outcome) {
        if (outcome.code() != 0) caf::anon_send(me, EndpointUnused{id});
      });
}

void give_virtual_ips(Self self, const WantVirtualIps& request) {
  NetworksState& state = self->state;
  const std::vector<TaskNetwork> attached = plan::attachments_of(*request.spec, state.news.ingress_id());
  const Result<Addresses> given = state.book.give(request.service_id, plan::overlays_of(state.book, attached), true);
  if (!given) return request.reply(given.refusal());
  std::vector<VirtualIp> out;
  for (const auto& address : *given) {
    VirtualIp& vip = out.emplace_back();
    vip.set_network_id(address.network_id);
    vip.set_addr(address.cidr);
  }
  request.reply(std::move(out));
}

void hold(Self self, const std::string& holder, const Addresses& addresses) {
  self->state.book.holds(holder, addresses, self->state.index, self->state.args.world->clock->now().ns);
}

// Every node needs an address on the ingress network, so that replies to connections which it forwarded return to it.
// An address from an earlier ingress network may not be valid in the current one.
void address_node(Self self, const Node& node) {
  NetworksState& state = self->state;
  const std::string& ingress = state.news.ingress_id();
  if (ingress.empty() || state.book.fits(ingress, node.ingress_address())) return;
  const Result<void> given = give_node_address(self, node);
  if (given) return void(state.unaddressed.erase(node.id()));
  if (state.unaddressed.empty())  // logged once, not for each of thousands of nodes
    spdlog::error(
        "networks: cannot assign an ingress address; this node and later ones cannot serve published ports node={} "
        "error={:?}",
        node.id(), given.refusal().text);
  state.unaddressed.insert(node.id());
}

void hold_node_address(Self self, const Node& node) {
  NetworksState& state = self->state;
  const std::string& ingress = state.news.ingress_id();
  if (state.book.fits(ingress, node.ingress_address())) hold(self, node.id(), {{ingress, node.ingress_address()}});
}

// Nodes hear of a change at different times. Until all have, they also accept what the former setting allowed.
void follow_trust(Self self, const ClusterSpec& spec) {
  NetworksState& state = self->state;
  MeshTrust& trust = state.trust;
  const std::vector<std::string> lans = tunnel::trusted_lans(spec);
  if (state.cluster && !std::ranges::equal(lans, trust.lans())) {
    *trust.mutable_former_lans() = trust.lans();
    state.trust_index = state.index;
    state.trust_over_ns = state.args.world->clock->now().ns + kFormerTrust_ns;
  }
  trust.mutable_lans()->Assign(lans.begin(), lans.end());
  trust.set_is_decided(tunnel::is_decided(spec));
  trust.set_link_mtu(tunnel::link_mtu(spec));
  state.news.set_trust(trust);
}

void add_draining(Self self, const DrainTask& task) {
  NetworksState& state = self->state;
  const auto lease_over_ns = task.index <= state.told ? std::optional{end_of_new_lease(state)} : std::nullopt;
  state.draining.insert({task.index, {task, lease_over_ns}});
  look_at_leases(self);
}

void begin_drain_leases(Self self, std::uint64_t told_before) {
  NetworksState& state = self->state;
  const std::int64_t over_ns = end_of_new_lease(state);
  for (auto at = state.draining.upper_bound(told_before); at != state.draining.end() && at->first <= state.told; ++at)
    at->second.lease_over_ns = over_ns;
}

void end_drain_leases(Self self) {
  const std::int64_t now_ns = self->state.args.world->clock->now().ns;
  std::erase_if(self->state.draining, [&](const auto& each) {
    const Draining& one = each.second;
    const bool is_over = one.lease_over_ns && *one.lease_over_ns <= now_ns;
    if (is_over) self->send(one.task.listener, TaskDrained{one.task.task_id});
    return is_over;
  });
}

void look_at_leases(Self self) {
  NetworksState& state = self->state;
  const std::uint64_t known = state.confirmations.all_true_to(state.told);
  const std::int64_t now_ns = state.args.world->clock->now().ns;
  free_addresses(self, known, now_ns);
  release_drained(self, known);
  end_former_trust(self, known, now_ns);
  const bool waits =
      state.book.has_quarantine() || !state.draining.empty() || state.news.has_joins() || state.trust_index != 0;
  if (!waits || std::exchange(state.look_queued, true)) return;
  self->delayed_send(self, kLookAtLeases, LookAtLeases{});
}

}  // namespace skein::networks_actor
