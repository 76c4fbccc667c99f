// RecordTree: the Merkle tree over a manager's log (store/merkle.h): its root at any size, and proofs.
//
// Only the roots of whole segments are stored (segment_store.h), 32 bytes for 4,096 records. Hashes below them are
// computed from the records of the segment that a request needs. Missing roots are computed from the log on demand,
// or by fill(). Hashes of dropped records come from the log's beginning (store/dropped_tree.h), or from the archive.
// REQUIRES for each `size`: the log has as many committed records. Threads: any. Errors: unavailable: older records are
// not on this manager (yet); not_found: a size ends among dropped records whose hashes neither of the two has; fault:
// the log cannot be read, or its records do not match a stored root.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

#include "events/proto/retention.pb.h"
#include "events/store/lmdb/segment_store.h"

namespace skein {

class RecordTree {
 public:
  // The leaves of the dropped segment that begins with record `first` and has this root.
  using ArchivedLeaves = std::function<Result<Digests>(LogIndex first, const Digest& root)>;

  // `segments` null: no roots are stored.
  RecordTree(std::shared_ptr<const EventLog> log, std::shared_ptr<SegmentStore> segments, ArchivedLeaves archived = {});

  Result<TreeHead> head(std::uint64_t size);
  Result<Digests> inclusion(LogIndex record, std::uint64_t size);
  Result<Digests> consistency(std::uint64_t old_size, std::uint64_t size);
  // How many records, from the first one on, are covered by stored roots.
  Result<std::uint64_t> covered();
  // Computes and stores the roots of all whole segments among the first `size` records, until `stopped` returns true.
  Result<void> fill(std::uint64_t size, const std::function<bool()>& stopped);

 private:
  // The leaves of one segment that were read last.
  struct Leaves {
    std::uint64_t segment = 0;
    Digests hashes;
  };

  Result<Digest> range(std::uint64_t begin, std::uint64_t end);
  Result<Digest> whole_segments(std::uint64_t begin, std::uint64_t end);
  Result<Digest> within_segment(std::uint64_t begin, std::uint64_t end);
  Result<void> read_leaves(std::uint64_t segment, std::uint64_t count);
  Result<void> add_segment();  // computes the next missing root
  Result<Digest> within_dropped(std::uint64_t begin, std::uint64_t end);
  Result<void> load_dropped(std::uint64_t records);  // unless dropped_ covers as many
  Result<void> load();
  Result<void> load_stored();
  Result<void> keep();

  const std::shared_ptr<const EventLog> log_;
  const std::shared_ptr<SegmentStore> segments_;
  const ArchivedLeaves archived_;
  std::mutex mutex_;        // guards what follows
  Digests roots_;           // of the segments, from the first one on
  std::size_t stored_ = 0;  // number of roots that are in the store
  Leaves leaves_;
  DroppedTree dropped_;  // of the log's beginning, as it was when it was needed last
};

}  // namespace skein
