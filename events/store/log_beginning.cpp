#include "events/store/log_beginning.h"

#include <string>
#include <vector>

#include "events/store/dropped_tree.h"

namespace skein {
namespace {

Result<std::shared_ptr<const Snapshot>> load_beginning(const EventLog& log) {
  const LogIndex base = log.base().index;
  if (base == LogIndex{}) return std::shared_ptr<const Snapshot>{};
  const Result<std::vector<LogIndex>> all = log.snapshots();
  if (!all) return all.refusal();
  if (!all->empty() && all->front() >= base) {
    Result<std::shared_ptr<const Snapshot>> oldest = log.snapshot_before(all->front());
    if (!oldest || (*oldest && is_tree_of((*oldest)->dropped_tree(), (*oldest)->index()))) return oldest;
  }
  return Refusal{Errc::unavailable, "the records before index " + std::to_string(next(base).value()) +
                                        " are not on this manager yet; try another manager"};
}

}  // namespace

// The second attempt is for a beginning that was replaced while it was read.
Result<std::shared_ptr<const Snapshot>> beginning_of(const EventLog& log) {
  const Result<std::vector<LogIndex>> before = log.snapshots();
  Result<std::shared_ptr<const Snapshot>> beginning = load_beginning(log);
  if (beginning || !before) return beginning;
  const Result<std::vector<LogIndex>> after = log.snapshots();
  return after && *after != *before ? load_beginning(log) : beginning;
}

bool is_beginning_after(const Snapshot& snapshot, const DroppedRecords& dropped) {
  return snapshot.index() == dropped.last_index() && snapshot.record_digest() == dropped.last_digest() &&
         is_tree_of(snapshot.dropped_tree(), snapshot.index()) &&
         view(root_over(span_roots(snapshot.dropped_tree()))) == dropped.tree_root();
}

// The newest are removed first, so that the oldest snapshot is a beginning at every moment.
Result<void> store_beginning(EventLog& log, LogIndex index, std::string_view bytes) {
  if (Result<void> saved = log.save_snapshot(index, bytes); !saved) return saved;
  const Result<std::shared_ptr<const Snapshot>> stored = log.snapshot_before(index);
  if (!stored) return stored.refusal();
  if (!*stored || (*stored)->index() != index.value() || !is_tree_of((*stored)->dropped_tree(), index.value()))
    return Refusal{Errc::fault, "the state at index " + std::to_string(index.value()) + " cannot be read back"};
  const Result<std::vector<LogIndex>> all = log.snapshots();
  if (!all) return all.refusal();
  for (auto older = all->rbegin(); older != all->rend(); ++older)
    if (*older < index)
      if (Result<void> removed = log.drop_snapshot(*older); !removed) return removed;
  return {};
}

}  // namespace skein
