// FieldEditor: copies a serialised proto3 message and changes some of its fields, without parsing the others.
//
// The message must have its fields in the order of their numbers, as libprotobuf writes them, and the calls must name
// fields in that order too. The result then equals what libprotobuf writes after the same changes.
// No field before a named one may have a fixed size (double, fixed64 and so on).
// A caller with [[gnu::flatten]] keeps the editor in registers. Threads: one.
#pragma once
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "events/base/check.h"
#include "events/base/varint.h"

namespace skein {

class FieldEditor {
 public:
  // `buffer` holds the result. It only grows, so that it can be reused without an allocation.
  FieldEditor(std::string_view message, std::string& buffer)
      : kept_{message.data()},
        at_{kept_},
        end_{kept_ + message.size()},
        buffer_{buffer},
        out_{buffer.data()},
        out_end_{out_ + buffer.size()} {}
  // Begins with an empty message. With a null address, GCC would warn at memcpy.
  explicit FieldEditor(std::string& buffer) : FieldEditor{"", buffer} {}

  bool has(int field) { return skip_before(field) == field; }
  void clear(int field) {
    const bool is_set = has(field);
    append({kept_, at_});
    if (is_set) skip_before(field + 1);
    kept_ = at_;
  }
  template <class Number>  // an integer or an enum
  void set_number(int field, Number value) {
    clear(field);
    if (value != Number{}) append_tag_and_number(field, kNumberWireType, static_cast<std::uint64_t>(value));
  }
  void set_text(int field, std::string_view text) {
    clear(field);
    if (!text.empty()) add_message(field, text);
  }
  void set_message(int field, std::string_view bytes) {
    clear(field);
    add_message(field, bytes);
  }
  // REQUIRES: the last call has cleared this field, or added to it.
  void add_message(int field, std::string_view bytes) {
    append_tag_and_number(field, kBytesWireType, bytes.size());
    append(bytes);
  }

  std::string_view finish() {
    append({kept_, end_});
    return {buffer_.data(), out_};
  }

 private:
  static constexpr std::string_view kDamaged = "a stored message is damaged";

  // Returns the number of the field at which it stops; 0 at the end.
  int skip_before(int field) {
    while (at_ != end_) {
      const char* next = at_;
      std::uint64_t tag = 0, value = 0;
      CHECK(read_varint<kVarint32BytesMax>(next, end_, tag), kDamaged);
      if (tag >> 3 >= static_cast<std::uint64_t>(field)) return static_cast<int>(tag >> 3);
      if ((tag & 7) == kNumberWireType) {
        CHECK(read_varint<kVarint64BytesMax>(next, end_, value), kDamaged);
        at_ = next;
      } else {
        CHECK((tag & 7) == kBytesWireType && read_varint<kVarint32BytesMax>(next, end_, value), kDamaged);
        CHECK(value <= static_cast<std::uint64_t>(end_ - next), kDamaged);
        at_ = next + value;
      }
    }
    return 0;
  }
  void append(std::string_view bytes) {
    if (bytes.empty()) return;
    make_room(bytes.size());
    std::memcpy(out_, bytes.data(), bytes.size());
    out_ += bytes.size();
  }
  void append_tag_and_number(int field, unsigned type, std::uint64_t number) {
    make_room(2 * kVarint64BytesMax);
    out_ = write_varint(number, write_varint(static_cast<std::uint64_t>(field) << 3 | type, out_));
  }
  void make_room(std::size_t bytes) {
    if (bytes <= static_cast<std::size_t>(out_end_ - out_)) [[likely]]
      return;
    const auto used = static_cast<std::size_t>(out_ - buffer_.data());
    buffer_.resize(2 * (used + bytes));
    out_ = buffer_.data() + used;
    out_end_ = buffer_.data() + buffer_.size();
  }

  const char* kept_;  // the fields from here to at_ stay, and are not copied yet
  const char* at_;    // the first field that no call has passed
  const char* end_;
  std::string& buffer_;
  char* out_;  // the end of the result, in buffer_
  char* out_end_;
};

}  // namespace skein
