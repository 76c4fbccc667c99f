// StandaloneContainers: the engine API's port to the containers of `docker run`, which belong to this node alone. The
// log has only their addresses on networks of the swarm: see
// docs/dev/decisions/0006-standalone-containers-stay-out-of-the-log.md.
//
// Is: creating them, commands for their lifecycle, and changes of their spec. Is not: what every running container has
// (live_containers.h, logs). Threads: any at once; all calls but submit() block. Errors: Docker's texts.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "runtime/containers/standalone_spec.h"

namespace skein {

// A container as it was when the caller's turn began. While `turn` lives, nobody else starts, changes or removes it.
struct ContainerTurn : ContainerRecord {
  std::shared_ptr<void> turn;
};

class StandaloneContainers {
 public:
  virtual ~StandaloneContainers() = default;
  // Returns the new container's id. Refused: the name is taken, the image is not here.
  virtual Result<std::string> create(StandaloneSpec spec) = 0;

  // Commands of one container run in the order of these calls. Dropping the result cancels a wait.
  [[nodiscard]] virtual std::shared_ptr<void> submit(const ContainerRecord& container, const ContainerCommand& command,
                                                     CommandCallbacks callbacks) = 0;
  Result<ContainerOutcome> run(const ContainerRecord& container, const ContainerCommand& command);

  // not_found: it was removed.
  virtual Result<ContainerTurn> take_turn(const ContainerRecord& container) = 0;
  // Other limits, or another restart policy.
  virtual Result<void> update(const ContainerTurn& container, StandaloneSpec spec) = 0;
  // Other networks (by id or name), options of endpoints or links, whether it runs or not. Refused: a network is not
  // there or not attachable; the container has the node's or another container's network.
  virtual Result<void> set_networks(const ContainerTurn& container, StandaloneSpec spec) = 0;
  // Takes the turn itself. Refused: another container has the name.
  virtual Result<void> rename(const ContainerRecord& container, const std::string& name) = 0;
};

}  // namespace skein
