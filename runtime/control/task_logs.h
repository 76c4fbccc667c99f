// TaskLogs: what the containers of a service, a stack or one task have written, on all nodes, in batches of
// control.proto.
//
// Order and following: runtime/api/streams/swarm_logs.h. Errors: not_found, with Docker's text; invalid, the
// expression of `grep`. Threads: blocks the caller's.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"
#include "runtime/containers/container_directory.h"

namespace skein {

struct LogSink {
  std::function<bool(const control::LogBatch&)> send;  // false: the asker has gone
  std::function<bool()> gone;
};

std::vector<std::string> services_of_stack(Gateway& gateway, const std::string& stack);  // their ids

// `stack_services`: those of request.stack().
Result<void> stream_task_logs(Gateway& gateway, const ContainerDirectory& containers,
                              const control::LogsRequest& request, const std::vector<std::string>& stack_services,
                              const LogSink& sink);

}  // namespace skein
