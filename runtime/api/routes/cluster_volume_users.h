// Containers of `docker run` that have a volume of the driver `skein`. The leader knows only tasks.
#pragma once
#include <string>

#include "runtime/api/routes/routes.h"

namespace skein {

// The id of one on the volume's owner, running or not. Empty: there is none, or that node does not tell. It blocks.
std::string standalone_user_of(const ApiContext& context, Gateway& gateway, const ClusterVolume& volume,
                               const Request& request);

}  // namespace skein
