// LocalNetworks: the engine API's port to the networks that this node has in its kernel.
//
// Threads: any at once; changes block until the kernel has them. Errors: Docker's texts.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein {

// A network of this machine alone, as `network ls` shows it.
struct LocalNetwork {
  std::string id, name, driver;  // "bridge", "host", "null"
  std::string subnet, gateway;   // empty: none
  std::int64_t created_at_ns = 0;
  Network whole = {};  // of one that containers can be connected to; its id is what they have
};

class LocalNetworks {
 public:
  virtual ~LocalNetworks() = default;
  virtual std::vector<LocalNetwork> local_networks() const = 0;
  // Returns the new network's id.
  virtual Result<std::string> create_network(const NetworkSpec&) {
    return Refusal{Errc::unimplemented, "this node cannot create local networks"};
  }
  // in_use: a container is joining it.
  virtual Result<void> remove_network(const std::string& id) {
    return Refusal{Errc::not_found, "network " + id + " not found"};
  }
  // The swarm's networks that this node takes part in: all that a worker knows of.
  virtual std::vector<std::shared_ptr<const Network>> carried_networks() const = 0;
};

}  // namespace skein
