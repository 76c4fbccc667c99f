// PackedFields: reads the fields of a serialised message in their order. It is for many small messages, because
// protobuf's reader takes several times as long to begin with each. Groups, which proto3 lacks, count as damage.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "events/base/varint.h"

namespace skein {

struct PackedField {
  std::uint64_t tag = 0;    // the field number and the wire type
  std::uint64_t value = 0;  // of a number
  std::string_view text;    // of a text or a message

  std::uint64_t number() const { return tag >> 3; }
};

class PackedFields {
 public:
  explicit PackedFields(std::string_view bytes) : at_{bytes.data()}, end_{bytes.data() + bytes.size()} {}

  // False at the end and at damage. Always inlined, so that the field stays in registers.
  [[gnu::always_inline]] bool next(PackedField& field) {
    if (at_ == end_) return false;
    const std::uint64_t tag = varint<kVarint32BytesMax>();
    field = {tag, 0, {}};
    switch (tag & 7) {
      case kNumberWireType:
        field.value = varint<kVarint64BytesMax>();
        break;
      case 1:
        take(sizeof(std::uint64_t));
        break;
      case kBytesWireType:
        field.text = take(varint<kVarint32BytesMax>());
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

 private:
  template <int BytesMax>
  [[gnu::always_inline]] std::uint64_t varint() {
    std::uint64_t value = 0;
    if (!read_varint<BytesMax>(at_, end_, value)) [[unlikely]]
      damaged_ = true;
    return value;
  }
  [[gnu::always_inline]] std::string_view take(std::uint64_t size) {
    if (size > static_cast<std::uint64_t>(end_ - at_)) [[unlikely]] {
      damaged_ = true;
      return {};
    }
    at_ += size;
    return {at_ - size, size};
  }

  const char* at_;
  const char* end_;
  bool damaged_ = false;
};

}  // namespace skein
