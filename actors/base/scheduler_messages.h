// What the scheduler actor is told, and its handle. The rules are those of messages.h.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "actors/base/messages.h"
#include "actors/base/volume_messages.h"
#include "actors/plan/service/decision_cause.h"
#include "events/domain/reasons.h"

namespace skein {

struct PlaceNow {
  bool again = false;  // also what found no node before
};
// A task on networks that found a node could not get its addresses. It is held back already, with the reason.
struct NoAddress {
  std::string task_id;
};
struct LookAtStartOrder {};
struct StartOrderSeen {
  std::map<std::pair<std::string, std::uint64_t>, TaskError> waits_for;          // by service and spec version
  std::map<std::pair<std::string, std::uint64_t>, plan::DecisionCause> came_up;  // for those that wait for nothing
};
// The log has answered a proposal of volumes' homes, or it is time to make it again.
struct HomesLogged {
  bool failed = false;
};

using SchedulerActor =
    serves<void(FoldedRecords), void(PlaceNow), void(NoAddress), void(LookAtStartOrder), void(StartOrderSeen),
           void(HomesLogged), void(NodeKeepsVolumes), void(VolumesReported), void(Submit), void(VolumeStep)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PlaceNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NoAddress)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtStartOrder)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::StartOrderSeen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HomesLogged)
