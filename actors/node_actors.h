// NodeActors: the actor system of a daemon, with the actors that live as long as it does, in a swarm or not: the engine
// with its containers, the mesh and the tunnel. NodeSystem adds the actors of a swarm to it.
//
// The last two alone change the kernel's networking. Threads: any but an actor's.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "actors/ports/engine.h"
#include "actors/ports/network_plane.h"
#include "events/proto/wire.pb.h"

namespace skein {

class Clock;
class TunnelPort;
class VolumeStore;

class NodeActors {
 public:
  struct MeshParts {
    NetworkPlane* plane = nullptr;                                  // lives until stop_mesh() has returned
    std::vector<WantedSandbox> of_standalone = {}, of_tasks = {};   // of the containers that have processes
    std::function<std::vector<AttachedContainer>()> attached = {};  // standalone ones on networks of the swarm
    std::string node_id = {};      // in the swarm whose networks the plane has stored; a locked manager keeps those
    TunnelPort* tunnel = nullptr;  // like `plane`; null: this node has none
  };

  NodeActors();
  ~NodeActors();  // REQUIRES that no NodeSystem runs
  NodeActors(const NodeActors&) = delete;
  NodeActors& operator=(const NodeActors&) = delete;

  Engine& engine();

  // Once, before any call below. The kernel is not changed until one of them asks for it.
  void start_mesh(MeshParts parts);
  void stop_mesh();

  // The sandbox of a standalone container. Blocks until the kernel has it.
  Result<SandboxSeen> attach(const WantedSandbox& sandbox);
  void detach(const TaskId& container);
  // Compares the kernel with what is wanted, the node's own networks included, and corrects it. Blocks.
  Result<void> apply_networks();
  void apply_networks_soon();
  Result<void> wait_for_networks();  // until the kernel has the changes that were asked for before
  // Removes the networks of a swarm that was left, and the sandboxes of its tasks. Blocks.
  Result<void> clear_swarm_networks();

  // Asks the leader for a standalone container's networks of the swarm, and returns them by id with its addresses.
  // They replace those that it had. Blocks. Refused: a network is missing, not attachable or full; no leader answers.
  Result<std::vector<TaskNetwork>> join_networks(const AttachedContainer& container);
  std::vector<Network> node_networks_of(const TaskId& container) const;  // those of them that are not overlays
  void set_aliases(const AttachedContainer& container);                  // does not wait for the leader
  void leave_networks(const TaskId& container);
  bool is_in_swarm() const;
  // The swarm's networks that this node takes part in, as the leader last sent them. Null: none yet.
  std::shared_ptr<const SwarmNetworks> swarm_networks() const;

  // For a node that shuts down, has no NodeSystem and has stopped its containers: sends the last changes of its volumes
  // to their copies. Blocks until they have them, or cannot get them, or `goes_on`, called each second, returns false.
  void send_last_changes(const std::string& node_id, VolumeStore& store, const Clock& clock,
                         const std::function<bool()>& goes_on);

  class Shared;  // actors/node_actors_shared.h
  const std::shared_ptr<Shared>& shared() const { return shared_; }

 private:
  std::shared_ptr<Shared> shared_;
};

}  // namespace skein
