// What the commands that change services share: finding one, and finding the ids that a spec names.
#pragma once
#include <string>

#include "tools/skein/client/cluster_access.h"
#include "tools/skein/session.h"

namespace skein::cli {

// not_found with docker's text.
Result<Service> find_service(Session& session, const std::string& typed);
// Fills in the ids of secrets, configs and networks that the spec names.
Result<void> resolve_names(const ClusterAccess& cluster, ServiceSpec& spec);
// The same, and the values of bare environment variables.
Result<void> resolve(Session& session, ServiceSpec& spec);

}  // namespace skein::cli
