#include "tools/skein/machine/flag_sources.h"

#include <sys/stat.h>

#include "events/base/text.h"
#include "events/base/text_file.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

bool fits(const DriverFlag& flag, const std::string& value) {
  if (flag.kind == DriverFlag::Kind::number) return static_cast<bool>(parse_natural(value));
  if (flag.kind == DriverFlag::Kind::boolean) return static_cast<bool>(parse_bool(value));
  return true;
}

std::vector<std::string> values_of(const DriverFlag& flag, const std::string& text) {
  if (flag.kind == DriverFlag::Kind::list) return split_items(text, ",");
  return {text};
}

const char* wanted_of(const DriverFlag& flag) {
  return flag.kind == DriverFlag::Kind::number ? "a number from 0 up" : "true or false";
}

Result<std::string> read_value_file(const DriverFlag& flag, const std::string& path) {
  struct stat about {};
  if (::stat(path.c_str(), &about) != 0) return invalid(std::string{flag.variable} + "_FILE: cannot read " + path);
  const auto content = read_text_file(path);
  if (!content) return invalid(std::string{flag.variable} + "_FILE: " + content.refusal().text);
  if (flag.secret && (about.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return invalid(path + " holds a secret, but others may read it; type: chmod 600 " + path);
  return content->substr(0, content->find_last_not_of("\r\n") + 1);
}

Result<std::vector<std::string>> read_flag(const DriverFlag& flag, const TypedFlags& typed,
                                           const FlagSources& sources) {
  if (const auto found = typed.find(flag.name); found != typed.end()) {
    for (const std::string& value : found->second)
      if (!fits(flag, value)) return invalid(std::string{"--"} + flag.name + " needs " + wanted_of(flag));
    return found->second;
  }
  const auto outside = value_from_outside(flag, sources);
  if (!outside) return outside.refusal();
  if (!*outside) return values_of(flag, flag.initial);
  if (fits(flag, **outside)) return values_of(flag, **outside);
  sources.warn(printable("{} is ignored: it needs {}", flag.variable, wanted_of(flag)));
  return values_of(flag, flag.initial);
}

}  // namespace

Result<std::optional<std::string>> value_from_outside(const DriverFlag& flag, const FlagSources& sources) {
  const std::string variable = flag.variable;
  if (variable.empty()) return std::optional<std::string>{};
  if (const std::string value = sources.environment(variable); !value.empty()) return std::optional{value};
  const std::string path = sources.environment(variable + "_FILE");
  if (path.empty()) return std::optional<std::string>{};
  const auto content = read_value_file(flag, path);
  if (!content) return content.refusal();
  return std::optional{*content};
}

Result<DriverOptions> read_options(const std::vector<DriverFlag>& flags, const TypedFlags& typed,
                                   const FlagSources& sources) {
  DriverOptions out;
  for (const DriverFlag& flag : flags) {
    auto values = read_flag(flag, typed, sources);
    if (!values) return values.refusal();
    out.set(flag.name, std::move(*values));
  }
  return out;
}

}  // namespace skein::cli
