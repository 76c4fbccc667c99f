#include "runtime/catalog/blocking_query.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <string_view>
#include <utility>

namespace skein::catalog {
namespace {

constexpr double kWaitMax_ms = 600'000;

std::optional<double> take_unit_ms(std::string_view& rest) {
  static constexpr std::array<std::pair<std::string_view, double>, 7> kUnits{
      {{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3}, {"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 3.6e6}}};
  for (const auto& [name, ms] : kUnits) {
    if (!rest.starts_with(name)) continue;
    rest.remove_prefix(name.size());
    return ms;
  }
  return std::nullopt;
}

// Parses a duration in Go's format: "1m30s". A negative one counts as none.
std::optional<double> duration_ms(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  if (text == "0") return 0;
  double total = 0;
  if (text.empty()) return std::nullopt;
  while (!text.empty()) {
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
    if (error != std::errc{} || number < 0) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    const std::optional<double> unit = take_unit_ms(text);
    if (!unit) return std::nullopt;
    total += number * *unit;
  }
  return negative ? 0 : total;
}

}  // namespace

Result<BlockingQuery> blocking_query(const Query& query) {
  BlockingQuery out;
  const auto index = query.natural("index");
  if (!index) return invalid("Invalid index");
  out.index = index->value_or(0);
  out.hash = query.get("hash");
  const std::string wait = query.get("wait");
  if (wait.empty()) return out;
  const std::optional<double> ms = duration_ms(wait);
  if (!ms) return invalid("Invalid wait time");
  if (*ms > 0) out.wait = std::chrono::milliseconds{static_cast<std::int64_t>(std::min(*ms, kWaitMax_ms))};
  return out;
}

}  // namespace skein::catalog
