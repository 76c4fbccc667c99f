// log erase: shows what an erasure will destroy and what stays, asks, and waits until the managers have carried it out.
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

void add_erase_command(CLI::App& log, Session& session);

}  // namespace skein::cli
