// TakenOffsets: a set of numbers, each of which may have been added several times. Neighbours share a word, so the
// addresses of a subnet take about two bits each. One owner, no threads.
#pragma once
#include <absl/container/btree_map.h>

#include <cstdint>

namespace skein::plan {

class TakenOffsets {
 public:
  bool contains(std::uint64_t offset) const;
  bool add(std::uint64_t offset);                             // true: it was not in the set
  void remove(std::uint64_t offset);                          // undoes one add(), if there was one
  std::uint64_t size() const { return size_; }                // each number counts once
  std::uint64_t first_free_from(std::uint64_t offset) const;  // REQUIRES all numbers below 2^63

 private:
  absl::btree_map<std::uint64_t, std::uint64_t> words_;  // by offset / 64; none is 0
  absl::btree_map<std::uint64_t, unsigned> repeats_;     // by offset: adds after the first; none is 0
  std::uint64_t size_ = 0;
};

}  // namespace skein::plan
