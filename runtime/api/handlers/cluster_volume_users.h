// Containers of `docker run` that have a volume of the driver `skein`. The leader knows only tasks.
#pragma once
#include "runtime/api/handlers/handlers.h"

namespace skein {

// Refused (conflict): the volume's owner has one, running or not. Without `force` in the request, also if the owner is
// not down and does not answer. It blocks.
Result<void> check_no_standalone_user(const ApiContext& context, Gateway& gateway, const ClusterVolume& volume,
                                      const Request& request);

}  // namespace skein
