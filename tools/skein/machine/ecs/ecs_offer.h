// What the provider offers: images, and instance types in stock. Asked before anything is made.
#pragma once
#include "tools/skein/machine/ecs/ecs_session.h"

namespace skein::cli {

// Sets the field ImageID, unless the user has chosen one, to the newest Debian 12 for the instance type: skein's
// packages are made for that system.
Result<void> choose_ecs_image(EcsSession& session);

// Sets the vSwitch and the categories of the disks, unless the user has chosen them, to ones with which the instance
// type is in stock. Otherwise the refusal names flags, zones or types. Endpoints that cannot tell are no obstacle.
Result<void> choose_ecs_offer(EcsSession& session);

}  // namespace skein::cli
