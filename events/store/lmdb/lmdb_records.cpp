#include "events/store/lmdb/lmdb_records.h"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <utility>

#include "events/base/check.h"
#include "events/domain/erased_values.h"
#include "events/domain/task_steps.h"
#include "events/store/append_rules.h"
#include "events/store/chain.h"
#include "events/store/event_kinds.h"
#include "events/store/lmdb/leaf_check.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::size_t kPackedBytesAtOnce = std::size_t{32} << 20;

// Makes records whose parts are allocated and freed together, which is quicker than one by one. A record that is kept
// also keeps the others of its arena, so an arena has few.
class RecordArenas {
 public:
  std::shared_ptr<Record> make() {
    if (made_++ % kRecordsInOne == 0) arena_ = std::make_shared<google::protobuf::Arena>();
    return {arena_, google::protobuf::Arena::CreateMessage<Record>(arena_.get())};
  }

 private:
  static constexpr std::size_t kRecordsInOne = 64;
  std::shared_ptr<google::protobuf::Arena> arena_;
  std::size_t made_ = 0;
};

}  // namespace

// Counts records against the bounds of a read, and knows the digest to which the next one must be chained.
class LmdbRecords::Walk {
 public:
  Walk(const LogPosition& before, ReadBounds bounds, const Visit& visit)
      : index_{next(before.index)}, previous_{before.digest}, bounds_{bounds}, visit_{visit} {}

  LogIndex index() const { return index_; }
  const std::string& previous() const { return previous_; }
  std::size_t count() const { return count_; }
  LmdbBlocks::Reads reads() const { return visit_.reads; }
  bool ended() const { return too_large_ || (count_ > 0 && count_ >= bounds_.records_max); }

  // `bytes`: the size of the next record if it is stored singly.
  bool has_room_for(std::size_t bytes) {
    bytes_ += bytes;
    too_large_ = count_ > 0 && bytes_ > bounds_.bytes_max;
    return !ended();
  }
  Result<void> take(std::string_view digest, std::string_view canonical) {
    ++count_;
    const LogIndex index = std::exchange(index_, next(index_));
    return visit_.record ? visit_.record(index, digest, canonical) : Result<void>{};
  }
  // After the records of a block, and after each single one. `digest`: of the last one that was taken.
  void release(std::string_view digest) {
    previous_.assign(digest);
    if (visit_.release) visit_.release();
  }

 private:
  LogIndex index_;
  std::string previous_;
  const ReadBounds bounds_;
  const Visit& visit_;
  std::size_t count_ = 0, bytes_ = 0;
  bool too_large_ = false;
};

bool LmdbRecords::unseal(LogIndex index, std::string_view sealed, std::string& plain) const {
  const IntegerKey key{index};
  return sealer_.unseal({"log", key.bytes()}, sealed, plain);
}

Result<LogPosition> LmdbRecords::base(const LmdbTxn& txn) const {
  std::optional<std::string_view> sealed;
  if (const int code = txn.get(meta_, "base", sealed); code != 0) return env_.refusal(code);
  std::string plain;
  if (!sealed || !sealer_.unseal({"meta", "base"}, *sealed, plain)) return env_.refusal(MDB_CORRUPTED);
  const auto position = decode_position(plain);
  if (!position) return env_.refusal(MDB_CORRUPTED);
  return *position;
}

Result<void> LmdbRecords::set_base(LmdbTxn& txn, const LogPosition& base) {
  const std::string sealed = sealer_.seal({"meta", "base"}, encode_position(base));
  if (const int code = txn.put(meta_, "base", sealed); code != 0) return env_.refusal(code);
  return {};
}

Result<LogPosition> LmdbRecords::last(const LmdbTxn& txn) const {
  const Result<LogIndex> index = last_index(txn);
  return index ? position(txn, *index) : index.refusal();
}

