// DiskTrend: when a disk will be full, if it goes on filling as it has. Pure; one thread.
//
// It keeps the last five samples at each of several spacings, from half a minute to a day. Each spacing makes a
// forecast from the slowest of its four intervals, so that a single download says nothing. It looks only 200 times as
// far ahead as it looks back, so a busy minute says nothing about next week.
#pragma once
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace skein {

class DiskTrend {
 public:
  static constexpr std::chrono::weeks kHorizon{4};

  void add(std::chrono::seconds at, std::uint64_t free);  // by a steady clock; bytes or inodes
  std::optional<std::chrono::seconds> time_left() const;  // nullopt: not within kHorizon

 private:
  struct Sample {
    std::chrono::seconds at{0};
    std::uint64_t free = 0;
  };
  static constexpr std::array<std::int64_t, 5> kSpacingsS{30, 300, 3600, 6 * 3600, 24 * 3600};

  std::array<std::deque<Sample>, kSpacingsS.size()> samples_;
  std::uint64_t free_ = 0;
};

}  // namespace skein
