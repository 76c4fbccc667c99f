#include "runtime/volumes/backup/outdated_backups.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "runtime/volumes/backup/cluster_backup.h"

namespace skein {

WallTime kept_since(const std::vector<ResticSnapshot>& snapshots, WallTime newest, std::int64_t keep_ns) {
  const std::int64_t delay_ns = std::min(keep_ns, 86'400 * kSecondNs);
  WallTime confirmed;
  for (const ResticSnapshot& each : snapshots)
    if (each.tags.contains(std::string{kClusterBackupTag}) && each.at.ns <= newest.ns - delay_ns) confirmed = each.at;
  return {confirmed.ns + delay_ns - keep_ns};
}

std::vector<std::string> outdated_backups(const std::vector<ResticSnapshot>& snapshots, WallTime since) {
  const std::string cluster{kClusterBackupTag};
  // The oldest backup of the cluster that stays names the volumes' backups of its own time.
  WallTime oldest_needed = since;
  for (const ResticSnapshot& each : snapshots)
    if (each.tags.contains(cluster) && each.at <= since) oldest_needed = each.at;
  std::set<std::string> needed;
  for (const ResticSnapshot& each : snapshots)
    for (const std::string& tag : each.tags)
      if (each.at >= oldest_needed && tag.starts_with(kNeedsTagPrefix))
        needed.insert(tag.substr(kNeedsTagPrefix.size()));
  std::map<std::set<std::string>, std::string> newest;  // by tags
  std::vector<std::string> ids;
  for (const ResticSnapshot& each : snapshots) {
    if (each.at > oldest_needed) break;
    std::set<std::string> tags = each.tags;
    std::erase_if(tags, [](const std::string& tag) { return tag.starts_with(kNeedsTagPrefix); });
    const std::string before = std::exchange(newest[tags], each.id);
    const auto names_it = [&before](const std::string& id) { return before.starts_with(id); };
    if (!before.empty() && std::ranges::none_of(needed, names_it)) ids.push_back(before);
  }
  return ids;
}

}  // namespace skein
