#include "runtime/swarm/disk_trend.h"

#include <algorithm>
#include <limits>
#include <ranges>

namespace skein {
namespace {

constexpr std::size_t kTrendSamples = 5;
constexpr std::int64_t kAheadByBack = 200;

}  // namespace

void DiskTrend::add(std::chrono::seconds at, std::uint64_t free) {
  free_ = free;
  for (auto [samples, spacing_s] : std::views::zip(samples_, kSpacingsS)) {
    if (samples.empty() || (at - samples.back().at).count() >= spacing_s) samples.push_back({at, free});
    if (samples.size() > kTrendSamples) samples.pop_front();
  }
}

std::optional<std::chrono::seconds> DiskTrend::time_left() const {
  std::optional<std::chrono::seconds> soonest;
  for (const std::deque<Sample>& samples : samples_) {
    if (samples.size() < kTrendSamples || free_ >= samples.front().free) continue;
    double slowest = std::numeric_limits<double>::max();  // a second
    for (const auto& [a, b] : std::views::pairwise(samples))
      slowest = std::min(slowest, (static_cast<double>(a.free) - static_cast<double>(b.free)) /
                                      static_cast<double>((b.at - a.at).count()));
    const auto reach =
        std::min<std::chrono::seconds>(kHorizon, kAheadByBack * (samples.back().at - samples.front().at));
    if (slowest <= 0 || static_cast<double>(free_) > slowest * static_cast<double>(reach.count())) continue;
    const std::chrono::seconds left{static_cast<std::int64_t>(static_cast<double>(free_) / slowest)};
    soonest = std::min(left, soonest.value_or(left));
  }
  return soonest;
}

}  // namespace skein
