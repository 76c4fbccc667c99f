// The values that apply where a service's spec has none. Pure: any thread.
#pragma once
#include "events/proto/types.pb.h"

namespace skein {

// What `insertDefaults=true` of the Engine API fills in (swarmkit api/defaults/service.go).
void insert_defaults(ServiceSpec& spec);

}  // namespace skein
