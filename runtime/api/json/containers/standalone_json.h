// What `docker run` and `docker create` send, as a container of this node alone
// (runtime/containers/standalone_containers.h).
//
// Pure. What cannot be honoured is refused by name, never left out in silence; small things are warned of.
#pragma once
#include <string>
#include <vector>

#include "runtime/api/json/json_reader.h"
#include "runtime/containers/processes/cgroup_support.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

struct StandaloneWanted {
  StandaloneSpec spec;                    // without an id and a name
  std::vector<std::string> volumes_from;  // "container[:ro]": whose volumes it has, too
  std::vector<std::string> links;         // "container[:alias]" of others that must be there: HostConfig.Links
  bool publish_all = false;               // also what the image exposes: expose_ports() (standalone_ports.h)
  std::vector<std::string> warnings;
};

// ContainerConfig with its HostConfig. `cgroups`: of the node. Refused through the reader's fault.
StandaloneWanted standalone_from_json(const JsonReader& from, const CgroupSupport& cgroups = {});

// Docker's EndpointSettings, for a network that is named by id or name.
TaskNetwork attachment_from_json(const std::string& network, const JsonReader& endpoint);
// Its options, as runtime/containers/endpoint_options.h stores them.
nlohmann::json endpoint_options_from_json(const JsonReader& endpoint);

}  // namespace skein
