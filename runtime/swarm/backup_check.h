// Checks a manager's keys, certificates and node file. A running manager does not read them again, so it misses damage.
// Threads: any. Errors: fault, naming the file.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/store/data_key.h"

namespace skein {

// `copy`: a folder with copies of the files of `swarm_dir`, which errors name. `key`: the one that the log is sealed
// with. `unlock_keys`: one of them must open the copy, if that is locked.
Result<void> check_manager_files(const std::string& copy, const std::string& swarm_dir, const DataKey& key,
                                 const std::vector<std::string>& unlock_keys);

}  // namespace skein
