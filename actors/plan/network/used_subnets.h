// UsedSubnets: the addresses of all networks, as few prefixes: two halves of a prefix are kept as that prefix. Subnets
// are given out in order, so the list that a new network is checked against stays short. Pure.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/domain/ip_prefix.h"

namespace skein::plan {

class UsedSubnets {
 public:
  void add(const std::string& cidr) {
    const auto parsed = IpPrefix::parse(cidr);
    if (!parsed) return;
    IpPrefix merged = parsed->network();
    while (const auto wider = IpPrefix::parse(merged.address_text() + "/" + std::to_string(merged.length() - 1))) {
      const IpPrefix whole = wider->network();
      const auto other_half = whole.subnet(merged.length(), whole.subnet(merged.length(), 0) == merged ? 1 : 0);
      if (!other_half || prefixes_.erase(*other_half) == 0) break;
      merged = whole;
    }
    prefixes_.insert(merged);
  }

  std::vector<std::string> texts() const {
    std::vector<std::string> all;
    all.reserve(prefixes_.size());
    for (const IpPrefix& prefix : prefixes_) all.push_back(prefix.text());
    return all;
  }

 private:
  std::set<IpPrefix> prefixes_;
};

}  // namespace skein::plan
