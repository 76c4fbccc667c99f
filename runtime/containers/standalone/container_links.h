// Links of `docker run --link` on the default bridge: a line in the container's /etc/hosts and Docker's environment
// variables describe the other container. On other networks, links are names (netmesh/dns). Pure, except for
// `containers`. Source: moby daemon/links, container_operations_unix.go. Errors: Docker's texts.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

struct LinkOnBridge {
  std::string hosts_line;        // "172.17.0.2 alias hostname name"
  std::vector<std::string> env;  // "DB_PORT=tcp://172.17.0.2:5432"
};

// `from`: the name of the container that gets the link.
Result<LinkOnBridge> link_on_bridge(const ContainerDirectory& containers, const ContainerLink& link,
                                    const std::string& from);

}  // namespace skein
