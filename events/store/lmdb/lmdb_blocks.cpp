#include "events/store/lmdb/lmdb_blocks.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::string_view kBlockPlace = "blocks";  // associated data; a single record cannot be read as a block
constexpr std::string_view kExtentKey = "packed";
constexpr std::size_t kCachedBytesMax = 2 * kBlockBytesMax;

}  // namespace

std::string offline_repair_command(const LmdbEnv& env) {
  std::filesystem::path root = std::filesystem::path{env.directory()}.parent_path();
  if (root.filename() == "swarm" && root.has_parent_path()) root = root.parent_path();
  return "\"skein log verify --repair --data-root " + root.string() + "\"";
}

Refusal damaged_record(const LmdbEnv& env, LogIndex index, std::string_view what) {
  const std::string offline = offline_repair_command(env);
  const std::string advice =
      env.in_service()
          ? fmt::format(
                "\"skein log verify --repair\" gets it from another manager, and so does {} while skeind is "
                "stopped",
                offline)
          : offline + " gets it from another manager";
  return {Errc::fault,
          fmt::format("the event log in {} is damaged at record {}: {}; {}. Without one, add \"--from\" and the folder "
                      "of an unpacked backup, or restore a backup, or remove this manager from the swarm and join it "
                      "again",
                      env.directory(), index.value(), what, advice)};
}

Result<LmdbBlocks::Extent> LmdbBlocks::extent(const LmdbTxn& txn) const {
  std::optional<std::string_view> sealed;
  if (const int code = txn.get(meta_, kExtentKey, sealed); code != 0) return env_.refusal(code);
  if (!sealed) return Extent{};
  std::string plain;
  if (!sealer_.unseal({"meta", kExtentKey}, *sealed, plain) || plain.size() != 2 * sizeof(std::uint64_t))
    return env_.refusal(MDB_CORRUPTED);
  return Extent{LogIndex{decode_u64(plain)}, decode_u64(std::string_view{plain}.substr(sizeof(std::uint64_t)))};
}

// The blocks are the entries that are not single records.
Result<void> LmdbBlocks::note_extent(LmdbTxn& txn, LogIndex last) {
  LmdbCursor cursor;
  MDB_stat stat{};
  int code = mdb_stat(txn.raw(), log_, &stat);
  if (code == 0) code = cursor.open(txn, log_);
  if (code == 0 && stat.ms_entries > 0) code = cursor.move(MDB_LAST);
  if (code != 0) return env_.refusal(code);
  if (last == LogIndex{} || stat.ms_entries == 0) {
    code = txn.del(meta_, kExtentKey);
  } else {
    const std::uint64_t blocks = stat.ms_entries - (IntegerKey::parse(cursor.key()).value() - last.value());
    code =
        txn.put(meta_, kExtentKey, sealer_.seal({"meta", kExtentKey}, encode_u64(last.value()) + encode_u64(blocks)));
  }
  return code == 0 ? Result<void>{} : env_.refusal(code);
}

Result<LmdbBlocks::Stored> LmdbBlocks::find(const LmdbTxn& txn, LogIndex index) const {
  LmdbCursor cursor;
  const IntegerKey key{index};
  int code = cursor.open(txn, log_);
  if (code == 0) code = cursor.seek(key.bytes(), MDB_SET_RANGE);
  if (code != 0) return code == MDB_NOTFOUND ? damaged_record(env_, index, "it is missing") : env_.refusal(code);
  return Stored{IntegerKey::parse(cursor.key()), cursor.value()};
}

Result<std::string> LmdbBlocks::unsealed(const Stored& stored, LogIndex wanted) const {
  const IntegerKey key{stored.last};
  std::string packed;
  if (sealer_.unseal({kBlockPlace, key.bytes()}, stored.sealed, packed)) return packed;
  return damaged_record(env_, wanted,
                        fmt::format("its block, which ends with record {}, cannot be decrypted", stored.last.value()));
}

