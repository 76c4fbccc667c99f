// LockedClaims: the real plan::EngineClaims behind a mutex in place of the engine actor, for tests without actors.
#pragma once
#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/container/engine_claims.h"

namespace skein::test {

class LockedClaims final : public ClaimRegistry {
 public:
  void use(const NodeResource& resource, const std::string& user) override {
    wait([&](Ticket ticket) { return claims_.use(resource, user, ticket); });
  }
  std::vector<NodeResource> release(const std::string& user) override {
    const std::lock_guard lock{mutex_};
    return claims_.release(user);
  }
  ResourceLock lock(const NodeResource& resource) override { return take(resource, false); }
  ResourceLock lock_unused(const NodeResource& resource) override { return take(resource, true); }
  Result<void> claim_name(const std::string& name, const std::string& container) override {
    const std::lock_guard lock{mutex_};
    return claims_.claim_name(name, container);
  }
  void release_name(const std::string& name, const std::string& container) override {
    const std::lock_guard lock{mutex_};
    claims_.release_name(name, container);
  }
  Result<void> claim_addresses(const std::string& container, const AddressChooser& choose) override {
    const std::lock_guard lock{mutex_};
    return claims_.claim_addresses(container, choose);
  }
  void set_addresses(const std::string& container, std::vector<NetworkAddress> addresses) override {
    const std::lock_guard lock{mutex_};
    claims_.set_addresses(container, addresses);
  }
  // As after a restart of the daemon.
  void clear() {
    const std::lock_guard lock{mutex_};
    claims_ = {};
  }

 private:
  using Ticket = plan::EngineClaims::Ticket;

  void note(const plan::EngineClaims::Grants& grants) {
    for (const plan::EngineClaims::Grant& grant : grants) granted_[grant.ticket] = grant;
    changed_.notify_all();
  }
  template <class Call>
  plan::EngineClaims::Grant wait(const Call& call) {
    std::unique_lock lock{mutex_};
    const Ticket ticket = ++last_;
    note(call(ticket));
    changed_.wait(lock, [&] { return granted_.contains(ticket); });
    return granted_.extract(ticket).mapped();
  }
  ResourceLock take(const NodeResource& resource, bool only_unused) {
    const auto grant = wait([&](Ticket ticket) { return claims_.lock(resource, only_unused, ticket); });
    if (!grant.is_locked) return {nullptr, grant.users};
    const auto unlock = [resource](LockedClaims* self) {
      const std::lock_guard lock{self->mutex_};
      self->note(self->claims_.unlock(resource));
    };
    return {{this, unlock}, grant.users};
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  plan::EngineClaims claims_;
  Ticket last_ = 0;
  std::map<Ticket, plan::EngineClaims::Grant> granted_;
};

}  // namespace skein::test
