// UsageHistory: a day of CPU and memory of this node, of each service on it, and of each container, also ended ones.
//
// A series has an hour in steps of a minute and a day in steps of five: 5.6 kB at most. Each kind has a bounded number
// of series; the one that was written longest ago goes first. Pure: times are handed in.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "events/proto/usage.pb.h"

namespace skein {

inline constexpr std::size_t kUsageSeriesMax = 1000;  // of containers; as many of services

struct UsageLevel {
  double cpu_cores = 0;
  double memory_bytes = 0;
};

class UsageSeries {
 public:
  // `level` held during the `length_ns` before `at_ns`.
  void add(std::int64_t at_ns, std::int64_t length_ns, UsageLevel level);
  void write_to(NodeUsage& out, std::int64_t span_ns, std::int64_t now_ns) const;
  std::int64_t written_ns() const { return written_ns_; }

 private:
  struct Step {
    std::uint32_t number = 0;  // its time, divided by its length
    float seconds = 0;         // that were measured
    float cpu_cores = 0, memory_bytes = 0;
  };
  static void add_to(std::vector<Step>& steps, Step sample, std::int64_t kept);

  std::vector<Step> fine_, coarse_;
  std::int64_t written_ns_ = 0;
};

class UsageHistory {
 public:
  using Levels = std::map<std::string, UsageLevel>;
  void add(std::int64_t at_ns, std::int64_t length_ns, UsageLevel node, const Levels& services,
           const Levels& containers);
  void write_to(NodeUsage& out, const UsageRequest& request, std::int64_t now_ns) const;

 private:
  UsageSeries node_;
  std::map<std::string, UsageSeries> services_, containers_;  // a container: by its task's id, if it has one
};

}  // namespace skein
