#include "tools/skein/format/text_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "events/base/ascii.h"

namespace skein::cli {
namespace {

std::string_view take_run(std::string_view& text, bool digits) {
  std::size_t size = 0;
  while (size < text.size() && is_digit(text[size]) == digits) ++size;
  const std::string_view run = text.substr(0, size);
  text.remove_prefix(size);
  return run;
}

// By value, then by length: "2" < "10", "1" < "01".
int compare_digits(std::string_view a, std::string_view b) {
  const auto bare = [](std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of('0'), text.size()));
    return text;
  };
  const std::string_view x = bare(a);
  const std::string_view y = bare(b);
  if (x.size() != y.size()) return x.size() < y.size() ? -1 : 1;
  if (const int order = x.compare(y)) return order;
  return a.size() == b.size() ? 0 : (a.size() < b.size() ? -1 : 1);
}

}  // namespace

std::string with_commas(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3;) text.insert(at -= 3, 1, ',');
  return text;
}

std::string short_id(const std::string& id) { return id.substr(0, 12); }

std::string capitalised(std::string_view word) {
  std::string out{word};
  if (!out.empty() && out.front() >= 'a' && out.front() <= 'z')
    out.front() = static_cast<char>(out.front() - 'a' + 'A');
  return out;
}

std::string lower(std::string_view text) { return lower_case(text); }

std::string in_quotes(std::string_view text) { return fmt::format("\"{}\"", text); }

bool natural_less(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    const bool digits = is_digit(a.front());
    if (digits != is_digit(b.front())) return a.front() < b.front();
    const std::string_view x = take_run(a, digits);
    const std::string_view y = take_run(b, digits);
    if (const int order = digits ? compare_digits(x, y) : x.compare(y)) return order < 0;
  }
  return a.empty() && !b.empty();
}

std::string go_time(std::int64_t at_ns) {
  std::string text = rfc3339(WallTime{at_ns});  // 2026-11-20T12:10:01.082408379Z
  text.pop_back();
  text[10] = ' ';
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text + " +0000 utc";
}

std::string without_digest(const std::string& image) {
  const std::string name = image.substr(0, image.find('@'));
  const std::size_t slash = name.rfind('/');
  const std::size_t colon = name.find(':', slash == std::string::npos ? 0 : slash);
  return colon == std::string::npos ? image : name;
}

Result<std::int64_t> parse_cpus(std::string_view text) {
  std::string_view rest = text;
  const auto number = take_number(rest);
  if (!number || !rest.empty() || *number > 9e9)
    return Refusal{Errc::invalid, fmt::format("Failed to parse {} as a rational number", text)};
  return std::llround(*number * 1e9);
}

Result<std::uint64_t> parse_natural(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc::result_out_of_range)
    return Refusal{Errc::invalid, fmt::format("strconv.ParseUint: parsing \"{}\": value out of range", text)};
  if (error != std::errc{} || end != text.data() + text.size())
    return Refusal{Errc::invalid, fmt::format("strconv.ParseUint: parsing \"{}\": invalid syntax", text)};
  return number;
}

Result<bool> parse_bool(std::string_view text) {
  const std::string word = lower(text);
  if (word == "1" || word == "t" || word == "true") return true;
  if (word == "0" || word == "f" || word == "false") return false;
  return Refusal{Errc::invalid, fmt::format("strconv.ParseBool: parsing \"{}\": invalid syntax", text)};
}

}  // namespace skein::cli
