// The pools that the drill of a backup creates have the ids of real volumes, and later epochs. They are renamed when
// the drill ends, so that the real cluster does not take them for its newest data.
#pragma once
#include <string>

namespace skein {

// Lists the pools that the node has before the drill, in `swarm_folder`. A list that is there stays.
void note_pools_before_drill(const std::string& data_root, const std::string& swarm_folder);
// Does nothing without that list. Both log their failures.
void set_drill_pools_aside(const std::string& data_root, const std::string& swarm_folder);

}  // namespace skein
