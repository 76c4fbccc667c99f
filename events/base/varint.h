// Protobuf's variable-length numbers, for code that works on serialised messages. The loops are unrolled, because most
// messages have several nine-byte timestamps. Pure; any thread.
#pragma once
#include <cstdint>

namespace skein {

inline constexpr unsigned kNumberWireType = 0, kBytesWireType = 2;  // the low three bits of a tag
// libprotobuf's limits. Tags and sizes have 32 bits.
inline constexpr int kVarint32BytesMax = 5, kVarint64BytesMax = 10;

// Moves `at` past the number. False: it does not end before `end` and within BytesMax.
template <int BytesMax>
[[gnu::always_inline]] inline bool read_varint(const char*& at, const char* end, std::uint64_t& value) {
  if (at == end) [[unlikely]]
    return false;
  value = static_cast<unsigned char>(*at);
  if (value < 0x80) [[likely]] {
    ++at;
    return true;
  }
  value &= 0x7F;
#pragma GCC unroll 9
  for (int place = 1; place < BytesMax; ++place) {
    if (at + place == end) [[unlikely]]
      return false;
    const auto byte = static_cast<unsigned char>(at[place]);
    value |= std::uint64_t{byte & 0x7FU} << (7 * place);
    if (byte >= 0x80) continue;
    at += place + 1;
    return true;
  }
  return false;
}

// Returns the end of what it has written. REQUIRES: room for kVarint64BytesMax.
[[gnu::always_inline]] inline char* write_varint(std::uint64_t value, char* out) {
#pragma GCC unroll 9
  for (int place = 1; place < kVarint64BytesMax; ++place) {
    if (value < 0x80) break;
    *out++ = static_cast<char>(value | 0x80);
    value >>= 7;
  }
  *out = static_cast<char>(value);
  return out + 1;
}

}  // namespace skein
