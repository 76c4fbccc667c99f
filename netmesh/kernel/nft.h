// nftables adapter: reads table `skein` of one family as a RuleSet, carries out rule edits as one atomic
// transaction.
//
// Over libnftables' JSON commands (libnftables-json(5)); only that table is ever named. Bound to the network
// namespace of the thread that opened it; one thread at a time.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "netmesh/kernel/nft_process.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {

class Netlink;

// The kernel's count of the transactions in the socket's namespace. 0: it does not answer.
std::uint32_t nftables_generation(Netlink& netfilter);

class Nft {
 public:
  static Result<Nft> open(std::string family);

  Result<RuleSet> read();  // no table: an empty RuleSet. One that the library cannot read is dropped
  Result<void> write(const std::vector<RuleEdit>& edits);
  Result<void> drop();  // the whole table; absent is fine

 private:
  Nft(NftSession session, std::string family) : session_{std::move(session)}, family_{std::move(family)} {}
  NftSession session_;
  std::string family_;
};

}  // namespace skein::mesh
