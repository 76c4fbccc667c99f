// BackupPlanner: the steps of a backup to the repository (docs/dev/design/volumes.md#backup).
//
// Call plan() after each change of the input, and at `look_again_at_ns`. Until an event is in the input, each plan has
// it again. Use a new planner for each term; it continues from the log. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"
#include "events/proto/volume_orders.pb.h"

namespace skein::plan {

struct BackupVolume {
  const ClusterVolume* state;
  const VolumeReport* owner_report;  // nullptr: none
  bool owner_ready;
};

struct BackupInput {
  const Cluster& cluster;
  std::vector<BackupVolume> volumes;
  std::string leader_node;
  Result<Payload> secret;                       // refused: why it cannot be read
  std::map<std::string, BackupReport> reports;  // of all nodes, by key
  WallTime now;
};

struct BackupPlan {
  std::vector<Event> cluster_events;
  std::map<std::string, std::vector<Event>> volume_events;  // by id; one record each, decided on the given revision
  std::multimap<std::string, BackupOrder> orders;           // by node; all that stand
  std::vector<std::string> repository;                      // the nodes' environment, once it opens the repository
  std::string repository_problem;                           // why it does not, while a volume waits for it
  std::int64_t look_again_at_ns = 0;                        // 0: only after a change
};

class BackupPlanner {
 public:
  static constexpr int kVolumesAtOnce = 4;
  static constexpr std::int64_t kRetryRunNs = 900 * kSecondNs;  // after a failure, unless backup.every is shorter
  static constexpr std::int64_t kRetryOpenNs = 10 * kSecondNs;  // after OPEN has failed
  static constexpr std::int64_t kOwnerWaitNs = 60 * kSecondNs;  // for an owner's report, opening or snapshot

  BackupPlan plan(const BackupInput& input);

 private:
  class Pass;  // one call of plan()

  struct Run {
    std::uint64_t index = 0;
    std::string secret;                                 // names the secret's content in the keys of orders
    std::string node;                                   // that has carried out BEGIN; empty: none
    bool volumes_done = false;                          // CLUSTER is ordered
    std::map<std::string, std::int64_t> waiting_since;  // by volume id
    std::map<std::string, bool> unchanged;              // likewise; these volumes need no backup in this run
  };
  struct Opening {
    std::string secret;
    std::string key;  // of the order OPEN; empty: none stands
    bool is_open = false;
    std::int64_t failed_at_ns = 0;
    std::string problem;
  };
  Run run_;
  Opening opening_;
};

}  // namespace skein::plan
