// BackupPlanner: the steps of a backup to the repository (docs/dev/design/volumes.md#backup).
//
// Call plan() after each change of the input, and at `look_again_at_ns`. Until an event is in the input, each plan has
// it again. Use a new planner for each term; it continues from the log. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/domain/backup_scope.h"
#include "events/domain/decision.h"
#include "events/proto/state.pb.h"
#include "events/proto/volume_orders.pb.h"

namespace skein::plan {

struct BackupVolume {
  const ClusterVolume* state;
  const VolumeReport* owner_report;  // nullptr: none
  bool owner_ready;
};

// One for each name on a node.
struct BackupPlainVolume {
  const VolumeHome* home;
  bool node_ready;
  bool is_busy;     // its folder is about to be renamed
  bool is_mounted;  // by the spec of a service; otherwise a user may have removed it
};

struct BackupInput {
  const Cluster& cluster;
  const Storage& storage;
  std::vector<BackupVolume> volumes;
  std::string leader_node;
  Result<Payload> secret;                       // refused: why it cannot be read
  std::map<std::string, BackupReport> reports;  // of all nodes, by key
  WallTime now;
  std::vector<BackupPlainVolume> plain = {};  // these two are read only during a run
  std::vector<backup::Omission> omitted = {};
};

struct BackupPlan {
  std::vector<Event> storage_events;
  std::map<std::string, std::vector<Event>> volume_events;  // by id; one record each, decided on the given revision
  std::multimap<std::string, BackupOrder> orders;           // by node; all that stand
  std::vector<std::string> repository;                      // restic's environment, while a volume is restored
  std::string repository_problem;                           // why there is none
  std::int64_t look_again_at_ns = 0;                        // 0: only after a change
};

class BackupPlanner {
 public:
  static constexpr int kVolumesAtOnce = 4;
  static constexpr std::int64_t kRetryRunNs = 900 * kSecondNs;  // after a failure, unless backup.every is shorter
  // How long a run waits for one volume.
  static constexpr std::int64_t kOwnerDownNs = 15 * kSecondNs;  // a new leader has yet to hear from its nodes
  static constexpr std::int64_t kSnapshotNs = 300 * kSecondNs;  // also for an opening, or the end of a move
  static constexpr std::int64_t kStoreNs = 24 * 3600 * kSecondNs;

  BackupPlan plan(const BackupInput& input);

 private:
  class Pass;  // one call of plan()

  struct Wait {
    std::string what;
    std::int64_t since_ns = 0;
  };
  struct Run {
    std::uint64_t index = 0;
    bool is_scheduled = false;         // only such a run leaves out unchanged volumes
    bool next_is_due = false;          // BackupBegun was planned
    std::int64_t ended_at_ns = 0;      // by this leader's clock
    std::string root;                  // of the cluster, when this leader first saw the run
    std::string secret;                // as in the keys of orders
    std::string opened_with;           // as in BackupState, once BEGIN has succeeded
    std::set<std::string> stored;      // short ids of the newest snapshots in the repository at that time
    std::int64_t volumes_done_ns = 0;  // when CLUSTER was ordered; 0: not yet
    std::string failure;               // of volumes, once they are done
    bool attempt_failed = false;       // of a volume
    bool has_only_omissions = false;   // so that repeating it sooner would not help
    std::set<std::string> skipped;     // ids of volumes, and keys of the orders of plain ones
    std::map<std::string, std::int64_t> ordered_at_ns;  // by the key of an order PLAIN
    std::map<std::string, Wait> waits;
  };
  Run run_;
};

}  // namespace skein::plan
