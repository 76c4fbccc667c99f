#include "runtime/api/handlers/layer_shares.h"

namespace skein {
namespace {

// Calls `visit(stack, bytes)` for each layer, bottom first.
template <class Visit>
void each_layer(const Image& image, const Visit& visit) {
  std::string stack;
  for (std::size_t i = 0; i < image.diff_ids.size() && i < image.layer_bytes.size(); ++i) {
    stack += image.diff_ids[i];
    visit(stack, image.layer_bytes[i]);
  }
}

}  // namespace

LayerShares::LayerShares(const std::vector<Image>& images) {
  for (const Image& image : images)
    each_layer(image, [&](const std::string& stack, std::uint64_t bytes) {
      Layer& layer = layers_[stack];
      layer.bytes = bytes;
      if (!image.intermediate) ++layer.images;
    });
}

std::uint64_t LayerShares::shared_bytes(const Image& image) const {
  std::uint64_t sum = 0;
  each_layer(image, [&](const std::string& stack, std::uint64_t bytes) {
    if (const auto layer = layers_.find(stack); layer != layers_.end() && layer->second.images > 1) sum += bytes;
  });
  return sum;
}

std::uint64_t LayerShares::all_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [stack, layer] : layers_) sum += layer.bytes;
  return sum;
}

}  // namespace skein
