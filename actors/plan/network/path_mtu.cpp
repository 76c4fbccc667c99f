#include "actors/plan/network/path_mtu.h"

#include <algorithm>

namespace skein::plan {
namespace {

constexpr int kTriesOfSize = 3;

// WireGuard pads to 16 bytes, so finer steps would tell nothing.
std::vector<std::uint32_t> sizes_up_to(std::uint32_t full) {
  std::vector<std::uint32_t> sizes{full};
  for (std::uint32_t size = PathMtu::kSmallest; size < full; size += size < 1024 ? 64 : size < 1504 ? 16 : 512)
    sizes.push_back(size);
  return sizes;
}

}  // namespace

void PathMtu::begin(Stage stage, std::int64_t now_ns) {
  stage_ = stage;
  tries_ = 0;
  largest_ = 0;
  sent_ns_ = now_ns;
}

std::vector<std::uint32_t> PathMtu::tick(std::uint32_t full, std::int64_t patience_ns, std::int64_t pause_ns,
                                         std::int64_t now_ns) {
  if (stage_ == Stage::idle && now_ns < next_ns_) return {};
  if (stage_ == Stage::idle) begin(Stage::full, now_ns);
  const bool is_over = tries_ == kTriesOfSize && now_ns - sent_ns_ >= patience_ns;
  if (largest_ >= full || (is_over && stage_ == Stage::smaller)) {
    if (largest_ > 0) limit_ = largest_ >= full ? 0 : largest_;
    stage_ = Stage::idle;
    next_ns_ = now_ns + pause_ns;
    return {};
  }
  if (is_over) begin(Stage::smaller, now_ns);
  if (tries_ == kTriesOfSize) return {};
  ++tries_;
  sent_ns_ = now_ns;
  return stage_ == Stage::full ? std::vector{full} : sizes_up_to(full);
}

void PathMtu::arrived(std::uint32_t size) { largest_ = std::max(largest_, size); }

}  // namespace skein::plan
