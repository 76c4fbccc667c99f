// NodeActors::Shared: what NodeActors and the NodeSystem that runs in it both use. Private to those two.
#pragma once
#include <caf/actor_system.hpp>
#include <memory>
#include <mutex>
#include <utility>

#include "actors/base/caf_system.h"
#include "actors/base/node_messages.h"
#include "actors/base/tunnel_messages.h"
#include "actors/engine/engine_client.h"
#include "actors/node_actors.h"

namespace skein {

// The functions of NodeActors that need a swarm.
class SwarmAttachments {
 public:
  virtual ~SwarmAttachments() = default;
  virtual Result<std::vector<TaskNetwork>> join_networks(const AttachedContainer& container) = 0;
  virtual std::vector<Network> node_networks_of(const TaskId& container) const = 0;
  virtual void set_aliases(const AttachedContainer& container) = 0;
  virtual void leave_networks(const TaskId& container) = 0;
};

class NodeActors::Shared {
 public:
  std::shared_ptr<SwarmAttachments> swarm() const {
    const std::lock_guard lock{mutex_};
    return swarm_.lock();
  }
  void set_swarm(std::weak_ptr<SwarmAttachments> swarm) {
    const std::lock_guard lock{mutex_};
    swarm_ = std::move(swarm);
  }
  std::shared_ptr<const SwarmNetworks> networks() const {
    const std::lock_guard lock{mutex_};
    return networks_;
  }
  void set_networks(std::shared_ptr<const SwarmNetworks> networks) {
    const std::lock_guard lock{mutex_};
    networks_.swap(networks);
  }

  SystemConfig config;
  caf::actor_system system{config};
  EngineActor engine;
  std::unique_ptr<EngineClient> client;
  MeshActor mesh;                                            // set once, by start_mesh()
  TunnelActor tunnel;                                        // likewise; may be null
  std::function<std::vector<AttachedContainer>()> attached;  // likewise

 private:
  mutable std::mutex mutex_;  // guards both pointers, which threads of the API read
  std::weak_ptr<SwarmAttachments> swarm_;
  std::shared_ptr<const SwarmNetworks> networks_;
};

}  // namespace skein
