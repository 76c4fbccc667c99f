// Config changes: Dockerfile instructions applied to an image configuration: `docker import --change`.
//
// Is: CMD ENTRYPOINT ENV EXPOSE USER WORKDIR LABEL STOPSIGNAL VOLUME HEALTHCHECK ONBUILD. Is not: a Dockerfile builder.
// Source: Dockerfile reference; moby builder/dockerfile, BuildFromConfig. Errors: Errc::invalid with its texts.
#pragma once
#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::images {

// Ports that the changes of one call may name: each port of each protocol once.
inline constexpr std::size_t kExposedPortsMax = std::size_t{3} * 65536;

// `config` is the "config" object of an image configuration.
Result<void> apply_changes(const std::vector<std::string>& changes, nlohmann::json& config);

// Refuses a configuration in which a field that instructions read or extend has the wrong type. Removes such fields if
// they are null and should be texts. REQUIRES an object.
Result<void> prepare_for_changes(nlohmann::json& config);
// Replaces or appends "name=value" in Env. REQUIRES prepare_for_changes().
void set_variables(const std::vector<std::pair<std::string, std::string>>& variables, nlohmann::json& config);
// Refuses the instructions that may not follow ONBUILD.
Result<void> check_trigger(std::string_view instruction);

}  // namespace skein::images
