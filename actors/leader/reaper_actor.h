// The reaper actor: lets go of ended tasks that are no longer shown.
//
// stands for   the history limit, on the leader, for one term
// receives     FoldedRecords            tasks that concern it, and the cluster's task history limit
//              ReapNow                  from itself, kReapDelay after the first slot became dirty
//              ToReap, LookAtAll        from itself, by way of the view
//              NotReaped                from itself: a task that could not be taken off yet
// sends        AskTask{reap} to leadership
// supervised   by leadership, which ends it with the term; rebuilt from the seed
// invariants   keeps nothing of tasks but where something ended; looks it up in the View, a service at a time
//              the log keeps what is reaped: --at and log tail still show it
#pragma once
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

inline constexpr std::chrono::milliseconds kReapDelay{250};

struct ReapNow {};
struct ToReap {
  std::vector<TaskPtr> tasks;
};
struct NotReaped {  // for want of room on the disk, or of a lead
  std::string service_id;
  std::uint64_t slot = 0;
};
struct LookAtAll {
  std::vector<ServicePtr> services;
};
using ReaperActor = serves<void(FoldedRecords), void(LookAtAll), void(ToReap), void(NotReaped), void(ReapNow)>;

struct ReaperArgs {
  std::shared_ptr<const LeaderSeed> seed;
  WorldPtr world;
  TaskRouter router;
  std::string node_id;
};

bool concerns_reaper(const FoldedRecord& record);
ReaperActor spawn_reaper(caf::local_actor& parent, ReaperArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReapNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ToReap)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NotReaped)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtAll)
