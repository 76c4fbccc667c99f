#include "actors/leader/watch_actor.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/plan/node/term_arrivals.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kGather{100};  // collects changes of the ring, which are many when a term begins

struct Listener {
  std::uint64_t session = 0;
  WatchListener node;
  bool attends = false;
};

struct WatchState {
  static inline const char* name = "watch";
  std::optional<plan::LivenessWatch> watch;
  std::optional<plan::TermArrivals> arrivals;
  std::map<std::string, Listener> listeners;  // by node
  bool gathering = false;
  std::uint64_t timer = 0;      // number of the current timer; older ones are ignored
  std::int64_t look_at_ns = 0;  // when it fires; 0: none is armed
};

using WatchSelf = WatchActor::stateful_pointer<WatchState>;

std::int64_t steady_ns(WatchSelf self) {
  return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count();
}

void give_orders(WatchSelf self) {
  for (plan::LivenessWatch::Order& order : self->state.watch->take_orders()) {
    auto message = std::make_shared<wire::ToAgent>();
    *message->mutable_watch_nodes() = std::move(order.watch);
    self->send(self->state.listeners.at(order.node_id).node, WatchOrder{std::move(message)});
  }
}

void arm(WatchSelf self) {
  WatchState& state = self->state;
  const std::int64_t at = state.watch->look_at_ns();
  if (at == 0 || (state.look_at_ns != 0 && state.look_at_ns <= at)) return;
  state.look_at_ns = at;
  self->delayed_send(self, std::chrono::nanoseconds{std::max<std::int64_t>(0, at - steady_ns(self))},
                     WatchTick{++state.timer});
}

void look(WatchSelf self) {
  WatchState& state = self->state;
  state.watch->look(steady_ns(self));
  for (const plan::LivenessWatch::Verdict& verdict : state.watch->take_verdicts()) {
    const Listener& listener = state.listeners.at(verdict.node_id);
    self->send(listener.node, MachineVerdict{listener.session, verdict.state, verdict.witnesses});
  }
  arm(self);
  if (state.watch->asks()) return give_orders(self);
  if (state.watch->has_orders() && !std::exchange(state.gathering, true))
    self->delayed_send(self, kGather, WatchTick{});
}

void note_arrival(WatchSelf self, const std::string& node_id) {
  if (!self->state.arrivals->arrived(node_id, steady_ns(self))) return;
  for (const auto& [id, listener] : self->state.listeners)
    if (!listener.attends) self->send(listener.node, OthersArrive{});
}

void on_node(WatchSelf self, const NodeStands& node) {
  WatchState& state = self->state;
  if (node.listener) {
    state.listeners[node.node_id] = {node.session, node.listener, node.now.attends};
    state.watch->set_node(node.node_id, node.now);
    if (node.now.attends) note_arrival(self, node.node_id);
  } else {
    state.watch->node_gone(node.node_id);
  }
  look(self);
  if (!node.listener) state.listeners.erase(node.node_id);
}

void on_tick(WatchSelf self, WatchTick tick) {
  WatchState& state = self->state;
  if (tick.timer == 0) {
    state.gathering = false;
    return give_orders(self);
  }
  if (tick.timer != state.timer) return;
  state.look_at_ns = 0;
  look(self);
}

WatchActor::behavior_type watch_behavior(WatchSelf self, const std::string& node_id,
                                         const std::set<std::string>& nodes) {
  crash_loudly(self);
  self->state.arrivals.emplace(nodes, steady_ns(self));
  self->state.watch.emplace(node_id);
  return {
      [self](const NodeStands& node) { on_node(self, node); },
      [self](const NodesFound& found) {
        self->state.watch->found(found.watcher, found.message->nodes_seen(), steady_ns(self));
        look(self);
      },
      [self](WatchTick tick) { on_tick(self, tick); },
  };
}

}  // namespace

WatchActor spawn_watch(caf::local_actor& parent, const std::string& node_id, const std::vector<NodePtr>& nodes) {
  std::set<std::string> ids;
  for (const NodePtr& node : nodes) ids.insert(node->id());
  return parent.spawn(watch_behavior, node_id, std::move(ids));
}

}  // namespace skein