Result<LogIndex> LmdbRecords::last_index(const LmdbTxn& txn) const {
  LmdbCursor cursor;
  MDB_stat stat{};
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  if (const int code = mdb_stat(txn.raw(), log_, &stat); code != 0) return env_.refusal(code);
  const auto start = base(txn);
  if (!start) return start.refusal();
  const int code = cursor.move(MDB_LAST);
  if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
  if (code == MDB_NOTFOUND) return stat.ms_entries == 0 ? Result<LogIndex>{start->index} : env_.refusal(MDB_CORRUPTED);
  const LogIndex index = IntegerKey::parse(cursor.key());
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  if (index.value() + packed->blocks != std::max(start->index, packed->last).value() + stat.ms_entries)
    return damaged(index, "records before it are missing");
  return index;
}

Result<LogPosition> LmdbRecords::position(const LmdbTxn& txn, LogIndex index) const {
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  if (index <= packed->last) {
    const auto start = base(txn);
    if (!start) return start;
    return index <= start->index ? position_outside(txn, index) : blocks_.position(txn, index);
  }
  const IntegerKey key{index};
  std::optional<std::string_view> sealed;
  if (const int code = txn.get(log_, key.bytes(), sealed); code != 0) return env_.refusal(code);
  if (!sealed) return position_outside(txn, index);
  std::string plain;
  if (!unseal(index, *sealed, plain)) return damaged(index, "it cannot be decrypted");
  const auto position = decode_head(index, plain);
  if (!position) return damaged(index, "it is too short");
  return *position;
}

// There is no record at `index`: the base, an index before or after the log, or damage.
Result<LogPosition> LmdbRecords::position_outside(const LmdbTxn& txn, LogIndex index) const {
  const auto start = base(txn);
  if (!start || start->index == index) return start;
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  const int code = cursor.move(MDB_LAST);
  if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
  const LogIndex end = code == 0 ? IntegerKey::parse(cursor.key()) : start->index;
  if (start->index < index && index <= end) return damaged(index, "it is missing");
  return Refusal{Errc::not_found, "no record " + std::to_string(index.value())};
}

Result<std::vector<RecordPtr>> LmdbRecords::read(const LmdbTxn& txn, LogIndex from, ReadBounds bounds) const {
  std::vector<RecordPtr> out;
  RecordArenas arenas;
  const auto parse = [&](LogIndex index, std::string_view digest, std::string_view canonical) -> Result<void> {
    const std::shared_ptr<Record> record = arenas.make();
    if (!parse_record(index, digest, canonical, *record)) return damaged(index, "the hash chain is broken");
    out.push_back(record);
    return check_kinds(*record);
  };
  if (const auto walked = walk(txn, from, bounds, {parse}); !walked) return walked.refusal();
  return out;
}

Result<std::size_t> LmdbRecords::scan(const LmdbTxn& txn, LogIndex from, ReadBounds bounds,
                                      const EventLog::RecordVisit& visit) const {
  TaskStepReader reader;
  const auto pass_steps_on = [&] {
    if (const TaskSteps records = reader.take(); !records.steps.empty()) visit.task_steps(records);
  };
  Record record;
  const auto parse = [&](LogIndex index, std::string_view digest, std::string_view canonical) -> Result<void> {
    if (visit.task_steps && reader.add(index, digest, canonical)) return {};
    pass_steps_on();
    if (!parse_record(index, digest, canonical, record)) return damaged(index, "the hash chain is broken");
    Result<void> known = check_kinds(record);
    if (known) visit.parsed(record);
    return known;
  };
  return walk(txn, from, bounds, {parse, pass_steps_on, LmdbBlocks::Reads::once});
}

Result<std::size_t> LmdbRecords::verify(const LmdbTxn& txn, LogIndex from, ReadBounds bounds) const {
  return walk(txn, from, bounds, {});
}

Result<void> LmdbRecords::verify_pages(const LmdbTxn& txn) const {
  const int code = check_leaves(txn, log_);
  return code == 0 ? Result<void>{} : env_.refusal(code);
}

