// secret and config: versions, purge (docs/user/secrets.md).
#pragma once
#include "tools/skein/session.h"

namespace skein::cli {

// `parent` is the command `secret` or `config`.
void add_file_version_commands(CLI::App& parent, Session& session, bool secret);

}  // namespace skein::cli
