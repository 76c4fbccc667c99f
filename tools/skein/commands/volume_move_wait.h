// The wait of `skein volume move`, which includes the volumes that move along because a task mounts them, too.
#pragma once
#include <cstdint>
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// `state`: nullptr for a plain volume. `index`: of the command's record. `node_id`: empty if the user has named none.
// Prints a line for each volume, and returns the exit status.
int await_move(Session& session, const std::string& name, const ClusterVolume* state, std::uint64_t index,
               const std::string& node_id);

}  // namespace skein::cli
