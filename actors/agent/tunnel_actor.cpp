#include "actors/agent/tunnel_actor.h"

#include <spdlog/spdlog.h>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/plan/network/tunnel_paths.h"

namespace skein {
namespace {

struct TunnelState {
  static inline const char* name = "tunnel";
  TunnelPort* port = nullptr;
  plan::TunnelPaths paths;
  std::shared_ptr<const SwarmNetworks> networks;
  OwnPathsTaker session;
  std::shared_ptr<const PathReport> report;  // the last one
  std::function<void(std::set<std::string>)> take_dead_paths;
  std::set<std::string> dead_paths;  // that it was given
  std::string error;
  bool is_ticking = false;
};

using TunnelSelf = TunnelActor::stateful_pointer<TunnelState>;

std::int64_t tunnel_time_ns(TunnelSelf self) {
  return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count();
}

void pass_to_tunnel_port(TunnelState& state) {
  if (auto wanted = state.paths.take_wanted()) state.port->want(std::move(wanted));
  if (auto datagrams = state.paths.take_datagrams(); !datagrams.empty()) state.port->send(std::move(datagrams));
}

void report_own_paths(TunnelSelf self) {
  if (self->state.session && self->state.report) self->send(self->state.session, OwnPaths{self->state.report});
}

void report_dead_paths(TunnelState& state, const PathReport& report) {
  std::set<std::string> dead;
  for (const TunnelPath& path : report.paths())
    if (path.state() == TunnelPath::DEAD) dead.insert(path.node_id());
  if (state.take_dead_paths && std::exchange(state.dead_paths, dead) != dead) state.take_dead_paths(std::move(dead));
}

void tick_tunnel(TunnelSelf self) {
  TunnelState& state = self->state;
  state.paths.tick(tunnel_time_ns(self));
  pass_to_tunnel_port(state);
  if (std::optional<PathReport> report = state.paths.take_report(tunnel_time_ns(self))) {
    report_dead_paths(state, *report);
    state.report = state.paths.is_on() ? std::make_shared<const PathReport>(*std::move(report)) : nullptr;
    report_own_paths(self);
  }
  state.is_ticking = state.paths.is_on();
  if (state.is_ticking) self->delayed_send(self, std::chrono::nanoseconds{plan::kTunnelTick_ns}, TunnelTick{});
}

// Successive states share their lists while only tasks change.
void follow_tunnel_networks(TunnelSelf self, const TunnelNetworks& told) {
  TunnelState& state = self->state;
  const std::shared_ptr<const SwarmNetworks> before = std::exchange(state.networks, told.state);
  if (before && &before->nodes() == &told.state->nodes()) return;
  state.paths.follow(plan::tunnel_map(*told.state, told.node_id), tunnel_time_ns(self));
  state.is_ticking ? pass_to_tunnel_port(state) : tick_tunnel(self);
}

void on_tunnel_seen(TunnelState& state, const TunnelSeen& seen) {
  if (std::exchange(state.error, seen.error) != seen.error && !seen.error.empty())
    spdlog::error("tunnel: cannot set it up, retrying error={:?}", seen.error);
  state.paths.on_seen(seen);
}

TunnelActor::behavior_type tunnel_behavior(TunnelSelf self, TunnelPort* port) {
  crash_loudly(self);
  self->state.port = port;
  const TunnelActor me{self};
  port->listen({[me](std::vector<TunnelDatagram> all) { caf::anon_send(me, TunnelHeard{std::move(all)}); },
                [me](std::shared_ptr<const TunnelSeen> seen) { caf::anon_send(me, TunnelLooked{std::move(seen)}); }});
  return {
      [self](const TunnelNetworks& told) { follow_tunnel_networks(self, told); },
      [self](const ReportPathsTo& to) {
        self->state.session = to.session;
        report_own_paths(self);
      },
      [self](const ReportDeadPathsTo& to) { self->state.take_dead_paths = to.take; },
      [self](const TunnelHeard& heard) {
        for (const TunnelDatagram& one : heard.datagrams) self->state.paths.on_datagram(one, tunnel_time_ns(self));
        pass_to_tunnel_port(self->state);
      },
      [self](const TunnelLooked& looked) { on_tunnel_seen(self->state, *looked.seen); },
      [self](TunnelTick) { tick_tunnel(self); },
  };
}

}  // namespace

TunnelActor spawn_tunnel(caf::actor_system& system, TunnelPort& port) {
  return system.spawn<caf::hidden>(tunnel_behavior, &port);  // NodeSystem does not wait for its end
}

}  // namespace skein
