#include "runtime/node/config/config_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "events/base/text_file.h"
#include "runtime/api/json/json_syntax.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using ConfigJson = nlohmann::json;

Refusal bad_config(std::string text) { return {Errc::invalid, std::move(text)}; }

// `byte` is counted from 1.
Refusal config_syntax_error(std::string_view text, std::size_t byte) {
  const std::string_view before = text.substr(0, std::max<std::size_t>(byte, 1) - 1);
  const std::size_t line_begin = before.rfind('\n') + 1;  // 0 in the first line
  return bad_config(fmt::format("parse error at line {}, column {}: {}", std::ranges::count(before, '\n') + 1,
                                before.size() - line_begin + 1, json_syntax_error(text, byte)));
}

Result<ConfigJson> parse_text(const std::string& text) {
  if (text.find_first_not_of(" \t\r\n") == std::string::npos) return ConfigJson::object();
  JsonFault fault;
  auto parsed = read_json(text, {}, &fault);
  if (fault.kind == JsonFault::Kind::syntax) return config_syntax_error(text, fault.byte);
  return parsed;
}

// Converts {"Name": ..., "Soft": ..., "Hard": ...} to "soft:hard".
std::string ulimit_value(const ConfigJson& limit) {
  const auto number = [&](const char* key) { return limit.contains(key) ? limit[key].dump() : std::string{"0"}; };
  return number("Soft") + ":" + number("Hard");
}

std::string scalar_text(const ConfigJson& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();  // dump(): true, 3
}

// Converts an element of default-address-pools to "base=10.0.0.0/8,size=24".
std::string fields_text(const ConfigJson& object) {
  std::string text;
  for (const auto& [name, value] : object.items()) text += (text.empty() ? "" : ",") + name + "=" + scalar_text(value);
  return text;
}

std::string pair_text(const std::string& name, const ConfigJson& value) {
  if (value.is_object() && (value.contains("Soft") || value.contains("Hard"))) return name + "=" + ulimit_value(value);
  return name + "=" + (value.is_object() ? fields_text(value) : scalar_text(value));
}

std::vector<std::string> values_of(const ConfigJson& value) {
  std::vector<std::string> values;
  if (value.is_array()) {
    for (const ConfigJson& each : value) values.push_back(each.is_object() ? fields_text(each) : scalar_text(each));
  } else if (value.is_object()) {
    for (const auto& [name, each] : value.items()) values.push_back(pair_text(name, each));
  } else if (!value.is_null()) {
    values.push_back(scalar_text(value));
  }
  std::erase(values, "");
  return values;
}

void add_setting(const std::string& key, const ConfigJson& value, std::vector<FileSetting>& settings,
                 std::string& unknown) {
  if (key == "proxies" && value.is_object()) {  // its members have the names of the flags
    for (const auto& [name, each] : value.items()) add_setting(name, each, settings, unknown);
  } else if (const FlagRow* row = find_key(key)) {
    settings.push_back({row, values_of(value)});
  } else {
    unknown += (unknown.empty() ? "" : ", ") + key;
    if (const FlagRow* meant = find_flag(key); meant && !meant->key.empty())
      unknown += fmt::format(" (write \"{}\")", meant->key);
  }
}

}  // namespace

Result<std::vector<FileSetting>> parse_config(const std::string& bytes) {
  const auto text = decoded_text(bytes);
  if (!text) return text.refusal();
  const Result<ConfigJson> parsed = parse_text(*text);
  if (!parsed) return parsed.refusal();
  if (!parsed->is_object()) return bad_config("the file must hold a JSON object: { \"key\": value, ... }");
  std::vector<FileSetting> settings;
  std::string unknown;
  for (const auto& [key, value] : parsed->items()) add_setting(key, value, settings, unknown);
  if (unknown.empty()) return settings;
  return bad_config("the following directives don't match any configuration option: " + unknown);
}

Result<std::vector<FileSetting>> read_config_file(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  const std::string bytes{std::istreambuf_iterator<char>{file}, {}};
  if (!file.is_open() || file.bad()) return bad_config(std::strerror(errno));
  return parse_config(bytes);
}

}  // namespace skein
