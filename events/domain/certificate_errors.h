// What is wrong with the certificate of a route, in words that say what to mend. Pure.
#pragma once
#include <string>

#include "events/base/clock.h"
#include "events/proto/state.pb.h"

namespace skein::certificate {

bool awaits_authority(const SiteCertificate& state, const Cluster& cluster, WallTime now);
std::string error_of(const SiteCertificate& state, const Cluster& cluster, const AcmeAccount& account,
                     WallTime now);  // empty: nothing

}  // namespace skein::certificate
