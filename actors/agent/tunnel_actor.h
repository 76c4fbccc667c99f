// The tunnel actor: this node's WireGuard devices, and the way by which it sends to each other node.
//
// stands for   plan::TunnelPaths
// receives     TunnelNetworks  from the mesh: the nodes, as the leader has last told of them
//              ReportPathsTo   from the node: its session has begun or ended
//              TunnelHeard, TunnelLooked   from the port: probes and their answers; what the kernel has
//              TunnelTick      from itself, while the node is in the tunnel
// sends        OwnPaths to the session; devices, routes and probes to the port
// supervised   by the root. It lives as long as the daemon, and needs no leader
// restarts as  empty: devices and routes stay in the kernel until probes find better ones
// invariants   without a tunnel, it has no timer
#pragma once
#include "actors/base/tunnel_messages.h"

namespace caf {
class actor_system;
}

namespace skein {

TunnelActor spawn_tunnel(caf::actor_system& system, TunnelPort& port);  // `port` outlives the actor

}  // namespace skein
