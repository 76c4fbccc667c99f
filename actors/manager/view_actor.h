// The view actor: folds what is committed, once for everybody on this node.
//
// stands for   the state of the cluster as of the last committed record this node knows
// receives     Committed         from the log actor: records to fold, in order
//              StateReplaced     from the log actor: a snapshot takes the place of records that are not here
//              LeadLost          from the log actor; passed on in order
//              ReadView          from anybody: a short function to run against the View
//              WhenFolded        from anybody: what to do once an index is folded
//              NoneComes, Stalled   from the log actor: nobody is to wait for what may never be folded
// sends        Lead              to the leadership actor when a record opens this node's own term: the whole state
//              Folded            to the leadership actor while this node leads: what each record changed
//              LeadLost          to the leadership actor
// supervised   by the root; its end ends the process
// restarts as  the newest snapshot, then the records after it
// invariants   folds every record once and in order; a state digest that differs from the recorded one stops the node
// also         erases the payloads that events say are erased, or that nothing names; announces the folded index to
//              tails (CommitSignal), and has snapshots saved (snapshot_schedule.h); tells the retention actor when the
//              cluster has changed
#pragma once
#include <functional>
#include <memory>

#include "actors/base/commit_signal.h"
#include "actors/base/view_messages.h"
#include "actors/manager/log_disk.h"
#include "events/store/lmdb/segment_store.h"

namespace caf {
class actor_system;
}

namespace skein {

struct ViewArgs {
  std::shared_ptr<View> view;  // as of the snapshot; this actor's own from now on
  std::string node_id;
  LogDisk* disk = nullptr;         // for snapshots; outlives the actor
  CommitSignal* signal = nullptr;  // outlives the actor
  LeadershipActor leadership;
  std::function<void(const Refusal&)> give_up;
  std::function<void(const Change&)> on_change{};  // ManagerParts::on_change; may be empty, as the next
  std::function<void(const View&)> on_state{};
  std::shared_ptr<SegmentStore> segments{};            // null: none are stored
  std::function<void(LogIndex)> on_segments_missed{};  // those up to this one's end are made by others; may be empty
  LogIndex caught_up_at{};  // on_state is called when this index is folded: the log's last one at the start
  // Called at the start, and after the cluster or the log's clock has changed or values were erased; may be empty.
  std::function<void(const View&)> on_cluster{};
};

ViewActor spawn_view(caf::actor_system& system, ViewArgs args);

}  // namespace skein
