// The skein program: parses its arguments, runs the command they name, returns the exit code.
//
// client/daemon_address.h chooses the daemon. Throws nothing.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

inline constexpr const char* kDefaultHost = "unix:///run/skein/control.sock";

// As `docker`, the process executes Docker's client for what skein lacks (docker_client.h).
enum class ProgramName : unsigned char { skein, docker };

int run(const std::vector<std::string>& arguments, Terminal& console, ProgramName name = ProgramName::skein);

}  // namespace skein::cli
