// Route weights: how a canary's share of the requests becomes a weight for each task. Pure.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace skein::plan {

inline constexpr std::uint32_t kRouteWeightMax = 256;

struct RouteWeights {
  std::uint32_t of_new = kRouteWeightMax;
  std::uint32_t of_old = kRouteWeightMax;
};

// A group without tasks leaves all requests to the other. A share above 0 gets a weight above 0.
inline RouteWeights route_weights(std::uint32_t percent, std::size_t new_tasks, std::size_t old_tasks) {
  if (new_tasks == 0 || old_tasks == 0) return {};
  const std::uint64_t share = std::min(percent, 100U);
  const std::uint64_t each_new = share * old_tasks;
  const std::uint64_t each_old = (100 - share) * new_tasks;
  const auto scaled = [most = std::max(each_new, each_old)](std::uint64_t each) {
    const auto weight = static_cast<std::uint32_t>((each * kRouteWeightMax + most / 2) / most);
    return each == 0 ? 0 : std::max(weight, 1U);
  };
  return {scaled(each_new), scaled(each_old)};
}

}  // namespace skein::plan
