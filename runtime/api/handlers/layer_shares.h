// LayerShares: how many bytes images have in common, for `docker system df` and `GET /images/json?shared-size=1`.
//
// Images share a layer if it and all layers below it are the same. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "runtime/images/image_store.h"

namespace skein {

class LayerShares {
 public:
  explicit LayerShares(const std::vector<Image>& images);
  std::uint64_t shared_bytes(const Image& image) const;  // of layers that another image has, too
  std::uint64_t all_bytes() const;                       // each layer once

 private:
  struct Layer {
    std::uint64_t bytes = 0;
    int images = 0;  // without intermediate ones, as Docker counts
  };
  std::map<std::string, Layer> layers_;  // by the ids of all layers up to this one
};

}  // namespace skein
