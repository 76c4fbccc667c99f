#include "runtime/event_stream/moment.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <ctime>
#include <optional>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein {
namespace {

constexpr std::int64_t kMinuteNs = 60 * kSecondNs, kHour = 60 * kMinuteNs, kDay = 24 * kHour;
constexpr std::uint64_t kIndexes = 1'000'000'000;          // larger numbers are seconds
constexpr std::int64_t kMomentSecondsMax = 9'000'000'000;  // the most that nanoseconds can represent
constexpr std::size_t kSizeMax = 64;

std::string_view take_while(std::string_view& text, const auto& holds) {
  const auto end = std::ranges::find_if_not(text, holds);
  const auto size = static_cast<std::size_t>(end - text.begin());
  const std::string_view taken = text.substr(0, size);
  text.remove_prefix(size);
  return taken;
}

std::optional<std::int64_t> unit_of(std::string_view word) {
  if (word.size() > 3 && word.ends_with('s')) word.remove_suffix(1);  // "hours", "mins"
  constexpr std::array<std::pair<std::string_view, std::int64_t>, 14> kUnits{{{"ms", kSecondNs / 1000},
                                                                              {"s", kSecondNs},
                                                                              {"sec", kSecondNs},
                                                                              {"second", kSecondNs},
                                                                              {"m", kMinuteNs},
                                                                              {"min", kMinuteNs},
                                                                              {"minute", kMinuteNs},
                                                                              {"h", kHour},
                                                                              {"hr", kHour},
                                                                              {"hour", kHour},
                                                                              {"d", kDay},
                                                                              {"day", kDay},
                                                                              {"w", 7 * kDay},
                                                                              {"week", 7 * kDay}}};
  const auto found = std::ranges::find(kUnits, word, &std::pair<std::string_view, std::int64_t>::first);
  return found == kUnits.end() ? std::nullopt : std::optional{found->second};
}

// Parses "10m", "1h30m", "10 minutes ago", "an hour ago"; returns how long ago it was.
std::optional<std::int64_t> parse_age(std::string_view text) {
  if (text.ends_with(" ago")) text.remove_suffix(4);
  const auto is_blank = [](char c) { return c == ' '; };
  double total = 0;
  while (!text.empty()) {
    double count = 1;
    const std::string_view number = take_while(text, [](char c) { return (c >= '0' && c <= '9') || c == '.'; });
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), count);
    if (number.empty() ? !(text.starts_with("a ") || text.starts_with("an ")) : error != std::errc{}) return {};
    if (number.empty()) take_while(text, is_letter);
    take_while(text, is_blank);
    const auto unit = unit_of(take_while(text, is_letter));
    if (!unit || end != number.data() + number.size()) return {};
    total += count * static_cast<double>(*unit);
    take_while(text, is_blank);
  }
  return total < static_cast<double>(kMomentSecondsMax * kSecondNs) ? std::optional{std::llround(total)} : std::nullopt;
}

// The nanoseconds that the last digit of seconds with this fraction stands for.
std::int64_t last_digit_ns(const std::string& fraction) {
  std::int64_t ns = kSecondNs;
  for (std::size_t digit = 0; digit < fraction.size(); ++digit) ns /= 10;
  return ns;
}

struct TimeSpan {
  WallTime first;
  std::int64_t ns = 1;
};

// A date, a time of day, or both, in the local zone or a given one.
class CalendarTime {
 public:
  static std::optional<CalendarTime> parse(const std::string& text) {
    static const RE2 kForm{R"((?:(?:(\d{4})-)?(\d\d?)-(\d\d?)|(today|yesterday|tomorrow))?([ t]*))"
                           R"((?:(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?)? *(?:(z|utc|[-+]\d\d:?\d\d)(?: utc)?)?)"};
    CalendarTime out;
    std::array<re2::StringPiece, kParts> found;
    if (!kForm.Match(text, 0, text.size(), RE2::ANCHOR_BOTH, found.data(), kParts)) return {};
    for (std::size_t n = 0; n < kParts; ++n) out.parts_[n] = std::string{found[n]};
    const bool possible = out.number(kHours) < 24 && out.number(kMinutes) < 60 && out.number(kSeconds) <= 60;
    return possible && (out.has_day() || out.has(kHours)) ? std::optional{out} : std::nullopt;
  }

  // Missing parts are taken from today, or from the most recent day or year for which the moment is in the past.
  std::optional<TimeSpan> before(WallTime now, Bound bound) const {
    std::tm date = date_of(now);
    const std::tm wanted = date;
    std::int64_t seconds = seconds_of(date);
    if (has(kMonth) && (date.tm_mon != wanted.tm_mon || date.tm_mday != wanted.tm_mday)) return {};
    if (bound != Bound::to && seconds > now.ns / kSecondNs) {
      date = wanted;
      if (!has_day()) --date.tm_mday;
      if (has(kMonth) && !has(kYear)) --date.tm_year;
      seconds = seconds_of(date);
    }
    if (seconds < 0 || seconds > kMomentSecondsMax) return {};
    const std::string fraction = parts_[kFraction] + "000000000";
    const bool is_cut = has(kFraction) || (has(kSeconds) && parts_[kBetween] != "t");
    return TimeSpan{WallTime{seconds * kSecondNs + std::stoll(fraction.substr(0, 9))},
                    is_cut ? last_digit_ns(parts_[kFraction]) : 1};
  }

