// Blocks: consecutive records of the log, compressed together. Byte layout: docs/dev/design/event-log.md.
//
// A block has the digests before its first and after its last record only. The others are computed when it is
// unpacked, which verifies the chain between the two. Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/store/chain.h"
#include "events/store/event_log.h"

namespace skein {

// A block ends at each multiple of this, and earlier with the record that reaches kBlockBytesMax.
inline constexpr std::uint64_t kBlockRecords = 256;
inline constexpr std::size_t kBlockBytesMax = std::size_t{256} << 10;

struct PackedBlock {
  LogIndex first;
  LogPosition end;  // of its last record
  std::string bytes;
};

// Makes blocks of consecutive records. Each block is unpacked once, to verify it.
class BlockPacker {
 public:
  explicit BlockPacker(std::string_view digest_before) : before_{digest_before} {}
  void add(LogIndex index, std::string_view digest, std::string_view canonical);
  void add(const Record& record);
  std::optional<std::vector<PackedBlock>> finish() &&;  // nullopt: the records are not chained

 private:
  void end_block();

  std::vector<PackedBlock> blocks_;
  bool chained_ = true;
  // The open block.
  std::string before_, last_digest_;
  std::string records_;  // as in RecordBlock
  LogIndex first_, last_;
  std::size_t last_bytes_ = 0;
};

// The position of a block's last record, without unpacking the block. nullopt: `packed` is too short.
std::optional<LogPosition> end_of_block(std::string_view packed);

class RecordBlock {
 public:
  // nullopt: it is no block, or its chain is broken.
  static std::optional<RecordBlock> unpack(std::string_view packed);

  LogIndex first() const { return first_; }
  LogIndex last() const { return LogIndex{first_.value() + ends_.size() - 1}; }
  std::size_t bytes() const { return records_.size(); }
  bool is_unpacked_from(std::string_view packed) const { return packed == packed_; }

  // REQUIRES: the record is in the block. digest() also knows the one before the first.
  std::string_view canonical(LogIndex index) const;
  std::string_view digest(LogIndex index) const { return view(digests_[index.value() + 1 - first_.value()]); }

 private:
  bool find_records();

  std::string packed_;  // whole, because an erasure changes the records of a block but not its head
  LogIndex first_;
  std::string records_;            // for each its size, then its canonical bytes
  std::vector<std::size_t> ends_;  // of each in records_
  std::vector<Digest> digests_;
};

}  // namespace skein
