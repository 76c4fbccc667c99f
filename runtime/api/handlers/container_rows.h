// Rows of `docker ps` and `docker system df`, which add what only the node knows: names of networks, paths of volumes,
// sizes. Threads: any.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "runtime/api/api_context.h"
#include "runtime/api/json/containers/container_networks_json.h"

namespace skein {

std::vector<ContainerRecord> newest_first(const ContainerDirectory& containers);
NetworkNames network_names(const ApiContext& context);
// Names that containers have by the links of others on the default bridge, "/web/db", by the container's id.
using LinkedNames = std::multimap<std::string, std::string>;
LinkedNames linked_names(const ApiContext& context, const std::vector<ContainerRecord>& containers);
Json container_row(const ApiContext& context, const ContainerRecord& container, const NetworkNames& names);

// For containers of `inspect`, too.
void put_size(Json& out, const ApiContext& context, const ContainerRecord& container);
void put_volume_paths(Json& container, const ApiContext& context);

}  // namespace skein
