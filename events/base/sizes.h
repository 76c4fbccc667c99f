// Sizes in bytes as Docker writes and reads them. Source: docker/go-units, size.go. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

std::string binary_size(std::int64_t bytes);                   // "23.54GiB"
std::string decimal_size(std::int64_t bytes, int digits = 4);  // "13.4MB"

// "64M", "1.5GiB", "10 kb"; every unit is a power of 1024. Refused (invalid): anything else, and 8 EiB or more.
Result<std::int64_t> parse_size(std::string_view text);

}  // namespace skein
