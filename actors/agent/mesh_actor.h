// The mesh actor: this node's wanted network, made true by difference.
//
// stands for   the kernel's networking objects of this node that are ours
// receives     MeshAttach    from a runner: a sandbox for its task; answered SandboxReady once the kernel has it
//              MeshServe     from a runner: balance to it, or no more; answered SandboxQuiet (if it named itself) once
//                            the kernel is true to it
//              MeshAttachStandalone  a sandbox for a standalone container, which stays when the swarm changes
//              MeshDetach    from a runner, or for a standalone container: its sandbox goes
//              MeshSync      from a thread that waits for the kernel
//              MeshSwarm     the tasks' sandboxes and the swarm's networks are replaced
//              MeshDeadPaths from the tunnel actor: the nodes whose tasks get no new connections from here
//              NetworkChangesFor  from the session: the swarm's networks, as the leader tells of them; folded when the
//                            kernel is made true to them, so that many changes cost as much as one
//              MeshApply     from itself: wants have gathered (or it is time to look again), make the kernel true
// sends        SandboxReady, SandboxQuiet
// supervised   by the root; blocking, so detached in production. It lives as long as the daemon
// restarts as  what runners ask for again; the plane reads what the kernel has, so nothing is torn down in between
// invariants   one apply for all that was asked meanwhile, except that many new sandboxes are made in groups that
//              double; what could not be made true is tried again every kMeshRetry, or less often if that is
//              slow, and in a swarm the plane sweeps at least every kMeshSweep (a sweep over a right kernel
//              writes nothing). A sandbox is ready when it is on all its networks, and refused if that takes longer
//              than kMeshPatience
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/node_messages.h"

namespace caf {
class actor_system;
}

namespace skein {

inline constexpr std::chrono::milliseconds kMeshRetry{1000};
inline constexpr std::chrono::seconds kMeshSweep{30};
inline constexpr std::chrono::seconds kMeshPatience{30};

struct MeshArgs {
  NetworkPlane* plane = nullptr;     // outlives the actor system
  std::vector<WantedSandbox> found;  // of containers an earlier life left running: wanted until detached
  bool detached = true;
  std::string node_id = {};                            // this node, as the network state knows it
  std::function<void(std::uint64_t)> on_true_to = {};  // told when the kernel is true to another index of the log
  std::function<void(const std::shared_ptr<const SwarmNetworks>&)> on_state =
      {};                                      // told what is wanted, before it is so
  std::vector<WantedSandbox> standalone = {};  // like `found`
  bool is_in_swarm = true;                     // otherwise it changes nothing until it is asked to
  // Like on_state, with this node's id; also told the stored state while no leader is heard.
  std::function<void(const std::string&, const std::shared_ptr<const SwarmNetworks>&)> on_nodes = {};
};

MeshActor spawn_mesh(caf::actor_system& system, MeshArgs args);

}  // namespace skein
