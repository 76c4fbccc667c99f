// The programs and the parts of the kernel that pools need. Threads: any; calls block.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/system/gate.h"
#include "runtime/system/process.h"

namespace skein::pools {

// Refused, with its name: something is missing. Reads a few small files, and loads no module.
Result<void> check_support();

// `argv[0]` is looked for on PATH. Refused, with the name of its package: it is not there.
Result<ProcessSpec> program(std::vector<std::string> argv);
// Runs one program, or two of which the second reads the output of the first. Kills them when `gate` is closed.
// Refused, with what they have printed: one has failed.
Result<void> run_programs(const std::vector<std::vector<std::string>>& commands, const Gate& gate);

}  // namespace skein::pools
