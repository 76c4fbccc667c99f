// Appends a field to a serialised message. A parser takes fields in any order, so a message that is shared need not be
// copied into the one that is to contain it.
#pragma once
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message_lite.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace skein {

inline void append_field_head(int number, std::size_t size, std::string& out) {
  using Coded = google::protobuf::io::CodedOutputStream;
  constexpr std::uint32_t kLengthDelimited = 2;
  std::array<std::uint8_t, 15> head{};
  std::uint8_t* end = Coded::WriteTagToArray(static_cast<std::uint32_t>(number) << 3 | kLengthDelimited, head.data());
  end = Coded::WriteVarint64ToArray(size, end);
  out.append(reinterpret_cast<const char*>(head.data()), static_cast<std::size_t>(end - head.data()));
}

inline void append_field(int number, std::string_view encoded, std::string& out) {
  append_field_head(number, encoded.size(), out);
  out += encoded;
}

inline void append_field(int number, const google::protobuf::MessageLite& message, std::string& out) {
  const std::size_t size = message.ByteSizeLong();
  append_field_head(number, size, out);
  out.resize(out.size() + size);
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out.data() + out.size() - size));
}

}  // namespace skein
