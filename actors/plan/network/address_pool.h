// AddressPool: the addresses of one subnet of an overlay, as offsets into it. Who holds them is AddressBook's business.
//
// Given one after the other, wrapping, so that an address comes back as late as possible. Never given: the subnet's own
// address, IPv4's broadcast, the gateway, the auxiliary addresses, and what is outside of the user's range. Somebody
// who asks for one address may have it outside of the range, too. An address may be taken more than once (a holder, and
// the quarantine of an earlier one); it is free when all let go. Source: swarm-features section 17. One owner, no
// threads.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "actors/plan/network/taken_offsets.h"
#include "events/domain/ip_prefix.h"
#include "events/proto/types.pb.h"

namespace skein::plan {

class AddressPool {
 public:
  explicit AddressPool(const IpamConfig& allocated);  // REQUIRES a subnet that parses

  bool is_v4() const { return subnet_.is_v4(); }
  bool could_give(const std::string& cidr) const;
  std::optional<std::string> give();  // "10.0.1.2/24", taken once; nullopt: none is free
  // "10.0.1.9" with the subnet's prefix length; nullopt: it is no host's address in this subnet
  std::optional<std::string> as_given(const std::string& address) const;
  bool claim(const std::string& cidr);   // REQUIRES as_given(); taken once, if it was free
  void take(const std::string& cidr);    // nothing if it is not one of the pool's
  void let_go(const std::string& cidr);  // undoes one take() or give()
  void leave_gap();                      // if any was taken: the next ones are given far behind them

 private:
  std::optional<std::uint64_t> offset_of(const std::string& cidr) const;
  bool is_in_range(std::uint64_t offset) const { return offset >= first_ && offset <= last_; }
  TakenOffsets& taken_beside(std::uint64_t offset) { return is_in_range(offset) ? taken_ : outside_; }
  void reserve(const std::string& address);

  IpPrefix subnet_;
  std::uint64_t end_ = 0;               // behind the last host's address
  std::uint64_t first_ = 0, last_ = 0;  // what may be given
  std::uint64_t next_ = 0;              // where the search goes on
  TakenOffsets taken_;                  // all of them between first_ and last_
  TakenOffsets outside_;                // the others
};

}  // namespace skein::plan
