// The logs of a service's or a task's containers, on whatever nodes they run, as one stream of Docker's frames.
//
// What could not be read is said at the end, in Docker's words; while following, nodes that go are waited for instead.
// Output that is gone is named by a line "skein: ..." on stderr.
// Threads: run() on the connection's own.
#pragma once
#include <string>

#include "runtime/api/api_context.h"
#include "runtime/api/streams/log_frames.h"
#include "runtime/api/streams/swarm_logs.h"

namespace skein {

Result<void> stream_logs(const ApiContext& context, const LogScope& scope, bool tty, const LogQuestion& question,
                         OutStream& out);

}  // namespace skein
