#include "events/base/text_encoding.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include "events/base/ascii.h"

namespace skein {
namespace {

constexpr std::string_view kDigits64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::uint8_t kNoDigit = 64;
constexpr auto kValues64 = [] {
  std::array<std::uint8_t, 256> values{};
  values.fill(kNoDigit);
  for (std::uint8_t value = 0; const char digit : kDigits64) values[static_cast<unsigned char>(digit)] = value++;
  return values;
}();

// Bytes of the character that begins here; 0: there is none.
std::size_t character_at(std::string_view text) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  const std::size_t size = byte(0) < 0x80   ? 1
                           : byte(0) < 0xC2 ? 0
                           : byte(0) < 0xE0 ? 2
                           : byte(0) < 0xF0 ? 3
                           : byte(0) < 0xF5 ? 4
                                            : 0;
  if (size > text.size()) return 0;
  for (std::size_t at = 1; at < size; ++at)
    if ((byte(at) & 0xC0U) != 0x80U) return 0;
  const bool overlong =
      (size == 3 && byte(0) == 0xE0 && byte(1) < 0xA0) || (size == 4 && byte(0) == 0xF0 && byte(1) < 0x90);
  const bool beyond =
      (size == 3 && byte(0) == 0xED && byte(1) >= 0xA0) || (size == 4 && byte(0) == 0xF4 && byte(1) >= 0x90);
  return overlong || beyond ? 0 : size;
}

}  // namespace

std::string hex(std::string_view bytes) {
  constexpr std::string_view kDigits16 = "0123456789abcdef";
  std::string out;
  out.reserve(2 * bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out += kDigits16[byte >> 4];
    out += kDigits16[byte & 15];
  }
  return out;
}

std::string base64(std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    std::uint32_t group = 0;
    const std::size_t count = std::min<std::size_t>(3, bytes.size() - i);
    for (std::size_t k = 0; k < 3; ++k)
      group = group << 8 | (k < count ? static_cast<unsigned char>(bytes[i + k]) : 0U);
    for (std::size_t k = 0; k < 4; ++k) out.push_back(k <= count ? kDigits64[group >> (18 - 6 * k) & 63] : '=');
  }
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  text = text.substr(0, text.find_last_not_of("=\r\n") + 1);
  std::string out(text.size() * 3 / 4, '\0');
  auto next = out.begin();
  std::uint32_t bits = 0;
  int count = 0;
  for (const char c : text) {
    const std::uint8_t digit = kValues64[static_cast<unsigned char>(c)];
    if (digit == kNoDigit) {
      if (c == '\n' || c == '\r') continue;
      return std::nullopt;
    }
    bits = bits << 6 | digit;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    *next++ = static_cast<char>(bits >> count & 0xff);
  }
  if (count >= 6) return std::nullopt;
  out.erase(next, out.end());
  return out;
}

std::optional<std::string> from_base64url(std::string_view text) {
  std::string standard{text};
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  return from_base64(standard);
}

std::string bounded_text(std::string_view text, std::size_t size_max) {
  std::string out;
  while (!text.empty()) {
    const std::size_t size = character_at(text);
    const std::string_view next = size == 0 ? "?" : text.substr(0, size);
    if (out.size() + next.size() > size_max) break;
    out += next;
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return out;
}

void append_utf8(std::uint32_t code, std::string& out) {
  const unsigned following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  const unsigned first_bits = following == 0 ? 0 : 0xff80U >> following;
  out += static_cast<char>((first_bits | code >> (6 * following)) & 0xffU);
  for (unsigned n = following; n-- > 0;) out += static_cast<char>(0x80U | (code >> (6 * n) & 0x3fU));
}

std::string percent_encode(std::string_view text, std::string_view kept) {
  constexpr std::string_view kUnreserved = "-._~";
  std::string out;
  for (const char c : text) {
    if (is_alphanumeric(c) || kUnreserved.find(c) != std::string_view::npos || kept.find(c) != std::string_view::npos)
      out += c;
    else
      out += '%' + upper_case(hex({&c, 1}));
  }
  return out;
}

}  // namespace skein
