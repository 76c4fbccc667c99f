// ClusterCopy: a temporary copy of the cluster's state, which answers questions and commands.
//
// It runs the leader's code (actors/rehearsal/rehearsal.h), so it refuses what the cluster would refuse. It lacks the
// content of secrets and configs. Threads: one. Errors: the cluster's.
#pragma once
#include <memory>

#include "tools/skein/client/cluster_access.h"

namespace skein::cli {

class ClusterCopy {
 public:
  // Copies the current state. Refused: this node is not a manager.
  static Result<std::unique_ptr<ClusterCopy>> take(Session& session);
  ~ClusterCopy();
  ClusterAccess access() const;

 private:
  struct State;
  explicit ClusterCopy(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein::cli
