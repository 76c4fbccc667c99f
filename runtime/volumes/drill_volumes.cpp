#include "runtime/volumes/drill_volumes.h"

#include <spdlog/spdlog.h>

#include <cstdlib>
#include <optional>

#include "events/base/files.h"
#include "events/domain/old_copies.h"
#include "events/domain/spec/ways_out.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/volumes/pools/pool_file.h"

namespace skein {
namespace {

constexpr const char* kPoolsBeforeDrill = "/pools-before-drill";
constexpr const char* kDrillSince = "/drill-since";

}  // namespace

Result<void> check_fit_for_drill(const std::string& data_root) {
  const std::vector<PoolName> all = pools::pools_in(pools::folder_in(data_root));
  if (all.empty()) return {};
  return Refusal{Errc::conflict, "this would be a drill, and could replace the data of volume " + all.front().name +
                                     " in " + pools::folder_in(data_root) + "; use a machine that has no pools"};
}

void note_pools_before_drill(const std::string& data_root, const std::string& swarm_folder) {
  if (read_file(swarm_folder + kPoolsBeforeDrill)) return;
  std::string ids;
  for (const PoolName& pool : pools::pools_in(pools::folder_in(data_root))) ids += pool.id + "\n";
  if (const Result<void> saved = replace_file(swarm_folder + kPoolsBeforeDrill, ids); !saved)
    spdlog::error("volumes: the pools of this drill will keep their names error={:?}", saved.refusal().text);
}

void note_drill(const std::string& data_root, const std::string& swarm_folder, std::uint64_t since) {
  if (noted_drill(swarm_folder) != 0) return;
  note_pools_before_drill(data_root, swarm_folder);
  if (const Result<void> saved = replace_file(swarm_folder + kDrillSince, std::to_string(since)); !saved)
    spdlog::error("volumes: cannot note the drill error={:?}", saved.refusal().text);
}

std::uint64_t noted_drill(const std::string& swarm_folder) {
  return std::strtoull(read_text(swarm_folder + kDrillSince).c_str(), nullptr, 10);
}

void clear_up_drill(const std::string& data_root, const std::string& swarm_folder, Volumes& volumes) {
  for (const Volume& volume : volumes.list()) {
    const std::optional<old_copies::Origin> origin = old_copies::origin_of(volume.name);
    if (!(origin ? origin->volume : volume.name).ends_with(service::kDrillSuffix)) continue;
    if (const Result<void> removed = volumes.remove(volume.name); !removed)
      spdlog::warn("volumes: a volume of the drill stays error={:?}", removed.refusal().text);
  }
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