Result<std::size_t> LmdbRecords::walk(const LmdbTxn& txn, LogIndex from, ReadBounds bounds, const Visit& visit) const {
  if (from == LogIndex{}) return Refusal{Errc::not_found, "no record 0"};
  const auto start = base(txn);
  if (!start) return start.refusal();
  if (from <= start->index)
    return Refusal{Errc::not_found, "records before " + std::to_string(next(start->index).value()) + " were dropped"};
  const auto previous = position(txn, prev(from));
  if (!previous && previous.refusal().code == Errc::not_found) return std::size_t{0};  // past the end
  if (!previous) return previous.refusal();
  return walk_after(txn, *previous, bounds, visit);
}

Result<std::size_t> LmdbRecords::walk_after(const LmdbTxn& txn, const LogPosition& before, ReadBounds bounds,
                                            const Visit& visit) const {
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  Walk walk{before, bounds, visit};
  if (auto walked = walk_blocks(txn, packed->last, walk); !walked) return walked.refusal();
  if (auto walked = walk.ended() ? Result<void>{} : walk_singles(txn, walk); !walked) return walked.refusal();
  return walk.count();
}

Result<void> LmdbRecords::walk_blocks(const LmdbTxn& txn, LogIndex last, Walk& walk) const {
  while (walk.index() <= last && !walk.ended()) {
    const auto found = blocks_.containing(txn, walk.index(), walk.reads());
    if (!found) return found.refusal();
    const RecordBlock& block = **found;
    if (block.digest(prev(walk.index())) != walk.previous()) return damaged(walk.index(), "the hash chain is broken");
    while (walk.index() <= block.last()) {
      const std::string_view canonical = block.canonical(walk.index());
      if (!walk.has_room_for(canonical.size() + kRecordHeadBytes + kSealBytes)) break;
      if (auto taken = walk.take(block.digest(walk.index()), canonical); !taken) return taken;
    }
    walk.release(block.digest(prev(walk.index())));
  }
  return {};
}

Result<void> LmdbRecords::walk_singles(const LmdbTxn& txn, Walk& walk) const {
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  Unsealer unsealer{sealer_};
  std::string plain;
  const IntegerKey first{walk.index()};
  int code = cursor.seek(first.bytes(), MDB_SET_RANGE);
  for (; code == 0 && walk.has_room_for(cursor.value().size()); code = cursor.move(MDB_NEXT)) {
    const LogIndex index = walk.index();
    if (IntegerKey::parse(cursor.key()) != index) return damaged(index, "it is missing");
    const IntegerKey key{index};
    if (!unsealer.unseal({"log", key.bytes()}, cursor.value(), plain)) return damaged(index, "it cannot be decrypted");
    if (!is_chained_to(walk.previous(), plain)) return damaged(index, "the hash chain is broken");
    const std::string_view whole = plain;
    if (auto taken = walk.take(whole.substr(0, kDigestBytes), whole.substr(kRecordHeadBytes)); !taken) return taken;
    walk.release(whole.substr(0, kDigestBytes));
  }
  return code == 0 || code == MDB_NOTFOUND ? Result<void>{} : env_.refusal(code);
}

// Times never fall along the log, so a binary search finds the last one not after `at_ns`.
Result<LogIndex> LmdbRecords::index_at(const LmdbTxn& txn, std::int64_t at_ns) const {
  const auto start = base(txn);
  if (!start) return start.refusal();
  if (start->at_ns > at_ns) return LogIndex{};
  const auto end = last(txn);
  if (!end) return end.refusal();
  if (end->at_ns <= at_ns) return end->index;
  std::uint64_t low = start->index.value();  // time at low <= at_ns < time at high
  std::uint64_t high = end->index.value();
  while (high - low > 1) {
    const std::uint64_t half = low + (high - low) / 2, block_end = half - half % kBlockRecords;
    const LogIndex middle{block_end > low ? block_end : half};  // a block's end is read without unpacking it
    const auto there = position(txn, middle);
    if (!there) return there.refusal();
    (there->at_ns <= at_ns ? low : high) = middle.value();
  }
  return LogIndex{low};
}

Result<void> LmdbRecords::put(LmdbTxn& txn, const LogPosition& last, const Record& record, std::string& scratch) {
  check_follows(last, record, encode_record(record, scratch));
  return write(txn, LogIndex{record.index()}, scratch, MDB_APPEND);
}

