#include "tools/skein/flags/environment.h"

#include <cstdlib>

namespace skein::cli {

Environment environment_of(const Terminal& console) {
  return [&console](const std::string& name) -> std::optional<std::string> {
    std::string value = console.environment(name);
    if (!value.empty()) return value;
    const auto own = process_environment()(name);  // Terminal does not distinguish between empty and unset
    return own && own->empty() ? own : std::nullopt;
  };
}

Environment process_environment() {
  return [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    return value != nullptr ? std::optional<std::string>{value} : std::nullopt;
  };
}

}  // namespace skein::cli
