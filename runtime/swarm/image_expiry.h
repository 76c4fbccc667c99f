// ImageExpiry: removes the images of this node that nothing has used for images.keep (docs/dev/design/images.md).
//
// Nothing is removed unless a manager confirms that neither a service nor a revert needs it. Threads: any; the work
// runs on a pool of its own.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/image_runs.pb.h"
#include "runtime/swarm/swarm_parts.h"
#include "runtime/system/work_pool.h"

namespace skein {

using ImageReferences = std::vector<std::string>;  // ids, names and digests

// A manager's answer. Refused: it has no leader, or cannot read its log.
Result<ImageReferences> unneeded_images(Gateway& gateway, ImageReferences asked);

class ImageExpiry {
 public:
  using AskManager = std::function<Result<ImageReferences>(const ImageReferences&)>;  // for unneeded_images()
  ImageExpiry(const SwarmParts& parts, AskManager ask) : parts_{parts}, ask_{std::move(ask)} {}

  void follow(const ImageRetention& retention);  // the leader's; it is stored for prune, too
  void close() { owner_.close(); }

 private:
  void sweep_later();
  void sweep();

  const SwarmParts& parts_;
  const AskManager ask_;
  // Used by jobs of owner_ only.
  std::int64_t keep_ns_ = 0;
  std::uint64_t timer_ = 0;  // the one that counts
  WorkPool owner_{1};
};

}  // namespace skein
