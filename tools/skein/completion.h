// Completion: what a shell may offer next on a skein command line: verbs, flags, and names that the daemon knows.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/session.h"

namespace skein::cli {

// `skein __complete words...` is asked by the shell, with what has been typed before the word it stands on.
inline constexpr const char* kCompleteWord = "__complete";

// One offer a line. Names come by `skein` itself, as `skein service ls` prints them.
int complete(const CLI::App& app, const std::vector<std::string>& words, Terminal& console);

void add_completion_command(CLI::App& app, Session& session);  // completion bash: the script that asks

}  // namespace skein::cli
