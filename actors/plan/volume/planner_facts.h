// VolumeFacts: what the leader knows of volumes, from the log and from the nodes' reports (planner.h).
//
// Plain data and look-ups. One owner, no threads, no clock.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/placement/place.h"
#include "actors/plan/placement/volume_homes.h"
#include "actors/plan/service/decision_cause.h"
#include "events/base/clock_jump.h"
#include "events/base/id_map.h"
#include "events/domain/volume.h"
#include "events/proto/volume_orders.pb.h"

namespace skein::plan {

using ClusterVolumePtr = StatePtr<ClusterVolume>;

inline constexpr std::uint64_t kReportedEpochsEnd = std::uint64_t{1} << 52U;  // higher ones are ignored

struct VolumeNodeFacts {
  bool keeps = false;                           // its agent carries out orders
  bool reported = false;                        // in this term
  std::map<std::string, VolumeReport> volumes;  // by id
  std::vector<MoveReport> local_moves;
  std::vector<BackupReport> backups;
  std::int64_t wall_offset_ns = 0, steady_offset_ns = 0;  // added to its clocks, they give the cluster's time
};

// What the planner remembers of a name within a term. Without it, a new leader only tries again sooner.
struct VolumeMemory {
  std::string failure, failed_node;  // of the last move
  bool failed_by_companion = false;  // likewise
  std::uint64_t failed_index = 0;    // of the record that ended it
  std::int64_t retry_at_ns = 0;
  int failures = 0;
  std::string heading_for;                                   // the node of a decision that is not in the log yet
  std::int64_t freed_at_ns = 0;                              // when a snapshot was last dropped for space
  std::int64_t periodic_asked_ns = 0, periodic_turn_ns = 0;  // the latter: 0 unless it waits for its turn
  std::uint64_t opened_index = 0;  // of the record with which it became usable on another node, or with other data
  std::int64_t opened_at_ns = 0;   // of that record; 0 for a plain volume
  // The newest spec of which a task has started without waiting for a snapshot, or in an earlier term.
  std::uint64_t passed_version = 0;
  // The unfinished tasks of its stack while it is restored, as of `stack_index`.
  std::vector<WaitingTask> stack_tasks;
  std::uint64_t stack_index = 0;
};

// What a waiting task needs of a volume.
struct VolumeDemand {
  WaitingTask by;
  std::string node;                  // that is to become the owner; empty: none
  std::uint64_t snapshot_index = 0;  // VolumeSnapshot.state_index of a snapshot UPDATE; 0: none
};

struct VolumeStop {
  TaskPtr task;
  DecisionCause cause;
};

// The events of one record, and the tasks that are to stop.
struct VolumeDecision {
  std::vector<Event> events = {};
  std::uint64_t cause_index = 0;
  DecisionCause cause = {};  // if it has a kind, it is used instead of `cause_index`
  std::vector<VolumeStop> stops = {};
  std::int64_t look_again_at_ns = 0;

  void look_again(std::int64_t at_ns) {
    if (look_again_at_ns == 0 || at_ns < look_again_at_ns) look_again_at_ns = at_ns;
  }
};

struct VolumeFacts {
  struct KnownService {
    ServicePtr service;
    SpecPtr spec;                 // only if it mounts named volumes
    std::int64_t spec_at_ns = 0;  // when that was set; 0: not in this term
  };

  VolumeFacts(const Placer& its_placer, VolumeHomes& its_ledger) : placer{its_placer}, plain{its_ledger} {}

  const Placer& placer;
  VolumeHomes& plain;
  ClusterPtr cluster = std::make_shared<const Cluster>();
  StoragePtr storage = std::make_shared<const Storage>();
  std::map<std::string, ClusterVolumePtr> volumes;                  // by name
  IdMap<KnownService> services;                                     // by id
  std::map<std::string, std::set<std::string>> mounted_by;          // ids of services, by the name of a volume
  std::map<std::string, std::map<std::string, WaitingTask>> users;  // unfinished tasks by id, likewise
  std::multiset<std::pair<std::string, std::string>> user_nodes;    // volume and node of each of those
  std::map<std::string, std::set<std::string>> of_stack;            // names of volumes of the driver
  std::map<std::string, VolumeNodeFacts> nodes;                     // those whose agents have said hello
  std::map<std::string, std::set<std::string>> reporters;           // ids of nodes with a report, by the id of a volume
  std::set<std::string> draining;                                   // ids of nodes
  std::set<std::string> unheard;  // ready nodes that have not said hello in this term, and may soon take a volume
  std::map<std::string, VolumeMemory> memory;                      // by name
  std::map<std::string, VolumeDemand> demands;                     // likewise
  std::map<std::string, std::map<std::string, int>> mounted_with;  // by how many slots, for each pair of names
  std::set<std::string> opening_from_snapshot;                     // names
  std::string repository_problem;                                  // BackupPlan.repository_problem
  std::int64_t began_ns = 0;                                       // when this term was first told of a volume
  std::uint64_t restored_at = 0;           // the first index after a restore of the log; 0: none
  std::int64_t last_periodic_turn_ns = 0;  // of any volume
  bool logs_plain_backups = true;          // the level of the log allows their events
  bool is_drill = false;
  ClockJump clock_jump;  // the last one before this term

  // These keep `reporters` in step with VolumeNodeFacts::volumes. REQUIRES that the node is in `nodes`.
  void set_report(const std::string& node_id, const VolumeReport& report);
  void drop_report(const std::string& node_id, const std::string& volume_id);
  std::vector<std::string> drop_reports(const std::string& node_id);  // returns the ids of their volumes
  const std::set<std::string>& reporters_of(const ClusterVolume& volume) const;

  const ClusterVolume* volume(const std::string& name) const;  // nullptr: none; likewise below
  const VolumeReport* report(const std::string& node_id, const ClusterVolume& volume) const;
  const VolumeReport* owner_report(const ClusterVolume& volume) const;  // only of the current epoch
  // The node with the newest writable data of an epoch that the log does not know, as after a restore; empty: none.
  std::string later_owner(const ClusterVolume& volume) const;
  const MoveReport* local_report(const std::string& node_id, const VolumeMove& move) const;
  const VolumeMemory& remembered(const std::string& name) const;

  bool is_manager(const std::string& node_id) const;
  std::string host_of(const std::string& node_id) const;  // empty: it was removed
  bool is_ready(const std::string& node_id) const;
  bool keeps_volumes(const std::string& node_id) const;  // false: its agent has no volumes, as in a load test
  bool is_lost(const std::string& node_id) const;        // down or removed
  std::string hostname(const std::string& node_id) const;

  std::vector<const KnownService*> services_of(const std::string& name) const;
  std::set<std::string> stacks_of(const ClusterVolume& volume) const;
  std::vector<const WaitingTask*> users_on(const std::string& name, const std::string& node_id) const;
  // The other volumes that a slot mounts together with this one.
  std::set<std::string> companions(const std::string& name) const;
  // A revert has named it and not yet restored it, or a restore is under way: the record that began that; else 0.
  std::uint64_t restoring_since(const ClusterVolume& volume) const;
};

// Whether the report of its owner, which may be nullptr, shows that the data is gone.
bool has_lost_data(const ClusterVolume& volume, const VolumeReport* report);
// Adds (1) or removes (-1) the pairs of names that the slots of a service mount together.
void count_companions(const ServiceSpec& spec, int change, VolumeFacts& facts);
// The names that a service mounts in any of its slots.
std::set<std::string> volume_names_of(const ServiceSpec& spec);

}  // namespace skein::plan
