// RoundBytes: the encoded pieces of one round of network messages, each stored once for all nodes.
//
// Pieces that are added one after another are adjacent, so a node that gets all of them refers to one range. A
// message keeps the blocks of its ranges alive until it is sent. So blocks are small, and pieces for different
// receivers go into different blocks: a slow node must not keep the whole round in memory. Pure.
#pragma once
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/shared_bytes.h"

namespace skein::plan {

struct BlockRange {
  std::uint32_t block = 0;
  std::uint32_t begin = 0;
  std::uint32_t size = 0;
  auto operator<=>(const BlockRange&) const = default;
};

// What one node gets, in parts of at most `part_bytes`, unless one piece alone is larger.
class NodeRanges {
 public:
  using Parts = std::vector<std::vector<BlockRange>>;

  explicit NodeRanges(std::size_t part_bytes) : part_bytes_{part_bytes} {}
  void add(BlockRange piece);
  Parts take() { return std::move(parts_); }

 private:
  std::size_t part_bytes_;
  std::size_t last_part_bytes_ = 0;
  Parts parts_;
};

class RoundBytes {
 public:
  static constexpr std::size_t kBlockBytes = std::size_t{64} << 10;  // unless one piece alone is larger

  BlockRange add(std::string_view piece);
  void end_block();
  std::vector<ByteChain> share(const NodeRanges::Parts& parts);

 private:
  std::vector<std::shared_ptr<const std::string>> blocks_;
  std::string next_block_;
};

}  // namespace skein::plan
