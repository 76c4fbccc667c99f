// AddressBook: who holds which address on the swarm's overlay networks. The leader's memory of what the log says, and
// of what it has given but not yet logged.
//
// Holders are ids of tasks (their addresses), services (virtual IPs) and nodes (an address on the ingress network).
// An address that was let go is not given again before the kernels of all nodes are known to have forgotten its holder,
// or packets for the new one would go to the old one's place. Nodes that are down are not waited for. The lease is for
// a node that is there and never confirms: it may not use up a subnet. Invariants: no address has two holders; what is
// given is held until put_back() or until the log shows otherwise. One owner, no threads, no clock. Errors: a full pool
// is refused by name (exhausted), and nothing is taken then.
#pragma once
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/plan/network/address_pool.h"
#include "actors/plan/network/inline_bytes.h"
#include "events/base/indexed_id_map.h"
#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

class AddressBook {
 public:
  static constexpr std::int64_t kLeaseNs = 60'000'000'000;
  struct Address {
    std::string network_id, cidr;
    bool operator==(const Address&) const = default;
  };
  using Addresses = std::vector<Address>;

  // Only overlay networks have addresses here; others are ignored.
  void set_network(const Network& network);
  void network_gone(const std::string& id);
  bool knows(const std::string& network_id) const { return networks_.contains(network_id); }

  // Is `cidr` an address of that network? One with the same name may have had other subnets before.
  bool fits(const std::string& network_id, const std::string& cidr) const;

  // An IPv4 address on each of `networks` (REQUIRES knows()), with `v6` also one of IPv6 where the network has it.
  // What `holder` has there already it keeps. In the order of `networks`.
  Result<Addresses> give(const std::string& holder, const std::vector<std::string>& networks, bool v6);
  void put_back(const std::string& holder);  // what the log never showed

  // Before give(): the address that a user chose for `holder` there, without prefix length. Refused in Docker's words
  // if it is not to be had; `is_quarantined` says that it was let go a moment ago and will be.
  Result<void> choose(const std::string& holder, const std::string& network_id, const std::string& address);
  bool is_quarantined(const std::string& network_id, const std::string& address) const;

  // The log shows that `holder` has these and, of those it showed before, no others.
  void holds(const std::string& holder, const Addresses& addresses, std::uint64_t index, std::int64_t now_ns);

  // Before the first is given: what was let go before this book began (freed_addresses.h), in the order of the log.
  void rests_since(const Address& address, std::uint64_t index, std::int64_t at_ns);
  // Likewise: what nobody remembers lies behind the newest addresses that are held, and is to rest, too.
  void leave_gaps();

  // All nodes know the log up to `index`. True if an address became free.
  bool settle(std::uint64_t index, std::int64_t now_ns);
  bool has_quarantine() const { return !quarantine_.empty(); }

 private:
  struct Held {
    Address address;
    bool logged = false;
  };
  using PackedHeld = InlineBytes<30>;  // Overlay::number and address, marked if logged; four of IPv4 are inline
  struct Resting {
    Address address;
    std::uint64_t index = 0;  // the record that let it go
    std::int64_t at_ns = 0;
  };
  struct Overlay {
    std::uint32_t number = 0;  // stands for the id in holders_
    std::string name;
    std::vector<AddressPool> pools;
  };

  // Addresses on networks that are unknown, or gone, are left out.
  std::vector<Held> held_by(const std::string& holder) const;
  void set_held(const std::string& holder, const std::vector<Held>& held);
  Result<void> give_one(const std::string& network_id, bool v4, std::vector<Held>& held, Addresses& out);
  // The pool whose subnet it lies in, and how it is written there; null: none.
  std::pair<AddressPool*, std::string> place_of(const std::string& network_id, const std::string& address);
  void take(const Address& address);
  void let_go(const Address& address);

  IndexedIdMap<Overlay> networks_;
  std::unordered_map<std::uint32_t, std::string> network_ids_;  // by number; for look-up only
  std::uint32_t networks_added_ = 0;
  InlineIdMap<PackedHeld> holders_;
  std::deque<Resting> quarantine_;  // in the order of the log
};

}  // namespace skein::plan