 private:
  enum Part : std::size_t {
    kYear = 1,
    kMonth,
    kMonthDay,
    kWord,
    kBetween,
    kHours,
    kMinutes,
    kSeconds,
    kFraction,
    kZone
  };
  static constexpr std::size_t kParts = kZone + 1;

  bool has(Part part) const { return !parts_[part].empty(); }
  int number(Part part) const { return has(part) ? std::stoi(parts_[part]) : 0; }
  bool has_day() const { return has(kMonth) || has(kWord); }

  std::int64_t offset() const {  // of the given zone, in seconds
    const std::string& zone = parts_[kZone];
    if (zone.front() != '+' && zone.front() != '-') return 0;
    const int hours = std::stoi(zone.substr(1, 2)), minutes = std::stoi(zone.substr(zone.size() - 2));
    return (zone.front() == '-' ? -1 : 1) * (hours * 60 + minutes) * 60;
  }

  std::tm date_of(WallTime now) const {
    std::time_t seconds = now.ns / kSecondNs;
    std::tm out{};
    if (has(kZone))
      ::gmtime_r(&(seconds += offset()), &out);
    else
      ::localtime_r(&seconds, &out);
    if (has(kYear)) out.tm_year = number(kYear) - 1900;
    if (has(kMonth)) out.tm_mon = number(kMonth) - 1;
    if (has(kMonth)) out.tm_mday = number(kMonthDay);
    if (parts_[kWord] == "yesterday") --out.tm_mday;
    if (parts_[kWord] == "tomorrow") ++out.tm_mday;
    out.tm_hour = number(kHours);
    out.tm_min = number(kMinutes);
    out.tm_sec = number(kSeconds);
    out.tm_isdst = -1;  // mktime determines it
    return out;
  }

  std::int64_t seconds_of(std::tm& date) const { return has(kZone) ? ::timegm(&date) - offset() : ::mktime(&date); }

  std::array<std::string, kParts> parts_;  // the groups of the expression; empty: not given
};

// Parses "1700000000" and "1700000000.25".
std::optional<WallTime> parse_seconds(const std::string& text) {
  static const RE2 kForm{R"((\d{10})(?:\.(\d{1,9}))?)"};
  std::int64_t seconds = 0;
  std::string fraction;
  if (!RE2::FullMatch(text, kForm, &seconds, &fraction)) return {};
  fraction += "000000000";
  return WallTime{std::min(seconds, kMomentSecondsMax) * kSecondNs + std::stoll(fraction.substr(0, 9))};
}

std::optional<TimeSpan> parse_time(const std::string& text, WallTime now, Bound bound) {
  if (text.empty() || text.size() > kSizeMax) return {};
  if (text == "now") return TimeSpan{now};
  if (const auto age = parse_age(text)) return TimeSpan{WallTime{now.ns - *age}};
  if (const auto time = parse_seconds(text)) return TimeSpan{*time};
  const auto calendar = CalendarTime::parse(text);
  return calendar ? calendar->before(now, bound) : std::nullopt;
}

std::optional<LogIndex> parse_index(const std::string& text) {
  const auto index = parse_number<std::uint64_t>(text);
  return index && *index < kIndexes ? std::optional{LogIndex{*index}} : std::nullopt;
}

Refusal refused_moment(const std::string& typed, const std::string& why) {
  return {Errc::invalid, "\"" + bounded_text(typed, kSizeMax) + (typed.size() > kSizeMax ? "…\" " : "\" ") + why};
}

std::string to_the_second(WallTime time) { return rfc3339(time).substr(0, 19) + "Z"; }

}  // namespace

Result<Moment> parse_moment(const std::string& typed, WallTime now, Bound bound) {
  if (const auto index = parse_index(typed)) return Moment{*index};
  const auto time = parse_time(lower_case(typed), now, bound);
  if (!time)
    return refused_moment(
        typed,
        "is not a time: use 10m (ago), \"yesterday 14:00\", \"2026-12-22 00:10\" (local time), an RFC 3339 "
        "time or a log index");
  if (time->first > now && bound != Bound::to)
    return refused_moment(typed, "is in the future: the time is " + to_the_second(now));
  if (bound == Bound::from) return Moment{time->first};
  const WallTime last{time->first.ns + time->ns - 1};
  return Moment{bound == Bound::at ? std::min(last, now) : last};
}

Moment moment_of_tag(const Tag& tag, Bound bound) { return LogIndex{tag.index() + (bound == Bound::from ? 1 : 0)}; }

bool is_index_or_time(const std::string& typed) {
  constexpr WallTime kAnyDay{static_cast<std::int64_t>(kIndexes) * kSecondNs};
  const std::string text = lower_case(typed);
  return parse_index(text) || parse_time(text, kAnyDay, Bound::to) ||
         (text.size() <= kSizeMax && CalendarTime::parse(text));  // 02-29 is a day of some years
}

Result<std::int64_t> parse_lifetime(const std::string& typed, WallTime now) {
  const std::string text = lower_case(typed);
  const auto end = parse_time(text, now, Bound::to);
  if (!end)
    return refused_moment(typed, "is not a duration or a time: use 30d, 12h or \"2027-01-31 18:00\" (local time)");
  const bool is_duration = parse_age(text) && !text.ends_with(" ago");
  const std::int64_t end_ns = end->first.ns;
  const std::int64_t seconds = (is_duration ? now.ns - end_ns : std::max(end_ns, now.ns) - now.ns) / kSecondNs;
  if (seconds < 1) return refused_moment(typed, "is not in the future: the time is " + to_the_second(now));
  return seconds;
}

}  // namespace skein
