// RequestTimes: how long requests took, in buckets on which all nodes agree. Pure.
//
// Bucket n counts the times above bound n - 1 and up to bound n; the last one has no bound. A percentile is
// interpolated within its bucket, so it is off by at most a third, and one millisecond.
#pragma once
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace skein {

// They include the default bounds of Prometheus. Releases must not change them.
inline constexpr auto kRequestBoundsMs = std::to_array<std::uint32_t>(
    {0,    1,    2,    3,    4,    5,    6,     8,     10,    12,    15,    20,    25,    30,    40,   50,
     60,   80,   100,  125,  150,  200,  250,   300,   400,   500,   600,   800,   1000,  1250,  1500, 2000,
     2500, 3000, 4000, 5000, 6000, 8000, 10000, 12500, 15000, 20000, 25000, 30000, 40000, 50000, 60000});

// The bucket of a time; so also the first bound that is not below it.
inline std::size_t request_bucket(std::uint64_t ms) {
  return static_cast<std::size_t>(std::ranges::lower_bound(kRequestBoundsMs, ms) - kRequestBoundsMs.begin());
}

class RequestTimes {
 public:
  RequestTimes() = default;
  explicit RequestTimes(std::span<const std::uint64_t> buckets);  // as a node has sent them, so any values

  RequestTimes& operator+=(const RequestTimes& more);
  RequestTimes& operator-=(const RequestTimes& part);
  void halve();

  std::uint64_t count() const { return count_from(0); }
  std::uint64_t count_from(std::size_t bucket) const;
  std::uint32_t percentile_ms(double share) const;  // `share`: 0.95. 0 without requests; the last bound at most

 private:
  std::array<std::uint64_t, kRequestBoundsMs.size() + 1> buckets_{};
};

}  // namespace skein
