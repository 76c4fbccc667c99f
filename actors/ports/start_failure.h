// The exit code of a container whose program could not be started.
#pragma once
#include <string>
#include <string_view>

#include "events/base/ascii.h"

namespace skein {

// From the error's text, as in Docker: 126 and 127 have the meanings that they have in a shell.
inline int exit_code_of_failed_start(std::string_view error) {
  const auto says = [text = lower_case(error)](std::string_view words) {
    return text.find(words) != std::string::npos;
  };
  if (says("permission denied")) return 126;
  return says("executable file not found") || says("no such file or directory") || says("not a directory") ? 127 : 128;
}

}  // namespace skein
