#include "events/store/lmdb/lmdb_records.h"

#include <google/protobuf/arena.h>

#include "events/base/check.h"
#include "events/store/append_rules.h"
#include "events/store/chain.h"
#include "events/store/event_kinds.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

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

Refusal LmdbRecords::damaged(LogIndex index, const char* what) const {
  return {Errc::fault, "the event log in " + env_.directory() + " is damaged at record " +
                           std::to_string(index.value()) + ": " + what +
                           "; \"skein log verify --repair\" gets it from another manager. Without one, restore a "
                           "backup, or remove this manager from the swarm and join it again"};
}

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
  LmdbCursor cursor;
  MDB_stat stat{};
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  if (const int code = mdb_stat(txn.raw(), log_, &stat); code != 0) return env_.refusal(code);
  const auto start = base(txn);
  if (!start) return start;
  const int code = cursor.move(MDB_LAST);
  if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
  if (code == MDB_NOTFOUND) return stat.ms_entries == 0 ? start : env_.refusal(MDB_CORRUPTED);
  const LogIndex index = IntegerKey::parse(cursor.key());
  if (index.value() != start->index.value() + stat.ms_entries) return damaged(index, "records before it are missing");
  return position(txn, index);
}

Result<LogPosition> LmdbRecords::position(const LmdbTxn& txn, LogIndex index) const {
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
  const auto walked = walk(txn, from, bounds, [&](LogIndex index, std::string_view plain) -> Result<void> {
    const std::shared_ptr<Record> record = arenas.make();
    if (!parse_record(index, plain, *record)) return damaged(index, "the hash chain is broken");
    out.push_back(record);
    return check_kinds(*record);
  });
  if (!walked) return walked.refusal();
  return out;
}

Result<std::size_t> LmdbRecords::verify(const LmdbTxn& txn, LogIndex from, ReadBounds bounds) const {
  return walk(txn, from, bounds, {});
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
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  Unsealer unsealer{sealer_};
  std::string previous = before.digest, plain;
  std::size_t count = 0, bytes = 0;
  const IntegerKey first{next(before.index)};
  int code = cursor.seek(first.bytes(), MDB_SET_RANGE);
  for (LogIndex index = next(before.index); code == 0; index = next(index), ++count, code = cursor.move(MDB_NEXT)) {
    bytes += cursor.value().size();
    if (count > 0 && (bytes > bounds.bytes_max || count >= bounds.records_max)) return count;
    if (IntegerKey::parse(cursor.key()) != index) return damaged(index, "it is missing");
    const IntegerKey key{index};
    if (!unsealer.unseal({"log", key.bytes()}, cursor.value(), plain)) return damaged(index, "it cannot be decrypted");
    if (!is_chained_to(previous, plain)) return damaged(index, "the hash chain is broken");
    if (auto visited = visit ? visit(index, plain) : Result<void>{}; !visited) return visited.refusal();
    previous.assign(plain, 0, kDigestBytes);
  }
  if (code != MDB_NOTFOUND) return env_.refusal(code);
  return count;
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
    const LogIndex middle{low + (high - low) / 2};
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

Result<void> LmdbRecords::put_before(LmdbTxn& txn, const Record& record, std::string& scratch) {
  encode_record(record, scratch);
  return write(txn, LogIndex{record.index()}, scratch, 0);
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

Result<void> LmdbRecords::drop_from(LmdbTxn& txn, LogIndex from) {
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, log_); code != 0) return env_.refusal(code);
  int code = cursor.move(MDB_LAST);
  while (code == 0 && IntegerKey::parse(cursor.key()) >= from) {
    code = cursor.del();
    if (code == 0) code = cursor.move(MDB_LAST);
  }
  if (code != 0 && code != MDB_NOTFOUND) return env_.refusal(code);
  return {};
}

Result<void> LmdbRecords::drop_range(LmdbTxn& txn, LogIndex from, LogIndex end) {
  for (LogIndex index = from; index < end; index = next(index)) {
    const IntegerKey key{index};
    if (const int code = txn.del(log_, key.bytes()); code != 0) return env_.refusal(code);
  }
  return {};
}

Result<void> LmdbRecords::drop_all(LmdbTxn& txn) {
  if (const int code = mdb_drop(txn.raw(), log_, 0); code != 0) return env_.refusal(code);
  return {};
}

}  // namespace skein
