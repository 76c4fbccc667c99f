#include "actors/leader/networks_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/local_actor.hpp>
#include <chrono>

#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/leader/networks_state.h"
#include "actors/plan/network/attached_addresses.h"
#include "actors/plan/network/encoded_changes.h"
#include "actors/plan/network/freed_addresses.h"
#include "events/domain/cluster.h"
#include "events/domain/network.h"
#include "events/domain/node.h"
#include "events/domain/task_state.h"
#include "events/domain/tunnel.h"

namespace skein {
namespace networks_actor {
namespace {

constexpr std::chrono::minutes kLookAtKeys{10};

// ---- keys of encrypted networks ------------------------------------------------------------------------------------

// For IPsec, until an upgraded cluster uses the tunnel. Asked too often it changes nothing.
void renew_keys(Self self) {
  const NetworksState& state = self->state;
  if (!state.cluster || tunnel::is_decided(state.cluster->spec()) || !state.news.any_encrypted()) return;
  self->send(state.args.aggregates, ask_cluster({cluster::rotate_network_keys,
                                                 own_origin("networks", state.args.node_id, state.cluster->revision()),
                                                 {}}));
}

void follow_cluster(Self self, const ClusterPtr& cluster) {
  NetworksState& state = self->state;
  const bool same_keys = state.cluster && state.cluster->network_keys_at_ns() == cluster->network_keys_at_ns();
  follow_trust(self, cluster->spec());
  state.cluster = cluster;
  state.news.set_cluster(*cluster);
  if (same_keys) return;
  std::vector<NetworkKey> keys;
  for (const NetworkKeyRef& known : cluster->network_keys()) {
    const Result<Payload> key = state.args.world->payload(known.payload());
    if (!key) {
      spdlog::error("networks: cannot read encryption key number={} error={:?}", known.number(), key.refusal().text);
      continue;
    }
    NetworkKey& told = keys.emplace_back();
    told.set_number(known.number());
    told.set_key(key->data());
  }
  state.news.keys_are(std::move(keys));
}

// ---- following the log ---------------------------------------------------------------------------------------------

void follow_network(Self self, const NetworkPtr& network, bool removed) {
  NetworksState& state = self->state;
  if (removed) {
    if (network->spec().ingress()) state.unaddressed.clear();
    state.book.network_gone(network->id());
    return state.news.network_gone(network->id());
  }
  state.book.set_network(*network);
  state.news.set_network(network);
  if (network::is_encrypted(network->spec())) renew_keys(self);
  if (!network->spec().ingress()) return;
  for (const auto& [id, node] : state.nodes) hold_node_address(self, *node);
  for (const auto& [id, node] : state.nodes) address_node(self, *node);
}

bool is_down(const Node& node) { return node.status().state() == NodeStatus::DOWN; }  // nobody waits for it

bool has_just_failed(const NetworksState& state, const Node& node) {
  const auto before = state.nodes.find(node.id());
  return node::is_down_or_disconnected(node) && before != state.nodes.end() &&
         before->second->status().state() != node.status().state();
}

void follow_node(Self self, const NodePtr& now, bool removed) {
  NetworksState& state = self->state;
  const Node& node = *now;
  if (has_just_failed(state, node)) state.pacing.note_failure();
  if (removed) {
    follow_attached(self, node.id(), {});
    hold(self, node.id(), {});
    state.nodes.erase(node.id());
    state.listeners.erase(node.id());
    state.unaddressed.erase(node.id());
    state.attached.node_gone(node.id());
    state.postponed.erase(node.id());
    state.confirmations.gone(node.id());
    return state.news.node_gone(node.id());
  }
  follow_attached(self, node.id(), node.attached());
  state.nodes[node.id()] = now;
  state.news.set_node(node);
  if (is_down(node)) state.confirmations.gone(node.id());
  hold_node_address(self, node);
}

void follow_service(Self self, const Service& service, bool removed) {
  hold(self, service.id(), removed ? Addresses{} : plan::addresses_of(service));
  if (removed) return self->state.news.service_gone(service.id());
  self->state.news.set_service(service);
}

void follow_task(Self self, const Task& task, const SpecPtr& spec, bool removed) {
  if (task.networks().empty()) return;
  self->state.pacing.task_changed();
  if (task.desired() == TASK_RUNNING && is_terminal(task.status().state())) self->state.pacing.note_failure();
  const bool keeps_addresses = !removed && may_hold_resources(task) && self->state.news.has_task(task.id());
  if (!keeps_addresses) hold(self, task.id(), removed ? Addresses{} : plan::addresses_of(task));
  if (removed || !spec) return self->state.news.task_gone(task.id());
  self->state.news.set_task(task, *spec);
}

void follow(Self self, const FoldedChange& folded) {
  const Change& change = folded.change;
  if (const auto* cluster = std::get_if<ClusterPtr>(&change.state)) follow_cluster(self, *cluster);
  if (const auto* node = std::get_if<NodePtr>(&change.state)) {
    follow_node(self, *node, change.removed);
    if (!change.removed) address_node(self, **node);
  }
  if (const auto* service = std::get_if<ServicePtr>(&change.state)) follow_service(self, **service, change.removed);
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) follow_task(self, **task, folded.spec, change.removed);
}

void queue_news(Self self) {
  if (self->state.tell_queued) return;
  self->state.tell_queued = true;
  self->send(self, TellNodes{});  // behind what is in the mailbox already
}

void on_record(Self self, const FoldedRecord& record) {
  self->state.index = record.record->index();
  for (const FoldedChange& folded : record.changes)  // first what others are on
    if (folded.change.kind == Aggregate::network)
      follow_network(self, std::get<NetworkPtr>(folded.change.state), folded.change.removed);
  for (const FoldedChange& folded : record.changes) follow(self, folded);
  queue_news(self);
}

// ---- telling the nodes ---------------------------------------------------------------------------------------------

void note_told(NetworksState& state, const std::string& node_id, bool complete) {
  if (complete) state.confirmations.begins(node_id);
  state.confirmations.told(node_id, state.index);
}

void notify(Self self, plan::NetworkTelling telling) {
  NetworksState& state = self->state;
  for (const std::string& node_id : telling.node_ids) note_told(state, node_id, telling.complete);
  for (const auto& message : plan::network_messages(std::move(telling.parts), telling.complete, state.index))
    for (const std::string& node_id : telling.node_ids) self->send(state.listeners.at(node_id), NetworksTold{message});
}

// False: the next round may begin.
bool pause_after_round(Self self) {
  NetworksState& state = self->state;
  const auto pause_ns =
      state.pacing.next_pause_ns(state.confirmations.unconfirmed_in_round(), state.args.world->clock->steady_ns());
  if (!pause_ns) return false;
  state.tell_queued = true;
  self->delayed_send(self, std::chrono::nanoseconds{*pause_ns}, TellNodes{});
  return true;
}

void tell_nodes(Self self) {
  NetworksState& state = self->state;
  state.tell_queued = false;
  if (pause_after_round(self)) return;
  const std::int64_t now_ns = state.args.world->clock->steady_ns();
  const bool had_joins = state.news.has_joins();
  state.news.hold_joins(state.pacing.holds_joins(now_ns));
  state.confirmations.begin_round();
  std::size_t nodes = 0;
  for (plan::NetworkTelling& telling : state.news.take()) {
    nodes += telling.node_ids.size();
    notify(self, std::move(telling));
  }
  for (const NetworkListener& node : std::exchange(state.await_round, {})) self->send(node, NetworksTold{});
  state.pacing.round_sent(nodes, had_joins && !state.news.has_joins(), now_ns);
  begin_drain_leases(self, std::exchange(state.told, state.index));
  look_at_leases(self);
  pause_after_round(self);
}

void on_listener(Self self, const NodeListens& message) {
  self->state.listeners[message.node_id] = message.listener;
  self->state.news.listen(message.node_id, message.hello->held_tasks());
  queue_news(self);
}

// Kernels may still lead these to their last holders.
void remember_freed(Self self, const std::vector<plan::FreedAddress>& freed) {
  NetworksState& state = self->state;
  for (const plan::FreedAddress& one : freed) {
    const std::string& network = one.address.network_id.empty() ? state.news.ingress_id() : one.address.network_id;
    state.book.rests_since({network, one.address.cidr}, one.index, one.at_ns);
  }
}

void start(Self self, const NetworksArgs& args) {
  NetworksState& state = self->state;
  state.args = args;
  const LeaderSeed& seed = *args.seed;
  state.index = state.told = seed.index.value();
  if (seed.cluster) follow_cluster(self, seed.cluster);
  for (const NetworkPtr& network : seed.networks) follow_network(self, network, false);
  for (const NodePtr& node : seed.nodes) {
    follow_node(self, node, false);
    // What its kernel is true to, only it can say, in its next session.
    if (!is_down(*node)) state.confirmations.told(node->id(), state.index);
  }
  for (const ServicePtr& service : seed.services) follow_service(self, *service, false);
  std::vector<std::pair<std::int64_t, std::size_t>> by_age;  // so that addresses go on where they were
  for (std::size_t at = 0; at < seed.tasks.size(); ++at)
    if (const Task& task = *seed.tasks[at].first; !task.networks().empty() && may_hold_resources(task))
      by_age.emplace_back(task.created_at_ns(), at);
  std::ranges::sort(by_age);
  for (const auto& [created, at] : by_age) follow_task(self, *seed.tasks[at].first, seed.tasks[at].second, false);
  remember_freed(self, *seed.freed_addresses);
  state.book.leave_gaps();
  for (const NodePtr& node : seed.nodes) address_node(self, *node);  // when all that is taken is known
  state.args.seed.reset();
  self->send(self, LookAtKeys{});
}

NetworksActor::behavior_type networks(Self self, const NetworksArgs& args) {
  crash_loudly(self);
  start(self, args);
  return {
      [self](const FoldedRecords& records) {
        each_record(*records, [self](const FoldedRecord& record) { on_record(self, record); });
      },
      [self](const AssignOnNetworks& request) { assign(self, request); },
      [self](const WantVirtualIps& request) { give_virtual_ips(self, request); },
      [self](const EndpointUnused& unused) { self->state.book.put_back(unused.service_id); },
      [self](const NodeListens& message) { on_listener(self, message); },
      [self](const AwaitRound& message) {
        self->state.await_round.push_back(message.listener);
        queue_news(self);
      },
      [self](const NodeIsTrue& message) {
        self->state.confirmations.confirmed(message.node_id, message.index);
        look_at_leases(self);
      },
      [self](const DrainTask& task) { add_draining(self, task); },
      [self](const AttachContainers& all) { attach_all(self, all); },
      [self](TellNodes) { tell_nodes(self); },
      [self](LookAtKeys) {
        renew_keys(self);
        self->delayed_send(self, kLookAtKeys, LookAtKeys{});
      },
      [self](LookAtLeases) {
        self->state.look_queued = false;
        end_drain_leases(self);
        if (self->state.news.has_joins()) queue_news(self);
        look_at_leases(self);
      },
  };
}

}  // namespace
}  // namespace networks_actor

NetworksActor spawn_networks(caf::local_actor& parent, NetworksArgs args) {
  return parent.spawn(networks_actor::networks, std::move(args));
}

}  // namespace skein
