#include "runtime/api/query_time.h"
#include "events/base/clock.h"
#include "events/base/duration.h"

#include <re2/re2.h>

#include <chrono>
#include <ctime>
#include <string_view>

namespace skein {
namespace {

constexpr std::int64_t kSecondsMax = INT64_MAX / kSecondNs - 1;  // the year 2262

std::int64_t nanoseconds(std::string digits) {
  digits.resize(9, '0');
  return std::stoll(digits);
}

std::optional<WallTime> wall_time(std::int64_t seconds, const std::string& fraction) {
  if (seconds < -kSecondsMax || seconds > kSecondsMax) return std::nullopt;
  return WallTime{seconds * kSecondNs + nanoseconds(fraction)};
}

// "+01:00" in seconds; "Z" is 0.
std::int64_t offset_of(const std::string& zone) {
  if (zone.size() != 6) return 0;
  const std::int64_t seconds = std::stoll(zone.substr(1, 2)) * 3600 + std::stoll(zone.substr(4, 2)) * 60;
  return zone.front() == '-' ? -seconds : seconds;
}

// mktime would take February 31 for a day of March.
bool exists(const std::tm& time) {
  const auto date = std::chrono::year{time.tm_year + 1900} / (time.tm_mon + 1) / time.tm_mday;
  return date.ok() && time.tm_hour < 24 && time.tm_min < 60 && time.tm_sec <= 60;
}

std::optional<WallTime> parse_date(const std::string& text) {
  static const RE2 kDate{
      R"((\d{4})-(\d\d)-(\d\d)(?:[Tt ](\d\d)(?::(\d\d)(?::(\d\d)(?:\.(\d{1,18}))?)?)?)?([Zz]|[+-]\d\d:\d\d)?)"};
  std::tm parts{};
  std::string hour, minute, second, fraction, zone;
  if (!RE2::FullMatch(text, kDate, &parts.tm_year, &parts.tm_mon, &parts.tm_mday, &hour, &minute, &second, &fraction,
                      &zone))
    return std::nullopt;
  parts.tm_year -= 1900;
  parts.tm_mon -= 1;
  parts.tm_hour = hour.empty() ? 0 : std::stoi(hour);
  parts.tm_min = minute.empty() ? 0 : std::stoi(minute);
  parts.tm_sec = second.empty() ? 0 : std::stoi(second);
  parts.tm_isdst = -1;
  if (!exists(parts)) return std::nullopt;
  return wall_time(zone.empty() ? ::mktime(&parts) : ::timegm(&parts) - offset_of(zone), fraction);
}

std::optional<WallTime> parse_unix(const std::string& text) {
  static const RE2 kUnix{R"((\d+)(?:\.(\d{0,18}))?)"};
  std::int64_t seconds = 0;
  std::string fraction;
  if (!RE2::FullMatch(text, kUnix, &seconds, &fraction)) return std::nullopt;
  return wall_time(seconds, fraction);
}

}  // namespace

Result<std::optional<WallTime>> query_time(const std::string& text) {
  if (text.empty()) return std::optional<WallTime>{};
  if (const auto time = parse_unix(text)) return std::optional{*time};
  if (const auto time = parse_date(text)) return std::optional{*time};
  return Refusal{Errc::invalid, "invalid time '" + text + "'"};
}

Result<WallTime> time_before(const std::string& text, WallTime now) {
  const bool may_be_duration = text != "0" && text.find('d') == std::string::npos;  // Docker: 0 is a time; no days
  if (const auto back_ns = parse_duration(text); back_ns && may_be_duration) return WallTime{now.ns - *back_ns};
  const auto time = query_time(text);
  if (!time) return time.refusal();
  if (!*time) return Refusal{Errc::invalid, "invalid filter 'until=': no time"};
  return **time;
}

Result<WallTime> pruned_until(const Filters& filters, WallTime now) {
  WallTime latest{INT64_MAX};
  for (const std::string& text : filters.values("until")) {
    const auto time = time_before(text, now);
    if (!time) return time.refusal();
    latest.ns = std::min(latest.ns, time->ns);
  }
  return latest;
}

}  // namespace skein
