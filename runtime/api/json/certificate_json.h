// The certificates of routes as JSON. Pure.
#pragma once
#include "events/base/clock.h"
#include "events/proto/state.pb.h"
#include "runtime/api/json/json_out.h"

namespace skein {

Json certificate_to_json(const SiteCertificate& state, const Cluster& cluster, WallTime now);

}  // namespace skein
