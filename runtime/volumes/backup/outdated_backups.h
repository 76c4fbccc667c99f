// Which snapshots of the repository the setting backup.keep removes. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {

// Before an id, or its beginning, in a tag of a cluster's backup: an image, or what a volume had yet to fetch.
inline constexpr std::string_view kNeedsTagPrefix = "needs=";

// The beginning of the time to keep: about `keep_ns` before `newest`. It counts from a backup of the cluster that is a
// day older than `newest`, so a clock that is far ahead can be corrected before it removes the earlier backups.
WallTime kept_since(const std::vector<ResticSnapshot>& snapshots, WallTime newest, std::int64_t keep_ns);

// The ids of the snapshots that no moment after `since` needs. Snapshots with the same tags are of one volume, or of
// the cluster. Each is needed until the next one: restic's own policies go by age, and would remove the only backup of
// a volume that was idle for long as soon as its first change is stored. `snapshots`: the oldest is first.
// Those with one date stay together: an order was carried out twice, and the log may name either result.
// An image stays only while a backup of the cluster needs it.
std::vector<std::string> outdated_backups(const std::vector<ResticSnapshot>& snapshots, WallTime since);

}  // namespace skein
