// The revert actor: begins a revert, submits its steps one after the other, and logs its end.
//
// stands for   plan::next_revert_move(), on the leader, for one term
// receives     Submit         BeginRevert and CancelRevert
//              FoldedRecords  the cluster, which may have a revert
//              LookAtRevert   from itself, after a pause
//              RevertChecked, RevertSeen   what it has read from the View
//              RevertAnswered the outcome of a step, or of the revert's end
// sends        Submit to leadership, for each step; AskAggregate for the cluster's events
// supervised   by leadership; ends with the term
// restarts as  the View says: Cluster.revert names the steps, and the remembered commands say which are done
// invariants   one read, step or end is in flight at a time; without a revert it does no work
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

struct LookAtRevert {
  std::uint64_t timer = 0;
};
struct RevertChecked {
  struct Content;
  std::shared_ptr<const Content> content;
};
struct RevertSeen {
  struct Content;
  std::shared_ptr<const Content> content;
};
struct RevertAnswered {
  Outcome outcome;
  bool of_end = false;
};
using RevertActor = serves<void(Submit), void(FoldedRecords), void(LookAtRevert), void(RevertChecked), void(RevertSeen),
                           void(RevertAnswered)>;

struct RevertArgs {
  std::string node_id;  // this manager's
  WorldPtr world;
  LeadershipActor leadership;
  std::function<void(std::function<void(const View&)>)> read;  // LeaderSeed::read
};

RevertActor spawn_revert(caf::local_actor& parent, RevertArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtRevert)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RevertChecked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RevertSeen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RevertAnswered)
