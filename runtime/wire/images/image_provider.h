// ImageProvider: a node's images for ImageService. Threads: any at once; calls block.
#pragma once
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "events/proto/images.pb.h"

namespace skein {

class ImageProvider {
 public:
  virtual ~ImageProvider() = default;
  // The id of an image that the node may have. Refused: the node has no task with it, or the image is not on this
  // manager; exhausted: it is being fetched, try again.
  virtual Result<std::string> find_for(const std::string& node_id, const std::string& reference) = 0;
  // Sends it as `docker save` does, without the layers with these chain ids. `sink` returns false: the reader has gone.
  virtual Result<void> send(const std::string& reference, const std::set<std::string>& layers_there,
                            const std::function<bool(std::string_view)>& sink) = 0;
  // Refused: this node is no manager, or the asking node has no task with the image.
  virtual Result<wire::ImageAdvice> locate(const std::string& /*node_id*/, const wire::ImageQuestion& /*question*/) {
    return Refusal{Errc::unavailable, "this node is not a manager"};
  }
};

}  // namespace skein
