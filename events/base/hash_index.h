// HashIndex: finds a number or an iterator by the hash of what it stands for. It stores no keys: the owner keeps those
// and says what is equal. For large tables, where a node-based map costs too much memory and too many cache misses.
//
// Is: open addressing with linear probing, at most 70 % full, deletion by shifting back (no tombstones). Hashes stand
// beside the values, so that an entry of the owner, which is in no cache, is looked at only if it is the right one.
// Invariants: a value is in at most once; its hash does not change while it is in; at most 2^30 members.
// Not iterable, on purpose: its order depends on hashes and must not reach an output.
#pragma once
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "events/base/prefetch.h"

namespace skein {

template <class Value>
class HashIndex {
 public:
  // The member with this hash for which same(value) holds, else null. Valid until the next change.
  template <class Same>
  const Value* find(std::uint32_t hash, Same same) const {
    if (slots_.empty()) return nullptr;
    for (std::size_t at = hash & mask_; slots_[at].hash != 0; at = (at + 1) & mask_)
      if (slots_[at].hash == (hash | kUsed) && same(slots_[at].value)) return &slots_[at].value;
    return nullptr;
  }

  // Begins to load the slot at which find() will start.
  void prefetch(std::uint32_t hash) const {
    if (!slots_.empty()) prefetch_line(&slots_[hash & mask_]);
  }

  // REQUIRES: value is not a member.
  void insert(Value value, std::uint32_t hash) {
    if ((size_ + 1) * 10 > slots_.size() * 7) resize(slots_.empty() ? 16 : slots_.size() * 2);
    put({value, hash | kUsed});
    ++size_;
  }

  // Makes room for this many members at once.
  void reserve(std::size_t members) {
    if (members * 10 > slots_.size() * 7) resize(std::bit_ceil(members * 10 / 7 + 1));
  }

  // Puts `to` where `from` was. REQUIRES: from is a member, both have the same hash.
  void replace(Value from, Value to, std::uint32_t hash) { slots_[position(from, hash)].value = to; }

  // REQUIRES: value is a member.
  void erase(Value value, std::uint32_t hash) {
    std::size_t hole = position(value, hash);
    for (std::size_t at = (hole + 1) & mask_; slots_[at].hash != 0; at = (at + 1) & mask_) {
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
  static constexpr std::uint32_t kUsed = 1U << 31;
  struct Slot {
    Value value{};
    std::uint32_t hash = 0;  // with kUsed; 0: the slot is free
  };

  std::size_t position(Value value, std::uint32_t hash) const {
    std::size_t at = hash & mask_;
    while (slots_[at].value != value) at = (at + 1) & mask_;
    return at;
  }
  void put(Slot slot) {
    std::size_t at = slot.hash & mask_;
    while (slots_[at].hash != 0) at = (at + 1) & mask_;
    slots_[at] = slot;
  }
  void resize(std::size_t slots) {  // a power of two
    const std::vector<Slot> old = std::exchange(slots_, {});
    if (old.empty()) size_ = 0;  // a move leaves the former size
    slots_.resize(slots);
    mask_ = slots_.size() - 1;
    for (const Slot& slot : old)
      if (slot.hash != 0) put(slot);
  }

  std::vector<Slot> slots_;
  std::size_t mask_ = 0;
  std::size_t size_ = 0;
};

}  // namespace skein
