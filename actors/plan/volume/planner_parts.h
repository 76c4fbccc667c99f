// The decisions of the planner of volumes (planner.h), by the file that has them. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/volume/planner_facts.h"
#include "events/domain/reasons.h"

namespace skein::plan {

struct MoveFailure {
  std::string text = {};  // empty: none
  VolumeMoveFailed::Reason reason = VolumeMoveFailed::NO_REASON;
};

// ---- planner_nodes.cpp ----
// Whether the node meets the constraints of the services that need the volume. `is_plain`: it has no pool.
bool suits_volume(const VolumeFacts& facts, const std::string& name, bool is_plain, const Node& node);
// Why the node cannot get the volume or a copy of it now; empty: it can.
std::string obstacle_for_volume(const VolumeFacts& facts, const std::string& name, bool is_plain,
                                const std::string& node_id);
// Why the volumes that are mounted with it cannot follow it; empty: they can.
std::string obstacle_for_companions(const VolumeFacts& facts, const std::string& name, const std::string& from,
                                    const std::string& to);
// The node that the volume's tasks are to run on instead of `from`, which may be empty. Empty: there is none.
std::string destination_of(const VolumeFacts& facts, const std::string& name, bool is_plain, const std::string& from);
// The node to which a volume is going that a task mounts together with this one, and that was on `from`; or empty.
std::string companion_destination(const VolumeFacts& facts, const std::string& name, const std::string& from);
// What the source has reported for this move; empty until it has.
const MoveReport& progress_of(const VolumeFacts& facts, const std::string& name, const VolumeMove& move);
// Whether all volumes that move with this one are so far that their tasks may stop.
bool companions_are_copied(const VolumeFacts& facts, const std::string& name, const VolumeMove& move);
// Whether the receiver has all their data, so that they can change the node together.
bool companions_are_delivered(const VolumeFacts& facts, const std::string& name, const VolumeMove& move);
// Not empty: the move of one of those volumes has failed or was cancelled, so this one must end, too.
MoveFailure companion_failure(const VolumeFacts& facts, const std::string& name, const VolumeMove& move);
// A plain volume on the owner of `volume` that a task mounts together with it, and would wait for; empty: none.
std::string plain_companion_on_owner(const VolumeFacts& facts, const ClusterVolume& volume);
VolumeMove move_between(const VolumeFacts& facts, const std::string& name, const std::string& from,
                        const std::string& to);

// ---- planner_copies.cpp ----
const VolumeCopyStatus* status_of_copy(const VolumeReport* owner_report, const std::string& node_id);
// It was a standby when the backup of a restored log was made, and has not shown that it has not taken over since.
bool may_have_taken_over(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeCopy& copy);
std::vector<VolumeCopy> wanted_copies(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns,
                                      VolumeDecision& decision);

// ---- planner_snapshots.cpp ----
void decide_snapshots(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns, VolumeDecision& decision);
// Those of `nodes` that are ready and have it.
std::set<std::string> with_snapshot(const VolumeFacts& facts, const ClusterVolume& volume, std::set<std::string> nodes,
                                    const std::string& name);
// Among the holders, or else among the other nodes.
std::set<std::string> nodes_with_snapshot(const VolumeFacts& facts, const ClusterVolume& volume,
                                          const std::string& name);
bool is_snapshot_needed(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeSnapshot& snapshot);

// ---- planner_options.cpp ----
Result<Decision> decide_update(const VolumeFacts& facts, const ClusterVolume& volume, const UpdateVolume& command);
struct ServiceOptions {
  std::string service;
  std::uint64_t version = 0;  // of its spec
  Result<Decision> decision;
};
std::optional<ServiceOptions> options_of_services(const VolumeFacts& facts, const ClusterVolume& volume);
std::string problem_of_options(const VolumeFacts& facts, const ClusterVolume& volume);  // empty: they are in effect

// ---- planner_owners.cpp ----
// `keeps_former`: the present owner's data is kept in a snapshot of this kind.
std::vector<Event> owner_change(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& to,
                                const VolumeOpening& opening, std::optional<VolumeSnapshot::Kind> keeps_former);
std::vector<Event> move_begun(const ClusterVolume& volume, const VolumeMove& move);
Event move_failed(const ClusterVolume& volume, const MoveFailure& failure);
// Also pauses the volume if a revert has left old specs with it.
std::vector<Event> move_given_up(const ClusterVolume& volume, const MoveFailure& failure);
bool is_unused(const VolumeFacts& facts, const ClusterVolume& volume);  // so that its move or restore may end
VolumeDecision decide_volume(VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns);

// ---- planner_failover.cpp ----
// The writes that a node's copy may lack, in the cluster's time.
struct MissingWrites {
  std::int64_t from_ns = 0, until_ns = 0;
};
std::optional<MissingWrites> missing_writes(const VolumeFacts& facts, const ClusterVolume& volume,
                                            const std::string& node_id, std::int64_t now_ns);  // nullopt: not known
// The standby that takes over from a lost owner. Refused, with the reason for people: none does, or none yet.
Result<std::string> successor_of(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns);
std::vector<Event> failover_to(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& to,
                               std::int64_t now_ns);
// Of a failover that the new owner has carried out. REQUIRES its report.
void state_loss(const VolumeFacts& facts, const ClusterVolume& volume, VolumeOpened& opened);

// ---- planner_restored.cpp ----
std::uint64_t epoch_after(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeOpening& opening,
                          std::uint64_t highest_reported);
// The node may have writable data for which the log has no snapshot. It gets no order, which would delete that data.
bool may_have_unlisted_data(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id);
// Of the writable data that the node has reported.
Event left_behind_request(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id,
                          std::uint64_t number);
void decide_unlisted_data(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision);
// Whether the report has a protected snapshot that was not dropped, and that no holder which is ready has.
bool has_only_copy_of_snapshot(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeReport& report);
// These two REQUIRE a decision without events.
void decide_unlisted_snapshots(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision);
void decide_missing_snapshots(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision);

// ---- planner_local.cpp ----
// Why the plain volume cannot leave that node; empty: it can.
std::string obstacle_to_leaving(const VolumeFacts& facts, const std::string& name, const std::string& node_id);
// Whether a drain of that node is moving the plain volume, or will try to.
bool moves_with_drain(const VolumeFacts& facts, const std::string& name, const std::string& node_id);
Event local_move_begun(const VolumeFacts& facts, const VolumeMove& move);
Event local_move_ended(const VolumeFacts& facts, const std::string& name, const MoveFailure& failure);
VolumeDecision decide_local_moves(VolumeFacts& facts, std::int64_t now_ns);

// ---- planner_gate.cpp ----
struct VolumeVerdict {
  std::string node = {};                            // the task must go there,
  std::string reason = {};                          // or wait for this; neither: volumes do not decide
  DecisionCause cause = {};                         // of the end of its wait, if a volume has caused it
  bool is_outdated = false;                         // it must be replaced
  TaskStatus::Reason code = TaskStatus::NO_REASON;  // of `reason`
};
VolumeVerdict verdict_on(VolumeFacts& facts, const WaitingTask& waiting, std::int64_t now_ns);
// Why no task can use the volume now; no text: one can.
TaskError why_unusable(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns);

// ---- planner_commands.cpp ----
struct VolumeCommandEvents {
  const ClusterVolume* volume = nullptr;  // nullptr: they are of Storage
  std::vector<Event> events = {};
};
Result<VolumeCommandEvents> decide_volume_command(const VolumeFacts& facts, const Command& command,
                                                  std::int64_t now_ns);

// ---- planner_orders.cpp ----
std::set<std::string> holders_of(const ClusterVolume& volume);  // the nodes that keep its pool
std::map<std::string, VolumeOrder> orders_for(const VolumeFacts& facts, const ClusterVolume& volume);  // by node
LocalMoveOrder order_for(const VolumeFacts& facts, const VolumeMove& move);
VolumeStatusList status_of_volumes(const VolumeFacts& facts, std::int64_t now_ns);

}  // namespace skein::plan
