#include "actors/engine/engine_client.h"

#include <caf/send.hpp>
#include <future>

namespace skein {

EngineClient::Claims::Grant EngineClient::wait_for_grant(std::function<Claims::Grants(Claims&, Claims::Ticket)> call) {
  const auto granted = std::make_shared<std::promise<Claims::Grant>>();
  std::future<Claims::Grant> grant = granted->get_future();
  caf::anon_send(actor_, ChangeClaims{std::move(call), [granted](const Claims::Grant& it) { granted->set_value(it); }});
  return grant.get();
}

void EngineClient::call(const std::function<void(Claims&)>& change) {
  wait_for_grant([&change](Claims& claims, Claims::Ticket ticket) {
    change(claims);
    return Claims::Grants{{ticket}};
  });
}

void EngineClient::post(std::function<void(Claims&)> change) {
  caf::anon_send(actor_, ChangeClaims{[change = std::move(change)](Claims& claims, Claims::Ticket) {
                   change(claims);
                   return Claims::Grants{};
                 }});
}

void EngineClient::use(const NodeResource& resource, const std::string& user) {
  wait_for_grant([&](Claims& claims, Claims::Ticket ticket) { return claims.use(resource, user, ticket); });
}

std::vector<NodeResource> EngineClient::release(const std::string& user) {
  std::vector<NodeResource> unused;
  call([&](Claims& claims) { unused = claims.release(user); });
  return unused;
}

ResourceLock EngineClient::take_lock(const NodeResource& resource, bool only_unused) {
  Claims::Grant grant =
      wait_for_grant([&](Claims& claims, Claims::Ticket ticket) { return claims.lock(resource, only_unused, ticket); });
  if (!grant.is_locked) return {nullptr, std::move(grant.users)};
  const auto unlock = [resource](EngineClient* client) {
    caf::anon_send(client->actor_,
                   ChangeClaims{[resource](Claims& claims, Claims::Ticket) { return claims.unlock(resource); }});
  };
  return {{this, unlock}, std::move(grant.users)};
}

Result<void> EngineClient::claim_name(const std::string& name, const std::string& container) {
  Result<void> claimed;
  call([&](Claims& claims) { claimed = claims.claim_name(name, container); });
  return claimed;
}

void EngineClient::release_name(const std::string& name, const std::string& container) {
  post([name, container](Claims& claims) { claims.release_name(name, container); });
}

Result<void> EngineClient::claim_addresses(const std::string& container, const AddressChooser& choose) {
  Result<void> claimed;
  call([&](Claims& claims) { claimed = claims.claim_addresses(container, choose); });
  return claimed;
}

void EngineClient::set_addresses(const std::string& container, std::vector<NetworkAddress> addresses) {
  post([container, addresses = std::move(addresses)](Claims& claims) { claims.set_addresses(container, addresses); });
}

void EngineClient::adopt(LifecycleFacts facts, ContainerDriver& driver) {
  caf::anon_send(actor_, AddContainer{std::move(facts), false, &driver});
}

void EngineClient::add(const std::string& key, const std::string& id, ContainerDriver& driver) {
  caf::anon_send(actor_, AddContainer{{key, id}, true, &driver});
}

CommandNumber EngineClient::submit(const std::string& key, const std::string& id, ContainerCommand command,
                                   CommandCallbacks callbacks) {
  const CommandNumber number = ++last_number_;
  caf::anon_send(actor_, ForContainer{key, SubmitToContainer{number, id, command, std::move(callbacks)}});
  return number;
}

void EngineClient::cancel(const std::string& key, CommandNumber number) {
  caf::anon_send(actor_, ForContainer{key, CancelWait{number}});
}

void EngineClient::end_turn(const std::string& key, std::optional<ContainerPolicy> policy) {
  caf::anon_send(actor_, ForContainer{key, EndTurn{std::move(policy)}});
}

void EngineClient::ended(const std::string& key, ContainerEnd end) { caf::anon_send(actor_, ForContainer{key, end}); }

void EngineClient::close() {
  const auto closed = std::make_shared<std::promise<void>>();
  const std::future<void> all_closed = closed->get_future();
  caf::anon_send(actor_, CloseContainers{{nullptr, [closed](void*) { closed->set_value(); }}});
  all_closed.wait();
}

}  // namespace skein
