// The containers of RUN steps whose build ended with an earlier daemon. They may have secrets in their environment.
#pragma once
#include "runtime/containers/standalone_containers.h"

namespace skein::build {

// Among a container's options: it must not outlast its build.
inline constexpr const char* kEndsWithBuild = "EndsWithBuild";

// Kills and removes them, without waiting for that. Call it before the first build.
void remove_unfinished_steps(const ContainerDirectory& containers, StandaloneContainers& standalone);

}  // namespace skein::build
