// `skein diff` and `skein service history` (docs/user/changes.md).
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

inline constexpr int kDiffers = 2;  // the exit status of a comparison or plan that has found differences
inline constexpr const char* kShowValuesHelp = "Show variables, arguments and other values that may be passwords";

void add_diff_command(CLI::App& app, Session& session);
void add_service_history_command(CLI::App& service, Session& session);

}  // namespace skein::cli
