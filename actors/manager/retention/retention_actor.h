// The retention actor: archives and drops the oldest records of this manager's log (docs/dev/design/retention.md).
//
// stands for   the beginning of the log on this manager
// receives     ClusterFolded     from the view actor: the settings, tags, and what was decided to be dropped
//              LogActorKnown     once, after the start
//              AskRetention      from anybody: why the last attempt has failed
//              RetentionTick     from itself; StepPrepared, BeginningMoved, FilesScrubbed: from its steps
// sends        AskAggregate      to the leadership actor, while this manager leads: a proposal to drop records
//              LogBegins         to the log actor: which records not to fetch, and whether to fetch the beginning
//              ManagerWarning    to the log actor: why the last attempt has failed
// supervised   by the root; its end ends the process
// restarts as  what the log and the archive hold (retention_steps.h)
// invariants   one step at a time; no timer runs while the retention is off and nothing is left to do
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/commit_signal.h"
#include "actors/base/peer_table.h"
#include "actors/manager/log_disk.h"
#include "actors/manager/log_messages.h"
#include "actors/manager/retention/retention_steps.h"

namespace caf {
class actor_system;
}

namespace skein {

struct ClusterFolded {
  ClusterPtr cluster;
  std::vector<TimeSetBack> set_back;
  std::string value_key_payload;
};
struct LogActorKnown {
  LogActor log;
};
struct RetentionTrouble {
  std::string why;  // empty: there is none
  WallTime since;
};
struct AskRetention {
  std::function<void(const RetentionTrouble&)> reply;
};
struct RetentionTick {
  std::uint64_t timer = 0;
};
struct StepPrepared {
  ClusterPtr cluster;  // as it was when the step began
  std::shared_ptr<const Result<RetentionStep>> step;
};
struct BeginningMoved {
  LogIndex to;
  Result<void> outcome;
};
struct FilesScrubbed {
  Result<void> outcome;
};
using RetentionActor = serves<void(ClusterFolded), void(LogActorKnown), void(AskRetention), void(RetentionTick),
                              void(StepPrepared), void(BeginningMoved), void(FilesScrubbed)>;

struct RetentionArgs {
  std::shared_ptr<const RetentionParts> parts;
  LogDisk* disk = nullptr;  // outlives the actor
  // Runs work that may wait long for the archive's file system; empty: the disk's second thread does.
  std::function<void(std::function<void()>)> background;
  std::shared_ptr<const CommitSignal> signal;
  std::shared_ptr<const PeerTable> table;
  WorldPtr world;
  LeadershipActor leadership;
};

RetentionActor spawn_retention(caf::actor_system& system, RetentionArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ClusterFolded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LogActorKnown)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AskRetention)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RetentionTick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::StepPrepared)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::BeginningMoved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FilesScrubbed)
