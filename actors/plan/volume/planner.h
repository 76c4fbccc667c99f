// VolumePlanner: the leader's decisions about volumes that are copied between nodes (docs/dev/design/volumes.md).
//
// It is told what the log and the nodes say, and plan() returns what follows for the volumes concerned: events,
// tasks to stop, and orders. An aggregate has one proposal at a time, which is valid only for its revision.
// Without such volumes, moves and drains it does no work. Pure: one owner, no threads; times are passed in.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/volume/backup_planner.h"
#include "actors/plan/volume/planner_parts.h"

namespace skein::plan {

struct VolumeProposal {
  std::string name;  // of the volume; empty: the events are of Storage
  std::string id;
  std::uint64_t revision = 0;
  VolumeDecision decision;
};
struct VolumeCreation {
  VolumeSpec spec;
  std::uint64_t cause_index = 0;
};
struct StackToRead {
  std::string volume;
  std::set<std::string> stacks;
};

struct VolumePlan {
  std::vector<VolumeProposal> proposals;
  std::vector<VolumeCreation> creations;
  std::vector<VolumeStop> stops;
  std::vector<StackToRead> reads;              // answered by set_stack()
  std::map<std::string, VolumeOrders> orders;  // by node, of those whose orders have changed
  std::int64_t look_again_at_ns = 0;
};

class VolumePlanner {
 public:
  VolumePlanner(const Placer& placer, VolumeHomes& plain, std::string leader_node, ClockJump jump)
      : facts_{placer, plain}, leader_node_{std::move(leader_node)} {
    facts_.clock_jump = jump;
  }

  // Each after the placer and the ledger were told. A service comes before its tasks.
  void set_cluster(ClusterPtr cluster);
  void set_storage(StoragePtr storage);
  void set_volume(const ClusterVolumePtr& volume, bool removed, std::int64_t now_ns);
  void set_service(const ServicePtr& service, bool removed);
  void set_task(const TaskPtr& task, const SpecPtr& spec, bool removed);
  void set_task_of_earlier_term(const TaskPtr& task, const SpecPtr& spec);  // after all volumes and services
  void set_node(const std::string& id);
  void node_keeps(const std::string& id, bool keeps);  // its agent has said hello
  void reported(const std::string& id, const VolumeReports& reports, std::int64_t now_ns);
  void set_stack(const std::string& volume, std::vector<WaitingTask> tasks, std::uint64_t index);
  void set_secret(Result<Payload> secret);  // that the setting backup.secret names
  void set_restored_at(std::uint64_t index) { facts_.restored_at = index; }
  void set_log_kind(std::uint32_t level, bool is_drill);
  // The outcome of a proposal or a creation. `failure`: why it was refused; empty: it was not.
  void answered(const std::string& name, const std::string& failure, std::int64_t now_ns);

  VolumeVerdict verdict(const WaitingTask& waiting, std::int64_t now_ns);
  bool has_work() const { return !changed_.empty() || local_changed_ || backup_changed_ || !resend_.empty(); }
  VolumePlan plan(std::int64_t now_ns);
  const VolumeFacts& facts() const { return facts_; }

 private:
  void touch(const std::string& name);
  void touch_all();
  void index_stacks();
  void note_failure(const std::string& name, const VolumeMove& move, const std::string& failure, std::int64_t now_ns);
  void note_local_moves(const Storage& before);
  void plan_volume(const std::string& name, std::int64_t now_ns, VolumePlan& plan);
  void plan_creation(const std::string& name, VolumePlan& plan);
  void plan_backups(std::int64_t now_ns, VolumePlan& plan);
  void propose(const std::string& name, VolumeDecision decision, VolumePlan& plan);
  void set_orders(const std::string& name, const std::map<std::string, VolumeOrder>& orders);
  std::vector<BackupOrder> backups_of_workers() const;
  void restrict_repository(const std::string& node_id, VolumeOrders& orders) const;
  void gather_orders(VolumePlan& plan);

  VolumeFacts facts_;
  const std::string leader_node_;
  BackupPlanner backups_;
  BackupPlan backup_plan_;
  Result<Payload> secret_ = Refusal{Errc::unavailable, {}};
  bool knows_secret_ = false;
  std::map<std::string, std::string> names_;  // of volumes, by id
  std::set<std::string> changed_;             // names
  bool local_changed_ = false, backup_changed_ = false, stacks_changed_ = false;
  std::set<std::string> proposing_;                                   // names; the empty one stands for Storage
  std::map<std::string, std::int64_t> due_;                           // when to look again, by such a name
  std::map<std::string, std::int64_t> refused_until_;                 // likewise
  std::set<std::string> stopping_;                                    // tasks that were asked to
  std::map<std::string, std::map<std::string, VolumeOrder>> orders_;  // by node, then name
  std::map<std::string, std::set<std::string>> ordered_;              // nodes, by name
  std::set<std::string> with_other_orders_;                           // nodes with moves of plain volumes or backups
  std::set<std::string> resend_;                                      // nodes whose orders may have changed
  std::map<std::string, std::string> sent_;                           // serialised, by node
};

}  // namespace skein::plan
