// TaskLogs: what the containers of a service or of one task have written, on all nodes, in batches of control.proto.
//
// Order and following: runtime/api/streams/swarm_logs.h. Errors: not_found,
// Docker's text. Threads: blocks the caller's.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"
#include "runtime/containers/container_directory.h"

namespace skein {

struct LogSink {
  std::function<bool(const control::LogBatch&)> send;  // false: the asker has gone
  std::function<bool()> gone;
};

Result<void> stream_task_logs(Gateway& gateway, const ContainerDirectory& containers,
                              const control::LogsRequest& request, const LogSink& sink);

}  // namespace skein
