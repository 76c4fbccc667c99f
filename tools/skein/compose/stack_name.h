// What may be typed as the name of a stack. Pure.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {

// As in Docker. An empty name would match all objects that are in no stack.
inline Result<void> check_stack_name(const std::string& name) {
  if (name.find_first_not_of(" \t\n\"'") != std::string::npos) return {};
  return invalid("invalid stack name: " + in_quotes(name));
}

}  // namespace skein::cli
