// NodeControl: what the engine API needs of the node itself: its place in a swarm, and facts about the machine.
//
// Is: an abstract port, implemented where the node is wired together. Is not: cluster state (actors/ports/gateway.h).
// Threads: any at once; init, join, leave and unlock block until done. Errors: Docker's texts, for people.
// init, join, leave and unlock check whether they fit the state the node is in and refuse with the texts below.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/base/result.h"
#include "events/proto/state.pb.h"
#include "events/proto/types.pb.h"
#include "runtime/containers/processes/cgroup_support.h"

namespace skein {

struct SwarmInit {
  std::string listen_addr, advertise_addr, data_path_addr;  // as typed; empty: chosen
  std::uint32_t data_path_port = 0;                         // 0: 4789
  std::vector<std::string> default_addr_pool;
  std::uint32_t subnet_size = 0;  // 0: 24
  bool force_new_cluster = false;
  bool auto_lock_managers = false;
  NodeSpec::Availability availability = NodeSpec::ACTIVE;
  ClusterSpec spec;  // zero numbers mean the defaults
};

struct SwarmJoin {
  std::string listen_addr, advertise_addr, data_path_addr;
  std::vector<std::string> remote_addrs;
  std::string join_token;  // secret
  NodeSpec::Availability availability = NodeSpec::ACTIVE;
};

struct LocalState {
  enum class Kind : unsigned char { inactive, pending, active, error, locked };
  struct Manager {
    std::string node_id, addr;
  };
  Kind kind = Kind::inactive;
  bool manager = false;  // this node takes cluster calls: Docker's ControlAvailable
  std::string node_id, node_addr;
  std::string error;                     // why the cluster cannot be used right now ("... does not have a leader ...")
  std::string leader_id;                 // empty: unknown
  std::vector<Manager> remote_managers;  // as this node knows them, also without a view of the cluster
  std::vector<NodeWarning> warnings;     // about this node: its clock, its identity, its restore
};

// docs/user/backup-and-upgrade.md
enum class RestoreKind : unsigned char { unconfirmed, drill, replace };

struct BackupFile {
  std::string path;
  std::string key = {};  // secret; empty: the file is not sealed
};

struct RestoreOutcome {
  RestoreKind kind = RestoreKind::unconfirmed;  // a drill also if the backup's swarm turned out to work
  std::vector<std::string> working_managers;    // addresses of that swarm's managers that have a majority
};

struct ComponentFact {
  std::string name, version, git_commit;  // "crun", "1.8.1"
};

struct HostFacts {
  std::string id;  // of the engine, stable over restarts
  std::string hostname, operating_system, os_version;
  std::string kernel, architecture;  // "6.1.0-18-amd64", "x86_64"
  std::uint64_t cpus = 0, memory_bytes = 0;
  std::string cgroup_driver, cgroup_version;  // "cgroupfs", "2"
  CgroupSupport cgroups;
  bool private_cgroups = true;  // containers have a cgroup namespace each, unless they say otherwise
  bool ipv4_forwarding = true;
  bool bridge_filters_ipv4 = false, bridge_filters_ipv6 = false;  // net.bridge.bridge-nf-call-*
  std::string file_system;                                        // below the data root: "extfs"
  std::string data_root;
  std::vector<std::string> labels;                // "key=value"
  std::vector<std::string> insecure_registries;   // CIDRs or hosts
  std::vector<std::string> registry_mirrors;      // URLs
  std::string http_proxy, https_proxy, no_proxy;  // without passwords
  std::vector<std::string> log_drivers, network_drivers, volume_drivers, authorization_plugins;
  std::string default_log_driver;
  std::vector<GenericResource> generic_resources;
  std::string engine_version, git_commit, build_time;
  std::vector<ComponentFact> components;  // the outside programs in use
  std::vector<std::string> security_options, warnings;
  std::vector<std::string> set_aside;  // a sentence for each container, service or image
  bool debug = false;
};

class NodeControl {
 public:
  virtual ~NodeControl() = default;
  // The new node's id. unavailable: "This node is already part of a swarm. ..."
  virtual Result<std::string> init(const SwarmInit& request, const Caller& caller) = 0;
  virtual Result<void> join(const SwarmJoin& request, const Caller& caller) = 0;
  // unavailable: "This node is not part of a swarm", "You are attempting to leave the swarm on a node that ..."
  virtual Result<void> leave(bool force, const Caller& caller) = 0;
  // unauthenticated: "swarm could not be unlocked: invalid key provided"; conflict: "swarm is not locked"
  virtual Result<void> unlock(const std::string& key) = 0;
  // All that makes this node a manager, written to a new file (0600) while it goes on. unavailable: it is none.
  virtual Result<void> backup(const BackupFile& file) = 0;
  // Becomes the only manager of a backup. `advertise_addr` may be empty: as it was. unavailable: "This node is already
  // part of a swarm. ..."; conflict: it is to replace a swarm that works.
  virtual Result<RestoreOutcome> restore(const BackupFile& file, const std::string& advertise_addr,
                                         RestoreKind kind) = 0;
  // A worker whose managers do not answer looks for a manager of its swarm at `addr`, too.
  virtual Result<void> reconnect(const std::string& addr) = 0;
  virtual LocalState state() const = 0;
  virtual HostFacts facts() const = 0;
};

}  // namespace skein
