// PackedFields: reads the fields of a serialised message in their order. It is for many small messages, because
// protobuf's reader takes several times as long to begin with each. Groups, which proto3 lacks, count as damage.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace skein {

struct PackedField {
  std::uint64_t tag = 0;    // the field number and the wire type
  std::uint64_t value = 0;  // of a number
  std::string_view text;    // of a text or a message

  std::uint64_t number() const { return tag >> 3; }
};

class PackedFields {
 public:
  explicit PackedFields(std::string_view bytes) : rest_{bytes} {}

  // False at the end and at damage. Always inlined, so that the field stays in registers.
  [[gnu::always_inline]] bool next(PackedField& field) {
    if (rest_.empty()) return false;
    const std::uint64_t tag = varint(kVarint32BytesMax);
    field = {tag, 0, {}};
    switch (tag & 7) {
      case 0:
        field.value = varint(kVarint64BytesMax);
        break;
      case 1:
        take(sizeof(std::uint64_t));
        break;
      case 2:
        field.text = take(varint(kVarint32BytesMax));
        break;
      case 5:
        take(sizeof(std::uint32_t));
        break;
      default:
        damaged_ = true;
    }
    return !damaged_;
  }
  bool damaged() const { return damaged_; }
  std::string_view rest() const { return rest_; }  // after the last field that next() gave

 private:
  // libprotobuf's limits. Tags and sizes have 32 bits.
  static constexpr unsigned kVarint32BytesMax = 5, kVarint64BytesMax = 10;

  [[gnu::always_inline]] std::uint64_t varint(unsigned bytes_max) {
    if (rest_.empty() || static_cast<unsigned char>(rest_.front()) >= 0x80) return long_varint(bytes_max);
    const auto value = static_cast<unsigned char>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }
  [[gnu::always_inline]] std::uint64_t long_varint(unsigned bytes_max) {
    const std::size_t size = std::min<std::size_t>(rest_.size(), bytes_max);
    std::uint64_t value = 0;
    for (std::size_t at = 0; at < size; ++at) {
      const auto byte = static_cast<unsigned char>(rest_[at]);
      value |= std::uint64_t{byte & 0x7FU} << (7 * at);
      if (byte >= 0x80) continue;
      rest_.remove_prefix(at + 1);
      return value;
    }
    damaged_ = true;
    return 0;
  }
  [[gnu::always_inline]] std::string_view take(std::uint64_t size) {
    damaged_ |= size > rest_.size();
    if (damaged_) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
  bool damaged_ = false;
};

}  // namespace skein
