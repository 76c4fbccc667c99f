// Containers as Docker shows them: `ps` and `inspect`. Pure; any thread.
#pragma once
#include <map>
#include <string>

#include "runtime/api/json/containers/container_networks_json.h"
#include "runtime/api/json/json_out.h"
#include "runtime/containers/container_directory.h"

namespace skein {

Json container_summary(const ContainerRecord& container, WallTime now, const NetworkNames& names = {});
Json container_to_json(const ContainerRecord& container, const NetworkNames& names);

// The spec's own labels and com.docker.swarm.{node,service,task}..., sorted.
std::map<std::string, std::string> container_labels(const ContainerRecord& container);
std::string health_word(Health health);                    // "starting", "healthy", "unhealthy"
std::string state_word(const ContainerRecord& container);  // "created", "running", "paused", "restarting", "exited"

}  // namespace skein
