#include "actors/plan/network/taken_offsets.h"

#include <bit>

namespace skein::plan {
namespace {

constexpr std::uint64_t kOffsetsPerWord = 64;

std::uint64_t bit_of_offset(std::uint64_t offset) { return std::uint64_t{1} << offset % kOffsetsPerWord; }

}  // namespace

bool TakenOffsets::contains(std::uint64_t offset) const {
  const auto word = words_.find(offset / kOffsetsPerWord);
  return word != words_.end() && (word->second & bit_of_offset(offset)) != 0;
}

bool TakenOffsets::add(std::uint64_t offset) {
  std::uint64_t& word = words_[offset / kOffsetsPerWord];
  if ((word & bit_of_offset(offset)) != 0) {
    ++repeats_[offset];
    return false;
  }
  word |= bit_of_offset(offset);
  ++size_;
  return true;
}

void TakenOffsets::remove(std::uint64_t offset) {
  if (const auto repeat = repeats_.find(offset); repeat != repeats_.end()) {
    if (--repeat->second == 0) repeats_.erase(repeat);
    return;
  }
  const auto word = words_.find(offset / kOffsetsPerWord);
  if (word == words_.end() || (word->second & bit_of_offset(offset)) == 0) return;
  --size_;
  word->second &= ~bit_of_offset(offset);
  if (word->second == 0) words_.erase(word);
}

std::uint64_t TakenOffsets::first_free_from(std::uint64_t offset) const {
  for (auto word = words_.find(offset / kOffsetsPerWord);
       word != words_.end() && word->first == offset / kOffsetsPerWord; ++word)
    offset += static_cast<unsigned>(std::countr_one(word->second >> offset % kOffsetsPerWord));
  return offset;
}

}  // namespace skein::plan
