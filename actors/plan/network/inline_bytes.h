// InlineBytes and InlineIdMap: short strings without an allocation, for tables with an entry for each task.
// An id is too long to be stored inside a std::string, which then takes 64 bytes for it.
#pragma once
#include <absl/container/node_hash_map.h>

#include <array>
#include <climits>
#include <cstddef>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::plan {

// Takes kBytes, without padding; absl::InlinedVector would add 8. Contents of kBytes or more are on the heap.
template <std::size_t kBytes>
class InlineBytes {
 public:
  InlineBytes() = default;
  explicit InlineBytes(std::string_view bytes) {
    if (bytes.size() < kBytes) {
      bytes.copy(bytes_.data(), bytes.size());
      size_ = static_cast<unsigned char>(bytes.size());
      return;
    }
    const Long outside{new std::string{bytes}};
    std::memcpy(bytes_.data(), &outside, sizeof outside);
    size_ = kOnHeap;
  }
  InlineBytes(const InlineBytes& other) : InlineBytes{std::string_view{other}} {}
  InlineBytes(InlineBytes&& other) noexcept : bytes_{other.bytes_}, size_{std::exchange(other.size_, 0)} {}
  InlineBytes& operator=(InlineBytes other) noexcept {
    std::swap(bytes_, other.bytes_);
    std::swap(size_, other.size_);
    return *this;
  }
  ~InlineBytes() {
    if (size_ == kOnHeap) delete on_heap();
  }

  operator std::string_view() const {
    return size_ == kOnHeap ? std::string_view{*on_heap()} : std::string_view{bytes_.data(), size_};
  }
  bool operator==(const InlineBytes& other) const { return std::string_view{*this} == std::string_view{other}; }

 private:
  struct Long {
    const std::string* text;
  };
  static constexpr unsigned char kOnHeap = UCHAR_MAX;
  static_assert(sizeof(Long) < kBytes && kBytes <= kOnHeap);

  const std::string* on_heap() const {
    Long outside{};
    std::memcpy(&outside, bytes_.data(), sizeof outside);
    return outside.text;
  }

  std::array<char, kBytes - 1> bytes_{};
  unsigned char size_ = 0;
};

using InlineId = InlineBytes<26>;  // the ids of the cluster have 25 characters

struct InlineIdHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view id) const { return std::hash<std::string_view>{}(id); }
};

struct InlineIdEqual {
  using is_transparent = void;
  bool operator()(std::string_view a, std::string_view b) const { return a == b; }
};

// For look-up only: its order must not reach an output. Pointers to entries stay valid. A search has fewer cache misses
// than in a std::unordered_map, which also reads neighbouring entries.
template <class Value>
using InlineIdMap = absl::node_hash_map<InlineId, Value, InlineIdHash, InlineIdEqual>;

}  // namespace skein::plan
