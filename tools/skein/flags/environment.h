// Environment variables, with a difference between empty and unset ones.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

using Environment = std::function<std::optional<std::string>(const std::string& name)>;

Environment environment_of(const Terminal& console);
Environment process_environment();

}  // namespace skein::cli
