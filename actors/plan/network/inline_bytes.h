// InlineBytes and InlineIdMap: short strings without an allocation, for tables with an entry for each task.
// An id is too long to be stored inside a std::string, which then takes 64 bytes for it.
#pragma once
#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <functional>
#include <string_view>
#include <unordered_map>

namespace skein::plan {

// Takes 8 + kInline bytes. Longer contents are on the heap.
template <std::size_t kInline>
class InlineBytes {
 public:
  InlineBytes() = default;
  explicit InlineBytes(std::string_view bytes) : bytes_{bytes.begin(), bytes.end()} {}

  operator std::string_view() const { return {bytes_.data(), bytes_.size()}; }
  bool operator==(const InlineBytes&) const = default;

 private:
  absl::InlinedVector<char, kInline> bytes_;
};

using InlineId = InlineBytes<32>;

struct InlineIdHash {
  using is_transparent = void;
  // noexcept, so that libstdc++ stores no hash beside each key.
  std::size_t operator()(std::string_view id) const noexcept { return std::hash<std::string_view>{}(id); }
};

struct InlineIdEqual {
  using is_transparent = void;
  bool operator()(std::string_view a, std::string_view b) const { return a == b; }
};

// For look-up only: its order must not reach an output.
template <class Value>
using InlineIdMap = std::unordered_map<InlineId, Value, InlineIdHash, InlineIdEqual>;

}  // namespace skein::plan
