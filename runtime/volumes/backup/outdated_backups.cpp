#include "runtime/volumes/backup/outdated_backups.h"

#include <map>
#include <set>

#include "runtime/volumes/backup/cluster_backup.h"

namespace skein {

std::vector<std::string> outdated_backups(const std::vector<ResticSnapshot>& snapshots, WallTime since) {
  // The oldest backup of the cluster that stays names the volumes' backups of its own time.
  WallTime oldest_needed = since;
  for (const ResticSnapshot& each : snapshots)
    if (each.tags.contains(std::string{kClusterBackupTag}) && each.at <= since) oldest_needed = each.at;
  std::map<std::set<std::string>, std::string> newest;  // by tags
  std::vector<std::string> ids;
  for (const ResticSnapshot& each : snapshots) {
    if (each.at > oldest_needed) break;
    std::string& before = newest[each.tags];
    if (!before.empty()) ids.push_back(before);
    before = each.id;
  }
  return ids;
}

}  // namespace skein