Result<void> LmdbRecords::put_older(LmdbTxn& txn, const LogPosition& before, std::span<const RecordPtr> records,
                                    bool first_blocks) {
  auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  if (first_blocks) packed->last = std::max(packed->last, LogIndex{records.back()->index()});
  const std::size_t in_blocks =
      std::min<std::size_t>(records.size(), std::max(packed->last, before.index).value() - before.index.value());
  std::string plain;
  for (const RecordPtr& record : records.subspan(in_blocks)) {
    encode_record(*record, plain);
    if (auto written = write(txn, LogIndex{record->index()}, plain, 0); !written) return written;
  }
  if (in_blocks == 0) return {};
  const LogIndex last{before.index.value() + in_blocks};
  if (auto gone = first_blocks ? Result<void>{} : blocks_.remove(txn, next(before.index), last); !gone) return gone;
  BlockPacker packer{before.digest};
  for (const RecordPtr& record : records.first(in_blocks)) packer.add(*record);
  if (auto put = blocks_.put(txn, std::move(packer)); !put) return put;
  return blocks_.note_extent(txn, packed->last);
}

Result<bool> LmdbRecords::has_blocks(const LmdbTxn& txn) const {
  const auto packed = blocks_.extent(txn);
  return packed ? Result<bool>{packed->last != LogIndex{}} : packed.refusal();
}

Result<LogIndex> LmdbRecords::first_single(const LmdbTxn& txn) const {
  const auto start = base(txn);
  if (!start) return start.refusal();
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  return next(std::max(start->index, packed->last));
}

Result<std::vector<PackedBlock>> LmdbRecords::make_blocks(const LmdbTxn& txn, LogIndex upto) const {
  const Result<LogIndex> first = first_single(txn);
  if (!first) return first.refusal();
  const std::uint64_t end =
      std::min(upto.value(), prev(*first).value() + kPackedAtOnce) / kBlockRecords * kBlockRecords;
  if (end < first->value()) return std::vector<PackedBlock>{};
  const Result<LogPosition> before = position(txn, prev(*first));
  if (!before) return before.refusal();
  BlockPacker packer{before->digest};
  const auto add = [&](LogIndex index, std::string_view digest, std::string_view canonical) -> Result<void> {
    packer.add(index, digest, canonical);
    return {};
  };
  const auto walked = walk_after(txn, *before, {end - before->index.value(), kPackedBytesAtOnce}, {add});
  if (!walked) return walked.refusal();
  auto blocks = std::move(packer).finish();
  if (!blocks) return damaged(*first, "it or a record after it cannot be packed");
  return *std::move(blocks);
}

Result<void> LmdbRecords::put_blocks(LmdbTxn& txn, std::span<const PackedBlock> blocks) {
  const LogPosition& end = blocks.back().end;
  const Result<LogIndex> first = first_single(txn);
  if (!first) return first.refusal();
  const Result<LogPosition> stored_end = position(txn, end.index);
  if (*first != blocks.front().first || !stored_end || *stored_end != end) return {};
  if (auto dropped = drop_singles(txn, *first, next(end.index)); !dropped) return dropped;
  if (auto put = blocks_.put(txn, blocks); !put) return put;
  return blocks_.note_extent(txn, end.index);
}

bool LmdbRecords::leads_to_next(const LmdbTxn& txn, const LogPosition& last) const {
  return bool{walk_after(txn, last, {1, 1}, {})};
}

Result<void> LmdbRecords::write(LmdbTxn& txn, LogIndex index, const std::string& plain, unsigned flags) {
  const IntegerKey key{index};
  char* room = nullptr;
  const int code = txn.reserve(log_, key.bytes(), plain.size() + kSealBytes, flags, room);
  if (code != 0) return env_.refusal(code);
  sealer_.seal({"log", key.bytes()}, plain, room);
  return {};
}

