// What a node notes about the drill of a backup, and what it clears up when it leaves one.
//
// The pools of a drill have the ids of real volumes, and later epochs. They are renamed when the drill ends, so that
// the real cluster does not take them for its newest data. The notes are in `swarm_folder`. Threads: any.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/result.h"

namespace skein {

class Volumes;

// Refused: the machine has pools, whose data a drill would replace.
Result<void> check_fit_for_drill(const std::string& data_root);
// Lists the pools that the node has before the drill. A list that is there stays.
void note_pools_before_drill(const std::string& data_root, const std::string& swarm_folder);
// The same, and that the node is in the drill with this first term.
void note_drill(const std::string& data_root, const std::string& swarm_folder, std::uint64_t since);
std::uint64_t noted_drill(const std::string& swarm_folder);  // 0: none
// Renames the pools that are not in the list, and removes the drill's plain volumes. REQUIRES that none is mounted.
void clear_up_drill(const std::string& data_root, const std::string& swarm_folder, Volumes& volumes);

}  // namespace skein
