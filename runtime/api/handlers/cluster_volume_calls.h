// The part of the volume handlers that concerns the driver `skein`. Threads: any at once; calls block.
#pragma once
#include <string>

#include "runtime/api/api_context.h"
#include "runtime/api/cluster_volumes.h"

namespace skein {

// The cluster's volume that a request means. nullptr: there is none, this node is no manager, or it has a volume of
// another driver with this name, which comes first as in Docker.
ClusterVolumePtr cluster_volume_meant(const ApiContext& context, const std::string& typed);

// Refused: the container would get a new, empty volume in place of the cluster's, which is on other nodes; or a
// mount without a driver could mean either the cluster's or a plain one.
Result<void> check_cluster_volume_mounts(const ApiContext& context, const ContainerSpec& container);

Result<Response> show_cluster_volume(const ApiContext& context, const std::string& typed, int status = 200);
// A volume that exists stays as it is, and is shown.
Result<Response> create_cluster_volume(const ApiContext& context, const Request& request, const JsonReader& from,
                                       const ReadFault& fault);
Result<Response> update_cluster_volume(const ApiContext& context, const Request& request);  // only its availability
// Waits some seconds until the nodes have deleted the data. If one is away, the removal goes on afterwards.
Result<void> remove_cluster_volume(const ApiContext& context, const Request& request, const std::string& id);

}  // namespace skein
