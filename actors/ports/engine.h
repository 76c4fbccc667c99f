// Engine: the port to the engine actor and the actors of standalone containers. No CAF here.
//
// Containers are named by LifecycleFacts::key. Threads: any. Only close() and the calls of ClaimRegistry block.
#pragma once
#include <optional>
#include <string>

#include "actors/ports/claim_registry.h"
#include "actors/ports/container_command.h"
#include "actors/ports/container_driver.h"

namespace skein {

class Engine : public ClaimRegistry {
 public:
  // Starts the actor of a stored container. The driver lives until close() has returned.
  virtual void adopt(LifecycleFacts facts, ContainerDriver& driver) = 0;
  // Starts the actor of a container that the caller creates next. The caller has its turn.
  virtual void add(const std::string& key, const std::string& id, ContainerDriver& driver) = 0;

  // Refused with not_found, which names `id`, if there is no such container.
  virtual CommandNumber submit(const std::string& key, const std::string& id, ContainerCommand command,
                               CommandCallbacks callbacks) = 0;
  // Answers a wait with `unavailable`. Other commands run to their end.
  virtual void cancel(const std::string& key, CommandNumber number) = 0;
  // `policy`: as the turn has left it; nullopt: the container was not created.
  virtual void end_turn(const std::string& key, std::optional<ContainerPolicy> policy) = 0;
  virtual void ended(const std::string& key, ContainerEnd end) = 0;

  // Refuses all unanswered and later commands. No step begins after it returns. Claims still work.
  virtual void close() = 0;
};

}  // namespace skein
