#include "actors/plan/container/engine_claims.h"

#include <algorithm>
#include <utility>

namespace skein::plan {

EngineClaims::Grants EngineClaims::use(const NodeResource& resource, const std::string& user, Ticket ticket) {
  Entry& entry = resources_[resource];
  entry.users.insert(user);
  owners_[user].resources.insert(resource);
  entry.waiters.push_back({Waiter::Kind::use, ticket});
  return serve(resource);
}

// A used resource is refused without waiting, because its lock may belong to a mount that hangs.
EngineClaims::Grants EngineClaims::lock(const NodeResource& resource, bool only_unused, Ticket ticket) {
  Entry& entry = resources_[resource];
  if (only_unused && !entry.users.empty()) return {{ticket, false, {entry.users.begin(), entry.users.end()}}};
  entry.waiters.push_back({only_unused ? Waiter::Kind::lock_unused : Waiter::Kind::lock, ticket});
  return serve(resource);
}

EngineClaims::Grants EngineClaims::unlock(const NodeResource& resource) {
  const auto found = resources_.find(resource);
  CHECK(found != resources_.end() && found->second.is_locked, "unlock without a lock");
  found->second.is_locked = false;
  return serve(resource);
}

EngineClaims::Grants EngineClaims::serve(const NodeResource& resource) {
  Entry& entry = resources_.at(resource);
  Grants grants;
  while (!entry.is_locked && !entry.waiters.empty()) {
    const Waiter waiter = entry.waiters.front();
    entry.waiters.pop_front();
    Grant& grant = grants.emplace_back(Grant{waiter.ticket});
    if (waiter.kind == Waiter::Kind::use) continue;
    grant.is_locked = entry.is_locked = waiter.kind == Waiter::Kind::lock || entry.users.empty();
    grant.users.assign(entry.users.begin(), entry.users.end());
  }
  if (!entry.is_locked && entry.users.empty()) resources_.erase(resource);
  return grants;
}

bool EngineClaims::remove_user(const NodeResource& resource, const std::string& user) {
  Entry& entry = resources_.at(resource);
  entry.users.erase(user);
  if (!entry.users.empty()) return false;
  if (!entry.is_locked) resources_.erase(resource);
  return true;
}

std::vector<NodeResource> EngineClaims::release(const std::string& user) {
  std::vector<NodeResource> unused;
  const auto owned = owners_.extract(user);
  if (owned.empty()) return unused;
  for (const std::string& name : owned.mapped().names) names_.erase(name);
  for (const NetworkAddress& address : owned.mapped().addresses) addresses_.erase(address);
  for (const NodeResource& resource : owned.mapped().resources)
    if (remove_user(resource, user)) unused.push_back(resource);
  return unused;
}

void EngineClaims::forget_if_empty(const std::string& owner) {
  const auto found = owners_.find(owner);
  if (found == owners_.end()) return;
  const Owned& owned = found->second;
  if (owned.resources.empty() && owned.names.empty() && owned.addresses.empty()) owners_.erase(found);
}

Result<void> EngineClaims::claim_name(const std::string& name, const std::string& container) {
  const std::string& owner = names_.try_emplace(name, container).first->second;
  if (owner != container) return name_in_use(name, owner);
  owners_[container].names.insert(name);
  return {};
}

void EngineClaims::release_name(const std::string& name, const std::string& container) {
  if (owners_[container].names.erase(name) > 0) names_.erase(name);
  forget_if_empty(container);
}

void EngineClaims::add_addresses(const std::string& container, const std::vector<NetworkAddress>& addresses) {
  for (const NetworkAddress& address : addresses)
    if (addresses_.try_emplace(address, container).second) owners_[container].addresses.insert(address);
}

Result<void> EngineClaims::claim_addresses(const std::string& container, const AddressChooser& choose) {
  const auto chosen = choose([&](const std::string& network) {
    std::set<std::string> taken;
    for (auto each = addresses_.lower_bound({network, {}}); each != addresses_.end() && each->first.network == network;
         ++each)
      if (each->second != container) taken.insert(taken.end(), each->first.address);
    return taken;
  });
  if (!chosen) return chosen.refusal();
  add_addresses(container, *chosen);
  return {};
}

void EngineClaims::set_addresses(const std::string& container, const std::vector<NetworkAddress>& addresses) {
  Owned& owned = owners_[container];
  for (const NetworkAddress& address : std::exchange(owned.addresses, {})) addresses_.erase(address);
  add_addresses(container, addresses);
  std::erase_if(owned.resources, [&](const NodeResource& resource) {
    const auto is_on = [&](const NetworkAddress& address) { return address.network == resource.name; };
    if (resource.kind != NodeResource::Kind::network || std::ranges::any_of(addresses, is_on)) return false;
    remove_user(resource, container);
    return true;
  });
  forget_if_empty(container);
}

}  // namespace skein::plan
