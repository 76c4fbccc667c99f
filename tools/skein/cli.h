// The skein program: parses its arguments, runs the command they name, returns the exit code.
//
// --host, else SKEIN_HOST, else unix:///run/skein/control.sock. Throws nothing.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

inline constexpr const char* kDefaultHost = "unix:///run/skein/control.sock";

int run(const std::vector<std::string>& arguments, Terminal& console);
// The same under the name `docker`. For what skein lacks, the process may become Docker's client (docker_client.h).
int run_as_docker(const std::vector<std::string>& arguments, Terminal& console);

}  // namespace skein::cli
