// The daemon's only JSON parser. Copying, comparing and writing a document recurse once for each level, and a value
// takes up to 100 bytes of memory however short its text is, so depth and size are limited while the text is read.
//
// Time and memory grow with the text. Of a repeated key, the last value holds. Nothing throws. Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

#include "events/base/result.h"

namespace skein {

struct JsonLimits {
  std::size_t bytes = std::size_t{16} << 20;
  std::size_t values = 500'000;  // objects and arrays count too
  int depth = 100;
  bool comments = false;     // true: `//` and `/* */` are skipped
  bool unique_keys = false;  // true: a key that an object has twice is refused
};

// For files that the daemon wrote itself, which may hold a foreign document some levels down.
inline constexpr JsonLimits kStoredJson{SIZE_MAX, SIZE_MAX, 200, false};

// Why a text was refused, for callers that word it themselves.
struct JsonFault {
  enum class Kind : std::uint8_t { none, limit, syntax, number };
  Kind kind = Kind::none;
  std::size_t byte = 0;  // of a syntax error, counted from 1
};

// Refused (invalid): the text names the limit, or says that this is not JSON. It never quotes the input.
Result<nlohmann::json> read_json(std::string_view text, const JsonLimits& limits = {}, JsonFault* fault = nullptr);
// Null if refused.
nlohmann::json json_or_null(std::string_view text, const JsonLimits& limits = {});

// The same, with the keys of objects in the order of the text. Looking a key up takes time in the object's size.
Result<nlohmann::ordered_json> read_ordered_json(std::string_view text, const JsonLimits& limits = {});
nlohmann::ordered_json ordered_json_or_null(std::string_view text, const JsonLimits& limits = {});

}  // namespace skein
