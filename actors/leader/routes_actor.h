// The routes actor: tells entry nodes the HTTP routes, and delays the stop of tasks that work on their requests.
//
// stands for   the routes of the cluster, on the leader, for one term
// receives     FoldedRecords     every record
//              RouteStates       from the View: the tasks of a service that has got its first route
//              NodeServesRoutes  from a node actor; answered with all routes, then changes
//              RoutesReported    likewise: what its proxy serves, and what it has counted
//              DrainRequests     likewise: a task is to stop
//              Submit            ReadRouteStatus
//              TellEntries, LookAtDrains   from itself
// sends        RouteChanges to agents; DrainTask to the networks actor; TrafficCounted to leadership
// supervised   by leadership; ends with the term
// invariants   each node gets the changes in the order of the log. Every DrainRequests is passed on, at the latest
//              after the drain timeout of its routes
#pragma once
#include <memory>

#include "actors/base/route_messages.h"

namespace caf {
class local_actor;
}

namespace skein {

struct RoutesArgs {
  WorldPtr world;
  std::shared_ptr<const LeaderSeed> seed;
  NetworksActor networks;
  TrafficRouter traffic;
};

RoutesActor spawn_routes(caf::local_actor& parent, RoutesArgs args);

}  // namespace skein
