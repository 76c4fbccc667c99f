// IPsec adapter: the security associations and policies of one network namespace, over netlink (XFRM).
//
// Only what carries our number (reqid) is seen or touched. Replay is not checked: a node that restarts counts from the
// start again, and its neighbours would drop what it sends. Source: linux/xfrm.h, RFC 4106.
#pragma once
#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/esp_keys.h"

namespace skein::mesh {

class Ipsec {
 public:
  static Result<Ipsec> open();

  // An association that has used half of its sequence numbers is shown without its key, so that make() replaces it.
  Result<Sealing> read();
  // By difference, in an order in which every packet finds a key: new ones, policies, removals. A port that has no
  // policies gets them first, so that nothing is sent in the clear if a key fails.
  Result<void> make(const Sealing& wanted);

 private:
  explicit Ipsec(Netlink netlink) : netlink_{std::move(netlink)} {}
  Result<void> add(const EspKey& seal);
  Result<void> remove(const EspKey& seal);
  Result<void> set_policies(std::uint16_t port, std::uint32_t spi);
  Result<void> drop_policies(std::uint16_t port);
  friend bool can_seal();
  Netlink netlink_;
};

// Whether this kernel has ESP with AES-GCM: tried out on the loopback.
bool can_seal();

}  // namespace skein::mesh
