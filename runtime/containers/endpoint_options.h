// What a user asks of a container's interface on one network: `docker network connect --driver-opt, --link-local-ip`,
// `docker run --network name=NAME,driver-opt=...`.
//
// StandaloneSpec::endpoints has them as Docker's EndpointSettings: {"DriverOpts":{},"LinkLocalIPs":[],"GwPriority":1}.
// Of the options, the name of the interface and its sysctls have an effect; others are only shown, as with Docker.
// Pure. Errors: Docker's texts.
#pragma once
#include <nlohmann/json.hpp>
#include <string>

#include "actors/ports/network_plane.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

// {}: none; `spec` is null for a task.
nlohmann::json endpoint_options(const StandaloneSpec* spec, const std::string& network);
// Empty ones remove what is stored.
void set_endpoint_options(StandaloneSpec& spec, const std::string& network, const nlohmann::json& options);

Result<InterfaceSettings> interface_settings(const nlohmann::json& endpoint);
// Refused: two networks have the same name for their interface.
Result<void> check_endpoint_options(const StandaloneSpec& spec);

}  // namespace skein
