// Waits until restores of volumes that the log has begun have ended. Threads: one.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// `begun`: the names of the volumes, by the index of the record that began each restore.
// Refused: one has failed, which the text names; the log cannot be followed.
Result<void> await_restores(Session& session, std::map<std::uint64_t, std::string> begun);

}  // namespace skein::cli
