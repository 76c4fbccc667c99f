// EngineClient: the port Engine, as messages to the engine actor. The actor outlives all calls.
#pragma once
#include <atomic>
#include <utility>

#include "actors/engine/engine_messages.h"
#include "actors/ports/engine.h"

namespace skein {

class EngineClient final : public Engine {
 public:
  explicit EngineClient(EngineActor actor) : actor_{std::move(actor)} {}

  void use(const NodeResource& resource, const std::string& user) override;
  std::vector<NodeResource> release(const std::string& user) override;
  ResourceLock lock(const NodeResource& resource) override { return take_lock(resource, false); }
  ResourceLock lock_unused(const NodeResource& resource) override { return take_lock(resource, true); }
  Result<void> claim_name(const std::string& name, const std::string& container) override;
  void release_name(const std::string& name, const std::string& container) override;
  Result<void> claim_addresses(const std::string& container, const AddressChooser& choose) override;
  void set_addresses(const std::string& container, std::vector<NetworkAddress> addresses) override;

  void adopt(LifecycleFacts facts, ContainerDriver& driver) override;
  void add(const std::string& key, const std::string& id, ContainerDriver& driver) override;
  CommandNumber submit(const std::string& key, const std::string& id, ContainerCommand command,
                       CommandCallbacks callbacks) override;
  void cancel(const std::string& key, CommandNumber number) override;
  void end_turn(const std::string& key, std::optional<ContainerPolicy> policy) override;
  void ended(const std::string& key, ContainerEnd end) override;
  void close() override;

 private:
  using Claims = plan::EngineClaims;
  Claims::Grant wait_for_grant(std::function<Claims::Grants(Claims&, Claims::Ticket)> call);
  void call(const std::function<void(Claims&)>& change);  // returns when the actor has made it
  void post(std::function<void(Claims&)> change);
  ResourceLock take_lock(const NodeResource& resource, bool only_unused);

  const EngineActor actor_;
  std::atomic<CommandNumber> last_number_{0};
};

}  // namespace skein
