// NodeFile: what this node knows about its place in a swarm before it has read any log. One small 0600 JSON file under
// <data-root>/swarm, written atomically. Not secret, but nobody else's business. Any thread; one writer.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/restore_rules.h"
#include "events/base/result.h"
#include "events/proto/wire.pb.h"

namespace skein {

// Of a manager that was restored from a backup, until it replaces the cluster of that backup.
struct RestoreNote {
  plan::RestoreStatus status;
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
};

// nullopt: there is none. Refused: it cannot be read or makes no sense; the text names it.
Result<std::optional<NodeFile>> read_node_file(const std::string& path);
Result<void> write_node_file(const std::string& path, const NodeFile& file);

}  // namespace skein
