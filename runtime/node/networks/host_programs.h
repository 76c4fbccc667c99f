// The programs that the node's networking starts: iptables, and the network proxy. Threads: any; the calls block.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

// Runs a program of PATH or of /usr/sbin, and returns its output. Errc::not_found: it is not installed.
Result<std::string> run_host_program(const std::vector<std::string>& words, const std::string& input);

}  // namespace skein
