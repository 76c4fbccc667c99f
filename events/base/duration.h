// Durations as users type them for Docker: "1m30s", "500ms"; also days, "2d". Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

// In nanoseconds. Refused, with the words of Go's time.ParseDuration: no number, no unit, negative, too long.
Result<std::int64_t> parse_duration(std::string_view text);

// As Go writes a duration: "1m30s", "1.5s", "0s".
std::string go_duration(std::int64_t ns);

// As Docker writes an age: "About a minute", "3 hours".
std::string human_duration(std::int64_t ns);

// Removes the decimal number at the front of `text`, and returns it.
std::optional<double> take_number(std::string_view& text);

}  // namespace skein
