// Chooses subnets for the node's own networks, and addresses for containers on them. Pure. Errors: Docker's texts.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein {

struct SubnetFacts {
  std::vector<std::string> used;         // CIDRs
  std::string unique_local;              // a /48 for this node, for IPv6
  std::vector<std::string> pool = {};    // IPv4 subnets in the order in which they are used; empty: Docker's
  std::vector<std::string> routed = {};  // CIDRs of the node's routes. A subnet may be a part of one, if it has to
  std::string yielding = {};             // one of both lists that a subnet of the user's may overlap
};

// Adds what the network's spec leaves open: a subnet that does not overlap with a used one, gateways, and with IPv6 a
// subnet of `unique_local`. Refused: subnets overlap, or the pool is used up.
Result<void> choose_subnets(const SubnetFacts& facts, Network& network);

// For new networks only: earlier releases have stored some that fail it, and their containers must still start.
Result<void> check_new_subnets(const NetworkSpec& spec);

// Assigns the container an address of each family: the one it asks for, else the one it had before, else the lowest
// free one. `taken`: addresses of others on this network, without prefix lengths.
Result<void> choose_addresses(const Network& network, const std::set<std::string>& taken, TaskNetwork& attachment);

std::string without_length(const std::string& cidr);  // "10.0.0.7/24" -> "10.0.0.7"

}  // namespace skein
