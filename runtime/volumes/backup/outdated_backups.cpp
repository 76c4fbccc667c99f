#include "runtime/volumes/backup/outdated_backups.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "events/base/clock_jump.h"
#include "runtime/volumes/backup/cluster_backup.h"
#include "runtime/volumes/backup/image_backups.h"

namespace skein {

WallTime kept_since(const std::vector<ResticSnapshot>& snapshots, WallTime newest, std::int64_t keep_ns) {
  const std::int64_t delay_ns = jump_delay_ns(keep_ns);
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
  std::map<std::set<std::string>, std::vector<const ResticSnapshot*>> newest;  // by tags; all of one date
  std::vector<std::string> ids;
  for (const ResticSnapshot& each : snapshots) {
    if (each.at > oldest_needed) break;
    if (each.tags.contains(std::string{kImageBackupTag})) {
      ids.push_back(each.id);
      continue;
    }
    std::vector<const ResticSnapshot*>& same = newest[each.tags.contains(cluster) ? std::set{cluster} : each.tags];
    if (!same.empty() && same.front()->at < each.at)
      for (const ResticSnapshot* before : std::exchange(same, {})) ids.push_back(before->id);
    same.push_back(&each);
  }
  std::erase_if(ids, [&needed](const std::string& id) {
    return std::ranges::any_of(needed, [&id](const std::string& beginning) { return id.starts_with(beginning); });
  });
  return ids;
}

}  // namespace skein
