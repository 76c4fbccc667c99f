#include "events/base/duration.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/clock.h"

namespace skein {
namespace {

// "1.5" without trailing zeros.
std::string short_number(double value) {
  std::string text = fmt::format("{:.9f}", value);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

std::optional<std::int64_t> take_unit(std::string_view& text) {
  using Unit = std::pair<std::string_view, std::int64_t>;
  static constexpr std::array<Unit, 8> kUnits{{{"ns", 1},
                                               {"us", 1'000},
                                               {"µs", 1'000},
                                               {"ms", 1'000'000},
                                               {"s", kSecondNs},
                                               {"m", 60 * kSecondNs},
                                               {"h", 3'600 * kSecondNs},
                                               {"d", 86'400 * kSecondNs}}};
  for (const auto& [name, ns] : kUnits) {
    if (!text.starts_with(name)) continue;
    text.remove_prefix(name.size());
    return ns;
  }
  return std::nullopt;
}

}  // namespace

std::optional<double> take_number(std::string_view& text) {
  double number = 0;
  if (text.empty() || (!is_digit(text.front()) && text.front() != '.')) return std::nullopt;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (error != std::errc{}) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return number;
}

Result<std::int64_t> parse_duration(std::string_view text) {
  const auto bad = [&](const char* why) { return Refusal{Errc::invalid, why + ('"' + std::string{text} + '"')}; };
  std::string_view rest = text;
  if (rest == "0") return 0;
  double total = 0;
  do {
    const auto number = take_number(rest);
    if (!number) return bad("time: invalid duration ");
    const auto unit = take_unit(rest);
    if (!unit) return bad("time: missing or unknown unit in duration ");
    total += *number * static_cast<double>(*unit);
  } while (!rest.empty());
  if (total > 9.2e18) return bad("time: invalid duration ");
  return std::llround(total);
}

std::string go_duration(std::int64_t ns) {
  constexpr std::uint64_t kSecond = 1'000'000'000, kMinute = 60 * kSecond, kHour = 60 * kMinute;
  if (ns == 0) return "0s";
  std::string out = ns < 0 ? "-" : "";
  const std::uint64_t span = ns < 0 ? 0 - static_cast<std::uint64_t>(ns) : static_cast<std::uint64_t>(ns);
  if (span < 1'000) return out + fmt::format("{}ns", span);
  if (span < 1'000'000) return out + short_number(static_cast<double>(span) / 1e3) + "µs";
  if (span < kSecond) return out + short_number(static_cast<double>(span) / 1e6) + "ms";
  if (span >= kHour) out += fmt::format("{}h", span / kHour);
  if (span >= kMinute) out += fmt::format("{}m", span % kHour / kMinute);
  return out + short_number(static_cast<double>(span % kMinute) / 1e9) + "s";
}

std::string human_duration(std::int64_t ns) {
  constexpr std::int64_t kHourNs = 3'600 * kSecondNs;
  const std::int64_t seconds = ns / kSecondNs;
  if (seconds < 1) return "Less than a second";
  if (seconds == 1) return "1 second";
  if (seconds < 60) return fmt::format("{} seconds", seconds);
  const std::int64_t minutes = seconds / 60;
  if (minutes == 1) return "About a minute";
  if (minutes < 60) return fmt::format("{} minutes", minutes);
  const std::int64_t hours = (ns + kHourNs / 2) / kHourNs;
  if (hours == 1) return "About an hour";
  if (hours < 48) return fmt::format("{} hours", hours);
  if (hours < 24 * 7 * 2) return fmt::format("{} days", hours / 24);
  if (hours < 24 * 30 * 2) return fmt::format("{} weeks", hours / 24 / 7);
  if (hours < 24 * 365 * 2) return fmt::format("{} months", hours / 24 / 30);
  return fmt::format("{} years", ns / kHourNs / 24 / 365);
}

}  // namespace skein
