#include "runtime/volumes/drill_pools.h"

#include <spdlog/spdlog.h>

#include <optional>

#include "events/base/files.h"
#include "runtime/volumes/pools/pool_file.h"

namespace skein {
namespace {

constexpr const char* kPoolsBeforeDrill = "/pools-before-drill";

}  // namespace

void note_pools_before_drill(const std::string& data_root, const std::string& swarm_folder) {
  if (read_file(swarm_folder + kPoolsBeforeDrill)) return;
  std::string ids;
  for (const PoolName& pool : pools::pools_in(pools::folder_in(data_root))) ids += pool.id + "\n";
  if (const Result<void> saved = replace_file(swarm_folder + kPoolsBeforeDrill, ids); !saved)
    spdlog::error("volumes: the pools of this drill will keep their names error={:?}", saved.refusal().text);
}

void set_drill_pools_aside(const std::string& data_root, const std::string& swarm_folder) {
  const std::optional<std::string> ids = read_file(swarm_folder + kPoolsBeforeDrill);
  if (!ids) return;
  const std::string folder = pools::folder_in(data_root);
  for (const PoolName& pool : pools::pools_in(folder)) {
    if (ids->find(pool.id) != std::string::npos) continue;
    if (const Result<void> renamed = pools::PoolFile{folder, pool}.set_aside(".drill"); !renamed)
      spdlog::error("volumes: a pool of the drill keeps its name error={:?}", renamed.refusal().text);
  }
}

}  // namespace skein