Result<void> LmdbRecords::erase(LmdbTxn& txn, std::span<const LogIndex> records, LogIndex by) {
  const auto start = base(txn);
  if (!start) return start.refusal();
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  records = {std::ranges::upper_bound(records, start->index), records.end()};
  while (!records.empty() && records.front() <= packed->last) {
    const Result<std::size_t> done = erase_in_block(txn, records, by);
    if (!done) return done.refusal();
    records = records.subspan(*done);
    if (auto noted = blocks_.note_extent(txn, packed->last); !noted) return noted;  // a block may have become two
  }
  for (const LogIndex index : records)
    if (auto done = erase_single(txn, index, by); !done) return done;
  return {};
}

Result<void> LmdbRecords::erase_single(LmdbTxn& txn, LogIndex index, LogIndex by) {
  const auto before = position(txn, prev(index));
  if (!before) return before.refusal();
  const auto stored = read(txn, index, {1, 1});
  if (!stored) return stored.refusal();
  if (stored->empty()) return damaged(index, "it is missing");
  if (is_erased(*stored->front())) return {};
  const Result<Record> erased = erased_form(*stored->front(), by);
  if (!erased) return erased.refusal();
  std::string plain;
  encode_record(*erased, plain);
  if (!is_chained_to(before->digest, plain)) return damaged(index, "its public form has another digest");
  return write(txn, index, plain, 0);
}

Result<std::size_t> LmdbRecords::erase_in_block(LmdbTxn& txn, std::span<const LogIndex> records, LogIndex by) {
  const auto found = blocks_.containing(txn, records.front());
  if (!found) return found.refusal();
  const RecordBlock& block = **found;
  records = {records.begin(), std::ranges::upper_bound(records, block.last())};
  const auto has_values = [&](LogIndex index) { return erased_by(block.canonical(index)) == LogIndex{}; };
  if (std::ranges::none_of(records, has_values)) return records.size();
  BlockPacker packer{block.digest(prev(block.first()))};
  for (LogIndex index = block.first(); index <= block.last(); index = next(index)) {
    if (!std::ranges::binary_search(records, index)) {
      packer.add(index, block.digest(index), block.canonical(index));
      continue;
    }
    Record record;
    if (!parse_record(index, block.digest(index), block.canonical(index), record))
      return damaged(index, "the hash chain is broken");
    const Result<Record> erased = erased_form(record, by);
    if (!erased) return erased.refusal();
    packer.add(*erased);
  }
  const auto blocks = std::move(packer).finish();
  if (!blocks) return damaged(records.front(), "its public form has another digest");
  if (auto put = blocks_.put(txn, *blocks); !put) return put.refusal();
  return records.size();
}

Result<void> LmdbRecords::drop_from(LmdbTxn& txn, LogIndex from) {
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  int code = cursor.move(MDB_LAST);
  while (code == 0 && IntegerKey::parse(cursor.key()) >= std::max(from, next(packed->last))) {
    code = cursor.del();
    if (code == 0) code = cursor.move(MDB_LAST);
  }
  if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
  if (from > packed->last) return {};
  if (auto gone = blocks_.remove(txn, from, packed->last); !gone) return gone;
  return blocks_.note_extent(txn, prev(from));
}

Result<void> LmdbRecords::drop_singles(LmdbTxn& txn, LogIndex from, LogIndex end) {
  for (LogIndex index = from; index < end; index = next(index)) {
    const IntegerKey key{index};
    if (const int code = txn.del(log_, key.bytes()); code != 0) return env_.refusal(code);
  }
  return {};
}

Result<void> LmdbRecords::drop_range(LmdbTxn& txn, LogIndex from, LogIndex end) {
  const auto packed = blocks_.extent(txn);
  if (!packed) return packed.refusal();
  if (auto dropped = drop_singles(txn, std::max(from, next(packed->last)), end); !dropped) return dropped;
  if (from > packed->last) return {};
  if (auto gone = blocks_.remove(txn, from, std::min(prev(end), packed->last)); !gone) return gone;
  return blocks_.note_extent(txn, end > packed->last ? LogIndex{} : packed->last);
}

Result<void> LmdbRecords::drop_all(LmdbTxn& txn) {
  if (const int code = mdb_drop(txn.raw(), log_, 0); code != 0) return env_.refusal(code);
  return blocks_.note_extent(txn, LogIndex{});
}

}  // namespace skein
