#include "events/store/lmdb/record_block.h"

#include <algorithm>
#include <utility>

#include "events/store/lmdb/compression.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

// The head: position of the last record, index of the first, digest before the first.
constexpr std::size_t kFirstIndexAt = kPositionBytes;
constexpr std::size_t kDigestBeforeAt = kFirstIndexAt + sizeof(std::uint64_t);
constexpr std::size_t kBlockHeadBytes = kDigestBeforeAt + kDigestBytes;
constexpr std::size_t kSizeBytes = sizeof(std::uint32_t);

}  // namespace

void BlockPacker::add(LogIndex index, std::string_view digest, std::string_view canonical) {
  if (records_.empty()) first_ = index;
  records_ += encode_u32(static_cast<std::uint32_t>(canonical.size()));
  records_ += canonical;
  last_ = index;
  last_digest_ = digest;
  last_bytes_ = canonical.size();
  if (index.value() % kBlockRecords == 0 || records_.size() >= kBlockBytesMax) end_block();
}

void BlockPacker::add(const Record& record) {
  std::string canonical;
  append_canonical(record, canonical);
  add(LogIndex{record.index()}, record.digest(), canonical);
}

void BlockPacker::end_block() {
  Record last;
  chained_ &= parse_record(last_, last_digest_, std::string_view{records_}.substr(records_.size() - last_bytes_), last);
  PackedBlock& block =
      blocks_.emplace_back(PackedBlock{first_, {last_, Term{last.term()}, last.at_ns(), last_digest_}, {}});
  block.bytes = encode_position(block.end) + encode_u64(first_.value()) + before_;
  append_compressed(records_, block.bytes);
  chained_ &= RecordBlock::unpack(block.bytes).has_value();
  before_ = last_digest_;
  records_.clear();
}

std::optional<std::vector<PackedBlock>> BlockPacker::finish() && {
  if (!records_.empty()) end_block();
  return chained_ ? std::optional{std::move(blocks_)} : std::nullopt;
}

std::optional<LogPosition> end_of_block(std::string_view packed) {
  return packed.size() < kBlockHeadBytes ? std::nullopt : decode_position(packed.substr(0, kPositionBytes));
}

std::optional<RecordBlock> RecordBlock::unpack(std::string_view packed) {
  const std::optional<LogPosition> end = end_of_block(packed);
  RecordBlock block;
  if (!end || !decompress(packed.substr(kBlockHeadBytes), block.records_)) return std::nullopt;
  block.packed_ = packed;
  block.first_ = LogIndex{decode_u64(packed.substr(kFirstIndexAt))};
  std::copy_n(packed.begin() + kDigestBeforeAt, kDigestBytes, block.digests_.emplace_back().begin());
  if (!block.find_records() || block.last() != end->index || block.digest(end->index) != end->digest)
    return std::nullopt;
  return block;
}

// Computes their digests, too.
bool RecordBlock::find_records() {
  ends_.reserve(kBlockRecords);
  digests_.reserve(kBlockRecords + 1);
  for (std::string_view rest = records_; !rest.empty();) {
    if (rest.size() < kSizeBytes || rest.size() - kSizeBytes < decode_u32(rest)) return false;
    const std::string_view record = rest.substr(kSizeBytes, decode_u32(rest));
    digests_.push_back(record_digest(view(digests_.back()), record));
    rest.remove_prefix(kSizeBytes + record.size());
    ends_.push_back(records_.size() - rest.size());
  }
  return !ends_.empty();
}

std::string_view RecordBlock::canonical(LogIndex index) const {
  const std::size_t place = index.value() - first_.value();
  const std::size_t begin = (place == 0 ? 0 : ends_[place - 1]) + kSizeBytes;
  return std::string_view{records_}.substr(begin, ends_[place] - begin);
}

}  // namespace skein
