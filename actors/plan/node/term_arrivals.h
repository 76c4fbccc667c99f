// TermArrivals: whether a new leader is still busy with opening the sessions of its nodes.
//
// A leader with many nodes and little CPU time needs longer for that than a node may stay away. While nodes keep
// arriving, those without a session get more time. Only the first session of each node counts, so this ends.
// Pure: the caller passes the time, from a monotonic clock.
#pragma once
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

namespace skein::plan {

class TermArrivals {
 public:
  static constexpr std::size_t kNodes = 10;
  static constexpr std::int64_t kPause_ns = 2'000'000'000;

  TermArrivals(std::set<std::string> nodes, std::int64_t now_ns) : absent_{std::move(nodes)}, since_ns_{now_ns} {}

  // True: the others get more time. That needs kNodes arrivals and kPause_ns since it was last true.
  bool arrived(const std::string& node_id, std::int64_t now_ns) {
    if (absent_.erase(node_id) == 0 || ++count_ < kNodes || now_ns - since_ns_ < kPause_ns) return false;
    count_ = 0;
    since_ns_ = now_ns;
    return true;
  }

 private:
  std::set<std::string> absent_;
  std::int64_t since_ns_;
  std::size_t count_ = 0;
};

}  // namespace skein::plan
