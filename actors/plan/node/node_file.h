// NodeFile: what a node knows about its place in a swarm before it has read any log. It is stored as
// <data-root>/swarm/node.json (runtime/swarm/node_file.h).
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/restore_rules.h"
#include "events/proto/wire.pb.h"

namespace skein::plan {

// Of a manager that was restored from a backup, until it replaces the cluster of that backup.
struct RestoreNote {
  RestoreStatus status;
  std::vector<wire::ManagerAddress> former;  // the managers of the backup, at their addresses of that time
};

struct NodeFile {
  std::string node_id;
  std::string cluster_id;
  std::string addr;                            // others reach this machine here
  std::string interface;                       // which had `addr` when it was chosen; empty: none (NAT)
  std::string listen_addr;                     // host:port that this node's server listens on while it is a manager
  std::string manager_addr;                    // host:port where others reach it
  std::string data_path_addr;                  // packets of overlay networks go here
  std::string data_path_interface;             // which had it when it was chosen, if it is not `addr`
  std::vector<wire::ManagerAddress> managers;  // as last heard
  bool restored = false;                       // the log is that of a backup, and has not been started yet
  bool founding = false;                       // the swarm is not founded yet: forget it if this is found at a start
  std::optional<RestoreNote> restore = {};
  std::string original_addr = {};  // after a restore at another address: of the machine that made the backup
  bool is_behind_nat = false;      // as in NodeDescription
};

}  // namespace skein::plan
