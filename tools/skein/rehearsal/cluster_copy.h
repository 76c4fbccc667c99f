// ClusterCopy: a temporary copy of the cluster's state, which answers questions and commands.
//
// It runs the leader's code (actors/rehearsal/rehearsal.h), and asks the daemon's access rules about each command, so
// it refuses what the cluster would refuse. It lacks the content of secrets and configs.
// Threads: one. Errors: the cluster's.
#pragma once
#include <functional>
#include <memory>

#include "events/views/view.h"
#include "tools/skein/client/cluster_access.h"

namespace skein::cli {

class ClusterCopy {
 public:
  // Copies the current state. Refused: this node is not a manager.
  static Result<std::unique_ptr<ClusterCopy>> take(Session& session);
  ~ClusterCopy();
  ClusterAccess access() const;  // asks the real cluster whether data equals a content; the session must still exist
  // Compares nothing, so no difference is logged. Data is new if the cluster takes new versions, else unchanged.
  ClusterAccess access_without_comparing() const;
  void read(const std::function<void(const View&)>& reader) const;
  struct Source {
    LogIndex index;
    WallTime time;
  };
  const Source& taken_at() const;  // the last record of the real cluster that it has

 private:
  struct State;
  ClusterAccess access(bool compares) const;
  explicit ClusterCopy(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein::cli
