// Classes of ASCII characters, independent of the locale. Bytes above 127 belong to none.
#pragma once
#include <string>
#include <string_view>

namespace skein {

constexpr bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
constexpr bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_letter(char c) { return is_lower(c) || is_upper(c); }
constexpr bool is_alphanumeric(char c) { return is_letter(c) || is_digit(c); }

inline constexpr std::string_view kAsciiSpaces = " \t\r\n\v\f";

// Without the white space at both ends.
inline std::string trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(kAsciiSpaces);
  if (first == std::string_view::npos) return {};
  return std::string{text.substr(first, text.find_last_not_of(kAsciiSpaces) - first + 1)};
}

inline std::string lower_case(std::string_view text) {
  std::string out{text};
  for (char& c : out)
    if (is_upper(c)) c = static_cast<char>(c - 'A' + 'a');
  return out;
}

inline std::string upper_case(std::string_view text) {
  std::string out{text};
  for (char& c : out)
    if (is_lower(c)) c = static_cast<char>(c - 'a' + 'A');
  return out;
}

}  // namespace skein
