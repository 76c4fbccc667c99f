// OutputEraser: carries out on this node what `skein log erase` orders (docs/dev/design/erasure.md).
//
// State on disk: output-erased, the index and time of the last order that is done. An order that fails is tried again.
// Threads: any; the work runs on a pool of its own.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <vector>

#include "events/proto/erasure.pb.h"
#include "events/proto/types.pb.h"
#include "runtime/swarm/swarm_parts.h"
#include "runtime/system/work_pool.h"

namespace skein {

class OutputEraser {
 public:
  // `on_done` is called after describe() has changed.
  OutputEraser(const SwarmParts& parts, std::function<void()> on_done);

  void follow(std::vector<OutputErasure> orders);  // the leader's, oldest first
  void describe(NodeDescription& node) const;      // does not wait for the work
  void close() { owner_.close(); }

 private:
  void work();
  Result<void> carry_out(const OutputErasure& order);

  const SwarmParts& parts_;
  const std::function<void()> on_done_;
  std::atomic<std::uint64_t> done_index_{0};
  std::atomic<std::int64_t> done_at_ns_{0};
  // Used by jobs of owner_ only.
  std::vector<OutputErasure> orders_;
  bool retries_ = false;
  WorkPool owner_{1};
};

}  // namespace skein
