#include "events/store/lmdb/record_tree.h"

#include <string>
#include <utility>

#include "events/store/dropped_tree.h"
#include "events/store/log_beginning.h"

namespace skein {
namespace {

constexpr std::size_t kRootsKept = 256;  // after a crash, at most this many are computed again

Digest root_of(const Digests& leaves, std::uint64_t begin, std::uint64_t end) {
  return root_over(std::span{leaves}.subspan(begin, end - begin));
}

std::uint64_t records_under(const DroppedTree& tree) { return tree.roots().size() / kDigestBytes * tree.span(); }

}  // namespace

RecordTree::RecordTree(std::shared_ptr<const EventLog> log, std::shared_ptr<SegmentStore> segments,
                       ArchivedLeaves archived)
    : log_{std::move(log)}, segments_{std::move(segments)}, archived_{std::move(archived)} {}

Result<TreeHead> RecordTree::head(std::uint64_t size) {
  const std::lock_guard lock{mutex_};
  const Result<Digest> root = size == 0 ? RootHasher{}.root() : range(0, size);
  if (!root) return root.refusal();
  return TreeHead{size, *root};
}

Result<Digests> RecordTree::inclusion(LogIndex record, std::uint64_t size) {
  const std::lock_guard lock{mutex_};
  const std::uint64_t leaf = record.value() - 1;
  const std::uint64_t segment = leaf / kSegmentRecords;
  if ((segment + 1) * kSegmentRecords <= size) {
    const Result<Digest> stored = whole_segments(segment * kSegmentRecords, (segment + 1) * kSegmentRecords);
    if (!stored) return stored.refusal();
    if (auto read = read_leaves(segment, kSegmentRecords); !read) return read.refusal();
    if (root_of(leaves_.hashes, 0, kSegmentRecords) != *stored)
      return Refusal{Errc::fault, "the records from " + std::to_string(segment * kSegmentRecords + 1) + " to " +
                                      std::to_string((segment + 1) * kSegmentRecords) +
                                      " differ from those that this manager stored: the event log was changed"};
  }
  return inclusion_path(leaf, size, [this](std::uint64_t begin, std::uint64_t end) { return range(begin, end); });
}

Result<Digests> RecordTree::consistency(std::uint64_t old_size, std::uint64_t size) {
  const std::lock_guard lock{mutex_};
  return consistency_path(old_size, size, [this](std::uint64_t begin, std::uint64_t end) { return range(begin, end); });
}

// A subtree lies within one segment, or begins at the start of a segment and covers whole segments but for its end.
Result<Digest> RecordTree::range(std::uint64_t begin, std::uint64_t end) {
  if (end - begin < kSegmentRecords) return within_segment(begin, end);
  if (end - begin == kSegmentRecords) return whole_segments(begin, end);
  const std::uint64_t middle = begin + left_leaves(end - begin);
  Result<Digest> left = whole_segments(begin, middle);
  if (!left) return left;
  Result<Digest> right = range(middle, end);
  if (!right) return right;
  return node_hash(*left, *right);
}

Result<Digest> RecordTree::whole_segments(std::uint64_t begin, std::uint64_t end) {
  const std::size_t behind = end / kSegmentRecords;
  if (roots_.size() < behind)
    if (auto loaded = load(); !loaded) return loaded.refusal();
  while (roots_.size() < behind)
    if (auto added = add_segment(); !added) return added.refusal();
  return root_of(roots_, begin / kSegmentRecords, behind);
}

Result<Digest> RecordTree::within_segment(std::uint64_t begin, std::uint64_t end) {
  const std::uint64_t first = begin / kSegmentRecords * kSegmentRecords;
  if (auto read = read_leaves(begin / kSegmentRecords, end - first); !read)
    return first < log_->base().index.value() ? within_dropped(begin, end) : read.refusal();
  return root_of(leaves_.hashes, begin - first, end - first);
}

Result<Digest> RecordTree::within_dropped(std::uint64_t begin, std::uint64_t end) {
  if (auto loaded = load_dropped(end); !loaded) return loaded.refusal();
  if (const std::optional<Digest> kept = kept_root(dropped_, begin, end)) return *kept;
  const std::uint64_t segment = begin / kSegmentRecords, first = segment * kSegmentRecords;
  if (!archived_) return Refusal{Errc::not_found, "there is no archive"};
  Result<Digests> leaves = archived_(LogIndex{first + 1}, span_roots(dropped_).at(segment));
  if (!leaves) return leaves.refusal();
  CHECK(leaves->size() == kSegmentRecords);
  leaves_ = {segment, *std::move(leaves)};
  return root_of(leaves_.hashes, begin - first, end - first);
}

Result<void> RecordTree::load_dropped(std::uint64_t records) {
  if (records_under(dropped_) >= records) return {};
  const Result<std::shared_ptr<const Snapshot>> beginning = beginning_of(*log_);
  if (!beginning) return beginning.refusal();
  if (!*beginning || (*beginning)->index() < records || (*beginning)->dropped_tree().span() != kSegmentRecords)
    return Refusal{Errc::unavailable, "the hashes of the dropped records are not on this manager"};
  dropped_ = (*beginning)->dropped_tree();
  return {};
}

Result<void> RecordTree::read_leaves(std::uint64_t segment, std::uint64_t count) {
  if (leaves_.segment != segment) leaves_ = {segment, {}};
  while (leaves_.hashes.size() < count) {
    const LogIndex from{segment * kSegmentRecords + leaves_.hashes.size() + 1};
    if (from < log_->first())
      return Refusal{Errc::unavailable, "the records before index " + std::to_string(log_->first().value()) +
                                            " are not on this manager yet; try another manager"};
    const auto records = log_->read(from, {static_cast<std::size_t>(count - leaves_.hashes.size())});
    if (!records) return records.refusal();
    if (records->empty()) return Refusal{Errc::fault, "the log ends before index " + std::to_string(from.value())};
    for (const RecordPtr& record : *records) leaves_.hashes.push_back(leaf_hash(record->digest()));
  }
  return {};
}

Result<void> RecordTree::add_segment() {
  const Leaves before = std::exchange(leaves_, {});
  Result<void> read = read_leaves(roots_.size(), kSegmentRecords);
  if (read) roots_.push_back(root_of(leaves_.hashes, 0, kSegmentRecords));
  leaves_ = before;
  if (!read) return read;
  return roots_.size() - stored_ < kRootsKept ? Result<void>{} : keep();
}

// The view actor stores new segments together with their roots, so most roots are in the store already. A manager that
// has never had the dropped records, or has lost the store, takes their roots from the log's beginning.
Result<void> RecordTree::load() {
  if (auto loaded = load_stored(); !loaded) return loaded;
  const std::uint64_t base = log_->base().index.value();
  if (roots_.size() * kSegmentRecords >= base) return {};
  if (auto loaded = load_dropped(base); !loaded)
    return loaded.refusal().code == Errc::unavailable ? Result<void>{} : loaded;
  const Digests dropped = span_roots(dropped_);
  roots_.insert(roots_.end(), dropped.begin() + static_cast<std::ptrdiff_t>(roots_.size()), dropped.end());
  return load_stored();
}

Result<void> RecordTree::load_stored() {
  if (!segments_) return {};
  if (auto kept = keep(); !kept) return kept;
  const Result<Digests> more = segments_->roots(roots_.size());
  if (!more) return more.refusal();
  roots_.insert(roots_.end(), more->begin(), more->end());
  stored_ = roots_.size();
  return {};
}

Result<void> RecordTree::keep() {
  if (!segments_ || stored_ == roots_.size()) return {};
  const Digests more{roots_.begin() + static_cast<std::ptrdiff_t>(stored_), roots_.end()};
  const LogIndex first{(stored_ + 1) * kSegmentRecords};
  stored_ = roots_.size();
  return segments_->put_roots(first, more);
}

Result<std::uint64_t> RecordTree::covered() {
  const std::lock_guard lock{mutex_};
  if (auto loaded = load(); !loaded) return loaded.refusal();
  return roots_.size() * kSegmentRecords;
}

// Holds the lock for one segment at a time, so that requests for proofs need not wait until all are done.
Result<void> RecordTree::fill(std::uint64_t size, const std::function<bool()>& stopped) {
  for (;;) {
    const std::lock_guard lock{mutex_};
    const std::uint64_t end = (roots_.size() + 1) * kSegmentRecords;
    if (end > size || stopped()) return keep();
    if (auto made = whole_segments(end - kSegmentRecords, end); !made) return made.refusal();
  }
}

}  // namespace skein
