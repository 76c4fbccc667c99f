// Deployments: what users of the simulated swarm ask for, and when a service is as it was asked for.
//
// Drawn are all modes, update and rollback policies, restart policies, images that nobody has. Pure.
#pragma once
#include <string>

#include "events/base/rng.h"
#include "events/views/view.h"

namespace skein::sim {

inline constexpr const char* kMissingImage = "bb:missing";
inline constexpr const char* kJobPrefix = "job";  // of names: their containers end

// REQUIRES spec.name() set.
void draw_service(Rng& rng, ServiceSpec& spec);
void always_restart(ServiceSpec& spec);  // else a drain ends its tasks for good
void add_route(ServiceSpec& spec);       // for the host NAME.test; a job gets none
// Another image, scale or policy; what it was may come again.
void draw_update(Rng& rng, ServiceSpec& spec);

// Why it is not at rest as its spec and policies want it: one task a slot that runs (a job's is complete), of the
// current spec, and no roll-out under way. Empty: it is. What a policy allows is at rest, too: a paused roll-out, a
// slot that failed and may not be restarted.
std::string unsettled(const View& view, const Service& service);

}  // namespace skein::sim
