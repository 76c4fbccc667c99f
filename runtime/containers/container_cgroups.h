// The cgroups in which a container is: those of the node, or those below the parent of `docker run --cgroup-parent`.
#pragma once
#include "runtime/containers/container_directory.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/processes/cgroups.h"

namespace skein {

inline Cgroups cgroups_of(const ContainerRecord& container, const Cgroups& of_node) {
  return of_node.with_parent(cgroup_parent(run_options(container)));
}

}  // namespace skein