std::shared_ptr<const RecordBlock> LmdbBlocks::unpacked(std::string_view packed, Reads reads) const {
  std::unique_lock lock{mutex_};
  for (const auto& block : cache_)
    if (block && block->is_unpacked_from(packed)) return block;
  lock.unlock();
  std::optional<RecordBlock> found = RecordBlock::unpack(packed);
  if (!found) return nullptr;
  auto block = std::make_shared<const RecordBlock>(std::move(*found));
  if (reads == Reads::once || block->bytes() > kCachedBytesMax) return block;
  lock.lock();
  cache_.at(next_slot_++ % kCachedBlocks) = block;
  return block;
}

void LmdbBlocks::forget() const {
  const std::lock_guard lock{mutex_};
  cache_ = {};
}

Result<std::shared_ptr<const RecordBlock>> LmdbBlocks::containing(const LmdbTxn& txn, LogIndex index,
                                                                  Reads reads) const {
  const Result<Stored> stored = find(txn, index);
  if (!stored) return stored.refusal();
  const Result<std::string> packed = unsealed(*stored, index);
  if (!packed) return packed.refusal();
  auto block = unpacked(*packed, reads);
  if (!block || block->last() != stored->last)
    return damaged_record(env_, index,
                          fmt::format("the hash chain is broken before record {}", stored->last.value() + 1));
  if (index < block->first()) return damaged_record(env_, index, "it is missing");
  return block;
}

Result<LogPosition> LmdbBlocks::position(const LmdbTxn& txn, LogIndex index) const {
  const Result<Stored> stored = find(txn, index);
  if (!stored) return stored.refusal();
  if (stored->last == index) {
    const Result<std::string> packed = unsealed(*stored, index);
    if (!packed) return packed.refusal();
    if (auto end = end_of_block(*packed); end && end->index == index) return *std::move(end);
  }
  const auto block = containing(txn, index);
  if (!block) return block.refusal();
  Record record;
  if (!parse_record(index, (*block)->digest(index), (*block)->canonical(index), record))
    return damaged_record(env_, index, "the hash chain is broken");
  return position_of(record);
}

Result<void> LmdbBlocks::put(LmdbTxn& txn, std::span<const PackedBlock> blocks) {
  for (const PackedBlock& block : blocks) {
    const IntegerKey key{block.end.index};
    char* room = nullptr;
    if (const int code = txn.reserve(log_, key.bytes(), block.bytes.size() + kSealBytes, 0, room); code != 0)
      return env_.refusal(code);
    sealer_.seal({kBlockPlace, key.bytes()}, block.bytes, room);
  }
  return {};
}

Result<void> LmdbBlocks::put(LmdbTxn& txn, BlockPacker packer) {
  const auto blocks = std::move(packer).finish();
  CHECK(blocks, "records that were verified cannot be packed");
  return put(txn, *blocks);
}

Result<void> LmdbBlocks::put_part(LmdbTxn& txn, const RecordBlock& block, LogIndex first, LogIndex last) {
  if (last < first) return {};
  BlockPacker packer{block.digest(prev(first))};
  for (LogIndex index = first; index <= last; index = next(index))
    packer.add(index, block.digest(index), block.canonical(index));
  return put(txn, std::move(packer));
}

// The first record of a damaged block is unknown, so such a block is removed if its last record is in the range.
Result<void> LmdbBlocks::remove(LmdbTxn& txn, LogIndex first, LogIndex last) {
  for (LogIndex at = first; at <= last;) {
    const Result<Stored> stored = find(txn, at);
    if (!stored) return stored.refusal();
    const auto block = containing(txn, stored->last);
    if (block ? (*block)->first() > last : stored->last > last) return {};
    const IntegerKey key{stored->last};
    if (const int code = txn.del(log_, key.bytes()); code != 0) return env_.refusal(code);
    at = next(stored->last);
    if (!block) continue;
    if (auto kept = put_part(txn, **block, (*block)->first(), prev(first)); !kept) return kept;
    if (auto kept = put_part(txn, **block, next(last), stored->last); !kept) return kept;
  }
  return {};
}

}  // namespace skein
