// What nodes and tasks consume, as `GET /skein/v1/usage` and `skein top --format json` give it. Pure.
#pragma once
#include "events/proto/usage.pb.h"
#include "runtime/api/json/json_out.h"

namespace skein {

Json cluster_usage_json(const ClusterUsage& usage);

}  // namespace skein
