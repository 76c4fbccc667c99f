// The scheduler actor: gives waiting tasks a node, and always says why not.
//
// stands for   placement, on the leader, for one term
// receives     FoldedRecords    tasks, nodes, services, volumes and the cluster
//              PlaceNow         from itself, kPlaceDelay after the first change: a batch gathers meanwhile; from the
//                               networks actor when addresses became free
//              NoAddress        from the networks actor: a task it was to assign is held back
//              LookAtStartOrder, StartOrderSeen   from itself and the View, while first tasks wait for other services
//              HomesLogged      the outcome of its proposal of volumes' homes
//              NodeKeepsVolumes, VolumesReported, Submit, VolumeStep
//                               for its part that directs volumes (volume_plan_runner.h)
// sends        AskTask{assign} and AskTask{hold_back} to leadership; AssignOnNetworks to the networks actor;
//              AskAggregate with the homes of volumes, for the actor of Storage
// supervised   by leadership, which ends it with the term; rebuilt from the seed
// invariants   a task is asked to be assigned once; until the log shows the result its resources count as taken; work
//              follows what changed, not the cluster's size
#pragma once
#include <chrono>
#include <memory>
#include <string>

#include "actors/base/network_messages.h"
#include "actors/base/scheduler_messages.h"

namespace caf {
class local_actor;
}

namespace skein {

inline constexpr std::chrono::milliseconds kPlaceDelay{2};

struct SchedulerArgs {
  std::shared_ptr<const LeaderSeed> seed;
  WorldPtr world;
  TaskRouter router;
  NetworksActor networks;  // assigns tasks that need addresses
  std::string node_id;
  LeadershipActor leadership;
  std::uint64_t restored_at = 0;  // not 0: the log was restored or forced at this index, so nodes may know more
};

SchedulerActor spawn_scheduler(caf::local_actor& parent, SchedulerArgs args);

}  // namespace skein
