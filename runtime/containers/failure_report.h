// What is seen of a task's container that has failed, at its end: the node's state, the last bad health check, and the
// last lines that the container has written. Whoever looks later finds the container gone.
//
// Lines are left out where the service or the container has the label skein.failure-output=false.
// Reads the container's log and /proc; any thread.
#pragma once
#include <cstdint>
#include <memory>

#include "events/proto/access.pb.h"
#include "runtime/containers/container_directory.h"

namespace skein {

// Null: it is no task's, or it has not failed. `lines`: at most so many of its output. They expire after
// `keep_ns`; with 0, there are none.
std::shared_ptr<const TaskFailureDescribed> describe_failure(const ContainerRecord& container,
                                                             const ContainerDirectory& containers, int lines,
                                                             std::int64_t keep_ns);

}  // namespace skein
