#include "events/base/sizes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "events/base/ascii.h"
#include "events/base/duration.h"

namespace skein {
namespace {

std::string in_units(std::int64_t bytes, double base, const std::array<const char*, 7>& units, int digits) {
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; size >= base && unit + 1 < units.size(); ++unit) size /= base;
  return fmt::format("{:.{}g}{}", size, digits, units.at(unit));
}

}  // namespace

std::string binary_size(std::int64_t bytes) {
  return in_units(bytes, 1024, {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}, 4);
}

std::string decimal_size(std::int64_t bytes, int digits) {
  return in_units(bytes, 1000, {"B", "kB", "MB", "GB", "TB", "PB", "EB"}, digits);
}

Result<std::int64_t> parse_size(std::string_view text) {
  Refusal bad{Errc::invalid, fmt::format("invalid size: '{}'", text)};
  std::string_view rest = text;
  const auto number = take_number(rest);
  if (!number) return bad;
  std::string unit = lower_case(rest);
  unit.erase(0, std::min(unit.find_first_not_of(' '), unit.size()));
  double factor = 1;
  if (!unit.empty() && unit != "b") {
    const std::size_t power = std::string_view{"kmgtp"}.find(unit.front());
    const std::string tail = unit.substr(1);
    if (power == std::string_view::npos || (!tail.empty() && tail != "b" && tail != "ib")) return bad;
    factor = std::pow(1024.0, static_cast<double>(power + 1));
  }
  if (*number * factor > 9.2e18) return bad;
  return static_cast<std::int64_t>(*number * factor);
}

}  // namespace skein
