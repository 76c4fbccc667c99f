// `skein build` and `skein image build`.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_build_command(CLI::App& parent, Session& session);

}  // namespace skein::cli
