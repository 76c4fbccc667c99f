#include "actors/plan/network/round_bytes.h"

namespace skein::plan {

void NodeRanges::add(BlockRange piece) {
  if (parts_.empty() || (last_part_bytes_ > 0 && last_part_bytes_ + piece.size > part_bytes_)) {
    parts_.emplace_back();
    last_part_bytes_ = 0;
  }
  if (piece.size == 0) return;
  last_part_bytes_ += piece.size;
  std::vector<BlockRange>& part = parts_.back();
  if (!part.empty() && part.back().block == piece.block && part.back().begin + part.back().size == piece.begin)
    part.back().size += piece.size;
  else
    part.push_back(piece);
}

BlockRange RoundBytes::add(std::string_view piece) {
  if (next_block_.size() + piece.size() > kBlockBytes) end_block();
  const BlockRange range{static_cast<std::uint32_t>(blocks_.size()), static_cast<std::uint32_t>(next_block_.size()),
                         static_cast<std::uint32_t>(piece.size())};
  next_block_ += piece;
  return range;
}

void RoundBytes::end_block() {
  if (next_block_.empty()) return;
  blocks_.push_back(std::make_shared<const std::string>(next_block_));  // a copy, because that has no spare capacity
  next_block_.clear();
}

std::vector<ByteChain> RoundBytes::share(const NodeRanges::Parts& parts) {
  end_block();
  std::vector<ByteChain> chains;
  for (const std::vector<BlockRange>& part : parts) {
    ByteChain& chain = chains.emplace_back();
    chain.reserve(part.size() + 1);  // network_messages() adds one
    for (const BlockRange range : part) {
      const std::shared_ptr<const std::string>& block = blocks_[range.block];
      chain.push_back({block, std::string_view{*block}.substr(range.begin, range.size)});
    }
  }
  return chains;
}

}  // namespace skein::plan
