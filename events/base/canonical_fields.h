// CanonicalFields: reads a serialised proto3 message. The caller asks for its fields in the order of their numbers.
//
// It reads only what libprotobuf would parse and write again unchanged. Anything else stays unread: a field that is
// not asked for, out of order, repeated, padded, damaged, or that has the default value. So does text that is not
// ASCII, which saves validating UTF-8. The results count only if at_end() holds after the last field.
// In a caller with [[gnu::flatten]], each tag is a constant. Threads: one.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "events/base/varint.h"

namespace skein {

class CanonicalFields {
 public:
  explicit CanonicalFields(std::string_view bytes) : at_{bytes.data()}, end_{bytes.data() + bytes.size()} {}

  // Each returns the default value if the field is not next.
  std::uint64_t uint64(int field) {
    return number(field, [](std::uint64_t) { return true; });
  }
  std::int64_t int64(int field) { return static_cast<std::int64_t>(uint64(field)); }
  std::int32_t int32(int field) {  // or an enum
    const auto fits = [](std::uint64_t value) {
      return static_cast<std::int32_t>(value) == static_cast<std::int64_t>(value);
    };
    return static_cast<std::int32_t>(number(field, fits));
  }
  bool flag(int field) {
    return number(field, [](std::uint64_t value) { return value == 1; }) != 0;
  }
  std::string_view text(int field) {
    const std::string_view found = peek_bytes(field);
    if (found.empty() || !has_only_ascii(found)) return {};
    at_ = found.data() + found.size();
    return found;
  }
  std::optional<std::string_view> message(int field) {  // its bytes are not checked
    const std::string_view found = peek_bytes(field);
    if (found.data() == nullptr) return std::nullopt;
    at_ = found.data() + found.size();
    return found;
  }

  bool at_end() const { return at_ == end_; }
  std::string_view rest() const { return {at_, static_cast<std::size_t>(end_ - at_)}; }

 private:
  template <class Fits>
  std::uint64_t number(int field, Fits fits) {
    std::uint64_t value = 0;
    const char* next = after_tag(field, kNumberWireType);
    if (next == nullptr || !read_shortest_varint(next, value) || value == 0 || !fits(value)) return 0;
    at_ = next;
    return value;
  }

  // data() is null if the field is not next.
  std::string_view peek_bytes(int field) const {
    std::uint64_t size = 0;
    const char* next = after_tag(field, kBytesWireType);
    if (next == nullptr || !read_shortest_varint(next, size) || size > static_cast<std::uint64_t>(end_ - next))
      return {};
    return {next, size};
  }

  // Null: the next bytes are not this tag.
  const char* after_tag(int field, unsigned type) const {
    const char* next = at_;
    unsigned tag = static_cast<unsigned>(field) << 3 | type;
    for (; tag >= 0x80; tag >>= 7)
      if (next == end_ || *next++ != static_cast<char>(tag | 0x80)) return nullptr;
    return next != end_ && *next == static_cast<char>(tag) ? next + 1 : nullptr;
  }

  bool read_shortest_varint(const char*& next, std::uint64_t& value) const {
    const char* const first = next;
    if (!read_varint<kVarint64BytesMax>(next, end_, value)) return false;
    return next - first == 1 || (next - first < kVarint64BytesMax ? next[-1] != 0 : next[-1] == 1);
  }

  static bool has_only_ascii(std::string_view text) {
    std::uint64_t all = 0, word = 0;
    if (text.size() < sizeof word) return std::ranges::all_of(text, [](char c) { return (c & 0x80) == 0; });
    std::memcpy(&all, text.data() + text.size() - sizeof all, sizeof all);
    for (; text.size() > sizeof word; text.remove_prefix(sizeof word)) {
      std::memcpy(&word, text.data(), sizeof word);
      all |= word;
    }
    return (all & 0x8080'8080'8080'8080) == 0;
  }

  const char* at_;
  const char* end_;
};

}  // namespace skein
