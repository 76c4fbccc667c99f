// Namespaces that a container shares with another one: `docker run --pid container:X`, `--ipc container:X`.
//
// The other one must be running; its first process identifies the namespace. Threads: any. Errors: Docker's texts.
#pragma once
#include "actors/ports/executor.h"
#include "runtime/containers/container_directory.h"

namespace skein {

Result<void> share_namespaces(const ContainerDirectory& containers, PrepareRequest& request);

}  // namespace skein
