// TaskLogs: what the containers of a service, a stack or one task have written, on all nodes, in batches of
// control.proto.
//
// Order and following: runtime/api/streams/swarm_logs.h. Errors: not_found, with Docker's text; invalid, the
// expression of `grep`. Threads: blocks the caller's.
#pragma once
#include <functional>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"
#include "runtime/containers/container_directory.h"
#include "runtime/history/service_lineage.h"

namespace skein {

struct LogSink {
  std::function<bool(const control::LogBatch&)> send;  // false: the asker has gone
  std::function<bool()> gone;
};

// `services`: those of request.stack() or request.service(); none for a task.
Result<void> stream_task_logs(Gateway& gateway, const ContainerDirectory& containers,
                              const control::LogsRequest& request, const ServiceLineage& services, const LogSink& sink);

}  // namespace skein
