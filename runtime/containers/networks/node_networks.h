// NodeNetworks: the networks that exist on this machine only, stored in <data-root>/node-networks.pb.
//
// These are the networks of `docker network create`, and the default bridge, which always exists. Their kernel objects
// are in netmesh/plan/bridge_networks.h, their containers in the containers' records. Ids: "bridge" for the default
// one, otherwise 64 hex digits, to distinguish them from the 25 characters of the swarm's. A network of the swarm that
// is not an overlay is here, too, while it is used. A config-only network has the driver "null", and subnets only in
// its spec. Threads: any at once. Errors: Docker's texts; a damaged file is Errc::fault.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/state.pb.h"
#include "runtime/system/mutex.h"

namespace skein {

inline bool is_config_only(const Network& network) { return network.spec().driver() == "null"; }

class NodeNetworks {
 public:
  struct Parts {
    std::string path;
    std::string node_id;  // id of the engine, from which its IPv6 subnets are derived
    std::function<Result<std::vector<std::string>>()> used_subnets;  // those of the node's addresses
    const Clock& clock;
    NetworkSpec bridge = {};                    // settings of the default bridge, without the name of its interface
    std::vector<std::string> subnet_pool = {};  // CIDRs; the first free one is used; empty: Docker's
    bool bridge_is_used = false;                // running containers use it, so its settings are not changed
    std::function<Result<std::vector<std::string>>()> routed_subnets = {};  // of the node's routes; may be empty
    // The used subnet that is given up if networks with these are there; empty: none is. May be empty.
    std::function<std::string(const std::vector<std::string>&)> yielding_subnet = {};
  };
  static Result<std::unique_ptr<NodeNetworks>> open(Parts parts);

  std::vector<Network> all() const;  // sorted by id
  Network default_bridge() const;    // one of them
  // By id, name or the beginning of an id; one of the swarm by its id only. not_found: "network x not found"
  Result<Network> find(const std::string& typed) const;
  Result<Network> create(const NetworkSpec& spec);
  Result<void> remove(const std::string& id);
  Result<Network> add_of_swarm(const Network& network);  // returns it as it is on this node; it may be there already
  void keep_of_swarm(const std::set<std::string>& ids);  // removes the swarm's others

 private:
  explicit NodeNetworks(Parts parts) : parts_{std::move(parts)} {}
  std::string default_interface(const Network* kept) const;  // `kept`: the bridge of an earlier start, if any
  Result<void> open_default() REQUIRES(mutex_);
  Result<void> change_default(const Network& old, const NetworkSpec& wanted) REQUIRES(mutex_);
  Result<NetworkSpec> with_config(NetworkSpec spec) const REQUIRES(mutex_);
  Result<Network> add(const NetworkSpec& spec, const std::string& id) REQUIRES(mutex_);
  Result<void> save(std::vector<Network> networks) REQUIRES(mutex_);
  // The used subnet that is given up if this network needs it; empty: none is.
  std::string yielding_subnet(const Network& network) const REQUIRES(mutex_);
  // `before`: the network that the new one replaces, if any.
  Result<Network> made(const NetworkSpec& spec, const std::string& id, const Network* before = nullptr) const
      REQUIRES(mutex_);

  const Parts parts_;
  mutable Mutex mutex_;
  std::vector<Network> networks_ GUARDED_BY(mutex_);  // sorted by id
  Network default_ GUARDED_BY(mutex_);
};

}  // namespace skein
