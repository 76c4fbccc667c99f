// The eraser actor: carries out logged erasures on this manager's files (events/store/erasure_work.h).
//
// stands for   the erasures that this manager has not finished
// receives     EraserSources     once, when the view actor and the forwarder exist
//              LookForErasures   from the view actor after an erasure or a snapshot; from itself every two seconds once
//                                the log has an erasure, because older records may come from other managers
//              ErasuresRead      from the view actor
//              EraserStepEnded   from the disk, after one step; from the forwarder, after FinishErasure
// sends        ReadView to the view actor; one step at a time to the disk's second thread; FinishErasure to the leader
// supervised   by the root
// restarts as  the log's ErasureMark; unfinished work begins again
// invariants   FinishErasure is submitted only when the mark is durable; a step that fails is tried again
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/view_messages.h"
#include "actors/manager/forwarder_actor.h"
#include "actors/manager/log_disk.h"
#include "events/store/lmdb/segment_store.h"

namespace caf {
class actor_system;
}

namespace skein {

struct EraserSources {
  ViewActor view;
  ForwarderActor forwarder;
};
struct LookForErasures {
  std::uint64_t timer = 0;  // 0: not from a timer
};
struct ErasuresRead {
  std::vector<LogIndex> erasures;
  LogIndex finished;  // by this manager, as the log says
  LogIndex dropped;   // the last record that a retention has dropped
};
struct EraserStepEnded {
  enum class Next : unsigned char { step, look_soon, look_later, report };
  Next next = Next::look_later;
  std::string failure = {};
};
using EraserActor = serves<void(EraserSources), void(LookForErasures), void(ErasuresRead), void(EraserStepEnded)>;

struct EraserArgs {
  std::string node_id;
  LogDisk* disk = nullptr;                 // outlives the actor
  std::shared_ptr<SegmentStore> segments;  // null: there are none
  WorldPtr world;
};

EraserActor spawn_eraser(caf::actor_system& system, EraserArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::EraserSources)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookForErasures)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ErasuresRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::EraserStepEnded)
