#include "events/store/snapshot_retention.h"

namespace skein {

std::vector<LogIndex> superfluous_snapshots(const std::vector<LogIndex>& saved, std::uint64_t keep) {
  std::vector<LogIndex> superfluous;
  if (saved.size() <= keep + 1) return superfluous;
  const std::uint64_t newest = saved.back().value();
  std::uint64_t later = saved[saved.size() - 1 - keep].value();  // the oldest that stays, so far
  for (std::size_t at = saved.size() - 1 - keep; at-- > 0;) {
    const std::uint64_t earlier = at == 0 ? 0 : saved[at - 1].value();  // 0: the log's beginning
    if (later - earlier <= newest - later)
      superfluous.push_back(saved[at]);
    else
      later = saved[at].value();
  }
  return superfluous;
}

Result<void> drop_superfluous_snapshots(EventLog& log, std::uint64_t keep) {
  const Result<std::vector<LogIndex>> saved = log.snapshots();
  if (!saved) return saved.refusal();
  for (const LogIndex index : superfluous_snapshots(*saved, keep)) {
    if (index == saved->front() && log.base().index != LogIndex{}) continue;
    if (Result<void> dropped = log.drop_snapshot(index); !dropped) return dropped;
  }
  return {};
}

}  // namespace skein
