// Parses YAML into typed values, by the rules of the docker client: plain scalars are numbers, booleans, null or text
// (YAML 1.2 with the octal 0400 and the 1_000 of YAML 1.1), quoted ones are text; merge keys (<<) are resolved.
//
// Pure. Errors: invalid, "yaml: line 3: ...": text that is not UTF-8, duplicate keys, keys that are not text, aliases
// that contain themselves or enlarge the document too much. Source: gopkg.in/yaml.v3 resolve.go and decode.go.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

using YamlValue = nlohmann::json;  // sorted maps, in which large objects are searched quickly

inline bool is_empty_text(const YamlValue& value) {
  return value.is_string() && value.get_ref<const std::string&>().empty();
}

// The part of `from` that is a mapping with this key; else an empty one.
const YamlValue& mapping_in(const YamlValue& from, const std::string& key);

using YamlPath = std::vector<std::string>;  // keys
// `replaced` gets the values with Compose's tags !override and !reset. The latter are left out of the result.
Result<YamlValue> parse_yaml(std::string_view bytes, std::vector<YamlPath>* replaced = nullptr);
// Quotes texts that would otherwise be parsed as another type.
std::string to_yaml(const YamlValue& document);
// Converts a scalar to text like the docker client: 1.10 is "1.1", 1e6 "1e+06", null "<nil>".
std::string text_of(const YamlValue& scalar);

}  // namespace skein::cli
