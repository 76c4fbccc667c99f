// Splits, joins and tests text, and reads numbers from it. Pure, and independent of the locale.
#pragma once
#include <algorithm>
#include <charconv>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/ascii.h"

namespace skein {

// nullopt unless all of `text` is an integer that fits into the type. Blanks and a plus sign are not accepted.
template <class Integer>
std::optional<Integer> parse_number(std::string_view text, int base = 10) {
  Integer number{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc{} && end == text.end() ? std::optional{number} : std::nullopt;
}

// The decimal integer at the start of `text`; `otherwise` if there is none that fits into the type.
template <class Integer>
Integer leading_number(std::string_view text, Integer otherwise = 0) {
  std::from_chars(text.begin(), text.end(), otherwise);
  return otherwise;
}

// Keeps empty fields, but a separator at the end begins none: "a,,b," has three.
template <class Field = std::string>
std::vector<Field> split_fields(std::string_view text, char separator) {
  std::vector<Field> fields;
  for (std::size_t at = 0; at < text.size(); at += fields.back().size() + 1)
    fields.emplace_back(text.substr(at, text.find(separator, at) - at));
  return fields;
}

// The parts between any of the separators, without empty ones.
inline std::vector<std::string> split_items(std::string_view text, std::string_view separators) {
  std::vector<std::string> items;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != text.npos; at += items.back().size())
    items.emplace_back(text.substr(at, text.find_first_of(separators, at) - at));
  return items;
}

template <class Items, class ToText = std::identity>
std::string join_text(const Items& items, std::string_view separator, const ToText& to_text = {}) {
  std::string text;
  for (std::string_view before; const auto& item : items) {
    text.append(before).append(std::invoke(to_text, item));
    before = separator;
  }
  return text;
}

// Replaces each occurrence. An empty `from` has none.
inline void replace_text(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; !from.empty() && (at = text.find(from, at)) != text.npos; at += to.size())
    text.replace(at, from.size(), to);
}

// Both are true for an empty text.
inline bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) { return is_alphanumeric(c) || others.contains(c); });
}
inline bool is_lower_hex(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); });
}

}  // namespace skein
