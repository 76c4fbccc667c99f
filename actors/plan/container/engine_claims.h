// EngineClaims: the state behind ClaimRegistry (actors/ports/claim_registry.h). Pure.
//
// A request that has to wait has a ticket. The calls return the tickets that can be answered.
// Invariants: a name and an address have one owner; a resource has at most one lock; a lock that requires an unused
// resource is granted only while it has no user. The cost of a call grows with the claims of that user or network.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"

namespace skein::plan {

class EngineClaims {
 public:
  using Ticket = std::uint64_t;
  struct Grant {
    Ticket ticket = 0;
    bool is_locked = false;  // its caller has to call unlock()
    std::vector<std::string> users = {};
  };
  using Grants = std::vector<Grant>;

  Grants use(const NodeResource& resource, const std::string& user, Ticket ticket);
  Grants lock(const NodeResource& resource, bool only_unused, Ticket ticket);
  Grants unlock(const NodeResource& resource);
  std::vector<NodeResource> release(const std::string& user);

  Result<void> claim_name(const std::string& name, const std::string& container);
  void release_name(const std::string& name, const std::string& container);
  Result<void> claim_addresses(const std::string& container, const AddressChooser& choose);
  void set_addresses(const std::string& container, const std::vector<NetworkAddress>& addresses);

  bool empty() const { return resources_.empty() && names_.empty() && addresses_.empty() && owners_.empty(); }

 private:
  struct Waiter {
    enum class Kind : unsigned char { use, lock, lock_unused };
    Kind kind = Kind::use;
    Ticket ticket = 0;
  };
  struct Entry {
    std::set<std::string> users;
    bool is_locked = false;
    std::deque<Waiter> waiters;
  };
  struct Owned {
    std::set<NodeResource> resources;
    std::set<std::string> names;
    std::set<NetworkAddress> addresses;
  };
  Grants serve(const NodeResource& resource);
  bool remove_user(const NodeResource& resource, const std::string& user);  // true: it has no user left
  void add_addresses(const std::string& container, const std::vector<NetworkAddress>& addresses);
  void forget_if_empty(const std::string& owner);

  std::map<NodeResource, Entry> resources_;
  std::map<std::string, std::string> names_;
  std::map<NetworkAddress, std::string> addresses_;
  std::map<std::string, Owned> owners_;
};

}  // namespace skein::plan
