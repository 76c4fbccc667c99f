// NumberIndex: a HashIndex of 32-bit numbers, with eight bytes a slot.
#pragma once
#include <cstdint>

#include "events/base/hash_index.h"

namespace skein {

struct NumberIndex : HashIndex<std::uint32_t> {
  static constexpr std::uint32_t kNone = 0xFFFFFFFF;  // never a member

  // The member with this hash for which same(number) holds, else kNone.
  template <class Same>
  std::uint32_t find(std::uint32_t hash, Same same) const {
    const std::uint32_t* found = HashIndex::find(hash, same);
    return found == nullptr ? kNone : *found;
  }
};

}  // namespace skein
