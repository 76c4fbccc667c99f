// What `docker update` changes in a container: its limits and its restart policy. Pure. Errors: Docker's texts.
#pragma once
#include <string>
#include <vector>

#include "runtime/api/json/json_out.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

struct ContainerUpdate {
  StandaloneSpec spec;
  std::vector<std::string> warnings;
};
// `body`: Docker's Resources with a RestartPolicy. Fields that are missing, 0 or empty are not changed.
Result<ContainerUpdate> updated_spec(const ContainerRecord& container, const nlohmann::json& body,
                                     const CgroupSupport& cgroups);

}  // namespace skein
