#include "events/base/text_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "events/base/text_encoding.h"

namespace skein {
namespace {

unsigned byte_at(std::string_view text, std::size_t at) {
  return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
}

// The number of bytes of the UTF-8 character at `at`; 0: it is not valid.
std::size_t character_size(std::string_view text, std::size_t at) {
  const unsigned first = byte_at(text, at), second = byte_at(text, at + 1);
  if (first < 0x80) return 1;
  if (first < 0xC2 || first > 0xF4) return 0;
  const std::size_t size = first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
  for (std::size_t i = 1; i < size; ++i)
    if ((byte_at(text, at + i) & 0xC0U) != 0x80U) return 0;
  const bool longer_than_needed = (first == 0xE0 && second < 0xA0) || (first == 0xF0 && second < 0x90);
  const bool no_character = (first == 0xED && second >= 0xA0) || (first == 0xF4 && second >= 0x90);
  return longer_than_needed || no_character ? 0 : size;
}

// The position of the first invalid byte; the size of the text if all are valid.
std::size_t first_wrong(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t size = character_size(text, at);
    if (size == 0) return at;
    at += size;
  }
  return at;
}

Result<std::string> from_utf16(std::string_view bytes, bool big_endian) {
  const Refusal cut{Errc::invalid, "the UTF-16 text is damaged; save the file as UTF-8"};
  if (bytes.size() % 2 != 0) return cut;
  const auto unit = [&](std::size_t at) {
    return big_endian ? byte_at(bytes, at) << 8 | byte_at(bytes, at + 1)
                      : byte_at(bytes, at + 1) << 8 | byte_at(bytes, at);
  };
  std::string out;
  for (std::size_t at = 2; at < bytes.size(); at += 2) {
    std::uint32_t code = unit(at);
    if (code >= 0xD800 && code < 0xE000) {  // a surrogate
      const std::uint32_t second = code < 0xDC00 && at + 2 < bytes.size() ? unit(at += 2) : 0;
      if (second < 0xDC00 || second >= 0xE000) return cut;
      code = 0x10000 + ((code - 0xD800) << 10) + (second - 0xDC00);
    }
    append_utf8(code, out);
  }
  return out;
}

}  // namespace

Result<std::string> read_bytes(const std::string& path) {
  if (std::filesystem::is_directory(path)) return Refusal{Errc::invalid, "read " + path + ": is a directory"};
  std::ifstream file{path, std::ios::binary};
  if (!file) {
    std::string why = std::strerror(errno);
    why.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(why.front())));
    return Refusal{Errc::invalid, "open " + path + ": " + why};
  }
  return std::string{std::istreambuf_iterator<char>{file}, {}};
}

bool is_utf8(std::string_view bytes) { return first_wrong(bytes) == bytes.size(); }

std::string_view without_blanks_before(std::string_view utf8) {
  static constexpr std::string_view kBlanks[] = {" ",      "\t",     "\n",     "\v",     "\f",     "\r",     "\u0085",
                                                 "\u00A0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004",
                                                 "\u2005", "\u2006", "\u2007", "\u2008", "\u2009", "\u200A", "\u2028",
                                                 "\u2029", "\u202F", "\u205F", "\u3000"};
  const auto begins = [&utf8](std::string_view blank) { return utf8.starts_with(blank); };
  while (true) {
    const auto* const blank = std::find_if(std::begin(kBlanks), std::end(kBlanks), begins);
    if (blank == std::end(kBlanks)) return utf8;
    utf8.remove_prefix(blank->size());
  }
}

Result<std::string> decoded_text(std::string_view bytes) {
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return from_utf16(bytes, bytes[0] == '\xFE');
  if (bytes.starts_with("\xEF\xBB\xBF")) bytes.remove_prefix(3);
  const std::size_t wrong = std::min(first_wrong(bytes), std::min(bytes.find('\0'), bytes.size()));
  if (wrong == bytes.size()) return std::string{bytes};
  const auto line = std::count(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(wrong), '\n') + 1;
  if (bytes[wrong] == '\0')
    return Refusal{
        Errc::invalid,
        fmt::format("line {}: unexpected zero byte, as in UTF-16 without a byte-order mark; save the file as UTF-8",
                    line)};
  return Refusal{Errc::invalid, fmt::format("line {}: the byte 0x{:02x} is not UTF-8; save the file as UTF-8", line,
                                            byte_at(bytes, wrong))};
}

Result<std::string> read_text_file(const std::string& path) {
  const Result<std::string> bytes = read_bytes(path);
  if (!bytes) return bytes.refusal();
  const Result<std::string> text = decoded_text(*bytes);
  if (!text) return invalid(path + ": " + text.refusal().text);
  std::string lines;
  for (std::size_t at = 0; at < text->size(); ++at)
    if (text->compare(at, 2, "\r\n") != 0) lines += (*text)[at];
  if (!lines.empty() && lines.back() != '\n') lines += '\n';
  return lines;
}

}  // namespace skein
