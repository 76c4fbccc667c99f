// Reads a file of variables as Compose does: with quotes, comments, `export` and ${OTHER}.
//
// Errors: invalid, with the number of the line but none of its text. Source: the Compose Specification, env_file.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {

using Variables = std::map<std::string, std::string>;

// Adds them to `into`. A value's own variables come from `environment`, else from `into`.
Result<void> parse_variables(std::string_view text, const Environment& environment, Variables& into);
Result<void> read_variables(const std::string& path, const Environment& environment, Variables& into);

// `first`, and `then` for the names that it lacks.
Environment with_defaults(Environment first, Variables then);

}  // namespace skein::cli
