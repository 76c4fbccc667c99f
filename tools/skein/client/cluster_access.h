// ClusterAccess: sends questions and commands to a cluster: the real one, or a temporary copy.
// Threads: one. Errors: the cluster's.
#pragma once
#include <functional>

#include "events/base/result.h"
#include "events/proto/commands.pb.h"
#include "events/proto/control.pb.h"

namespace skein::cli {

struct Session;

struct ClusterAccess {
  std::function<Result<control::Answer>(const control::Question&)> ask;
  std::function<Result<Outcome>(Command)> submit;
};

ClusterAccess access_of(Session& session);
Result<control::Answer> all_of(const ClusterAccess& cluster, control::Kind kind);

}  // namespace skein::cli
