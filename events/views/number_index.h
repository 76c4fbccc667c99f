// NumberIndex: finds a 32-bit number by the hash of something the number stands for. Eight bytes a slot, no keys: the
// owner keeps those and says what is equal. For tables of millions of entries, where a node-based map costs too much.
//
// Is: open addressing with linear probing, at most 70 % full, deletion by shifting back (no tombstones). Hashes stand
// beside the numbers, so that an entry of the owner, which is in no cache, is looked at only if it is the right one.
// Invariants: a number is in at most once; its hash does not change while it is in; kNone is never a member.
// Not iterable, on purpose: its order depends on hashes and must not reach an output.
#pragma once
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace skein {

class NumberIndex {
 public:
  static constexpr std::uint32_t kNone = 0xFFFFFFFF;

  // The member with this hash for which same(number) holds, else kNone.
  template <class Same>
  std::uint32_t find(std::uint32_t hash, Same same) const {
    if (slots_.empty()) return kNone;
    for (std::size_t at = hash & mask_;; at = (at + 1) & mask_) {
      const Slot& slot = slots_[at];
      if (slot.number == kNone || (slot.hash == hash && same(slot.number))) return slot.number;
    }
  }

  // REQUIRES: number is not a member.
  void insert(std::uint32_t number, std::uint32_t hash) {
    if ((size_ + 1) * 10 > slots_.size() * 7) resize(slots_.empty() ? 16 : slots_.size() * 2);
    put({number, hash});
    ++size_;
  }

  // Makes room for this many members at once.
  void reserve(std::size_t members) {
    if (members * 10 > slots_.size() * 7) resize(std::bit_ceil(members * 10 / 7 + 1));
  }

  // Puts `to` where `from` was. REQUIRES: from is a member, both have the same hash.
  void replace(std::uint32_t from, std::uint32_t to, std::uint32_t hash) { slots_[position(from, hash)].number = to; }

  // REQUIRES: number is a member.
  void erase(std::uint32_t number, std::uint32_t hash) {
    std::size_t hole = position(number, hash);
    for (std::size_t at = (hole + 1) & mask_; slots_[at].number != kNone; at = (at + 1) & mask_) {
      const std::size_t home = slots_[at].hash & mask_;
      if (((at - home) & mask_) >= ((at - hole) & mask_)) {
        slots_[hole] = slots_[at];
        hole = at;
      }
    }
    slots_[hole] = {};
    --size_;
  }

  std::size_t size() const { return size_; }

 private:
  struct Slot {
    std::uint32_t number = kNone;
    std::uint32_t hash = 0;
  };

  std::size_t position(std::uint32_t number, std::uint32_t hash) const {
    std::size_t at = hash & mask_;
    while (slots_[at].number != number) at = (at + 1) & mask_;
    return at;
  }
  void put(Slot slot) {
    std::size_t at = slot.hash & mask_;
    while (slots_[at].number != kNone) at = (at + 1) & mask_;
    slots_[at] = slot;
  }
  void resize(std::size_t slots) {  // a power of two
    const std::vector<Slot> old = std::exchange(slots_, {});
    slots_.resize(slots);
    mask_ = slots_.size() - 1;
    for (const Slot& slot : old)
      if (slot.number != kNone) put(slot);
  }

  std::vector<Slot> slots_;
  std::size_t mask_ = 0;
  std::size_t size_ = 0;
};

}  // namespace skein
