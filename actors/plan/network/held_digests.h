// HeldDigests: the digests of the tasks that a node has been told, by network. It offers them in its next session, so
// that the leader need not send those tasks again. Only leaders compute digests. One owner, no threads.
#pragma once
#include <cstdint>

#include "events/base/id_map.h"
#include "events/proto/mesh.pb.h"

namespace skein::plan {

using TaskDigests = google::protobuf::RepeatedPtrField<TaskDigest>;

class HeldDigests {
 public:
  // Call it with all changes, in order, before they are folded. False: they rely on tasks that the node lacks. They
  // must not be folded, and the node needs a new session.
  [[nodiscard]] bool follow(const NetworkChanges& changes);
  TaskDigests offer() const;

 private:
  bool holds(const TaskDigest& wanted) const;

  IdMap<std::uint64_t> digests_;
  bool lacks_parts_ = false;  // then the digests do not describe the tasks
};

}  // namespace skein::plan
