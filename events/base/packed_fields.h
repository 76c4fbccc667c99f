// PackedFields: reads the fields of a serialised message in their order. It is for many small messages, because
// protobuf's reader takes several times as long to begin with each. Groups, which proto3 lacks, count as damage.
#pragma once
#include <cstdint>
#include <string_view>

namespace skein {

struct PackedField {
  std::uint64_t number = 0;
  std::uint64_t value = 0;  // of a number
  std::string_view text;    // of a text or a message
};

class PackedFields {
 public:
  explicit PackedFields(std::string_view bytes) : rest_{bytes} {}

  // False at the end and at damage. Always inlined, so that the field stays in registers.
  [[gnu::always_inline]] bool next(PackedField& field) {
    if (rest_.empty()) return false;
    const std::uint64_t tag = varint();
    field = {tag >> 3, 0, {}};
    switch (tag & 7) {
      case 0:
        field.value = varint();
        break;
      case 1:
        take(sizeof(std::uint64_t));
        break;
      case 2:
        field.text = take(varint());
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
  std::uint64_t varint() {
    if (rest_.empty() || static_cast<unsigned char>(rest_.front()) >= 0x80) return long_varint();
    const auto value = static_cast<unsigned char>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }
  std::uint64_t long_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return value;
    }
    damaged_ = true;
    return 0;
  }
  std::string_view take(std::uint64_t size) {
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
