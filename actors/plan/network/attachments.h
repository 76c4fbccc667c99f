// Attachments: which networks a service and its tasks are on. Pure.
//
// A service that publishes ports by the routing mesh is on the ingress network without saying so; it comes first, as in
// Swarm. Networks are named by id (the leader sees to it when a spec comes in).
#pragma once
#include <string>
#include <vector>

#include "events/proto/state.pb.h"

namespace skein::plan {

bool needs_networks(const ServiceSpec& spec);  // its tasks are on at least one

// One entry a network, with the service's aliases there and no addresses yet. `ingress_id` may be empty.
std::vector<TaskNetwork> attachments_of(const ServiceSpec& spec, const std::string& ingress_id);

}  // namespace skein::plan
