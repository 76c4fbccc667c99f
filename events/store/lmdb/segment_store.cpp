#include "events/store/lmdb/segment_store.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "events/base/files.h"
#include "events/proto/history.pb.h"
#include "events/store/lmdb/compression.h"
#include "events/store/lmdb/disk_usage.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

// Change the name when the format changes: then a store with another format is treated as one that cannot be read.
constexpr const char* kStates = "states 2";
constexpr const char* kTerms = "terms 3";
constexpr const char* kSections = "sections 1";
constexpr const char* kRoots = "roots 1";
constexpr std::size_t kRootsPerCommit = 1024;
constexpr std::size_t kHistoryMapBytes = std::size_t{64} << 30;  // address space
constexpr char kWhole = 'w', kChanges = 'c';                     // kinds of states

// Returns the kind of the state and the compressed state.
std::string packed_state(char kind, std::string_view state) {
  std::string out{kind};
  append_compressed(state, out);
  return out;
}

}  // namespace

Result<std::unique_ptr<SegmentStore>> SegmentStore::open(const std::string& directory, const DataKey& key) {
  auto store = open_as_it_is(directory, key);
  if (store || store.refusal().code != Errc::fault) return store;
  discard_path(directory);
  return open_as_it_is(directory, key);
}

Result<std::unique_ptr<SegmentStore>> SegmentStore::open_as_it_is(const std::string& directory, const DataKey& key) {
  auto env = LmdbEnv::open(directory, kHistoryMapBytes);
  if (!env) return env.refusal();
  std::unique_ptr<SegmentStore> store{new SegmentStore{std::move(*env), key}};
  LmdbTxn txn;
  if (auto begun = store->env_->begin_write(txn); !begun) return begun.refusal();
  const auto states = store->env_->database(txn, kStates, MDB_INTEGERKEY);
  if (!states) return states.refusal();
  const auto terms = store->env_->database(txn, kTerms, MDB_INTEGERKEY);
  if (!terms) return terms.refusal();
  const auto roots = store->env_->database(txn, kRoots, MDB_INTEGERKEY | MDB_CREATE);  // added later than the others
  if (!roots) return roots.refusal();
  const auto sections = store->env_->database(txn, kSections, MDB_INTEGERKEY | MDB_CREATE);
  if (!sections) return sections.refusal();
  store->sections_ = *sections;
  store->states_ = *states;
  store->terms_ = *terms;
  store->roots_ = *roots;
  if (auto done = store->env_->commit(txn); !done) return done.refusal();
  return store;
}

Result<void> SegmentStore::put(LmdbTxn& txn, MDB_dbi dbi, const char* database, LogIndex last, std::string_view plain) {
  const IntegerKey key{last};
  char* room = nullptr;
  if (const int code = txn.reserve(dbi, key.bytes(), plain.size() + kSealBytes, 0, room); code != 0)
    return env_->refusal(code);
  sealer_.seal({database, key.bytes()}, plain, room);
  return {};
}

Result<void> SegmentStore::put(const Segment& segment) {
  CHECK(segment.last == segment_end(segment.last) && segment.last.value() > 0);
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  for (const Step& step : segment.steps)
    if (auto done = put_state(txn, step.last, kChanges, step.state); !done) return done;
  if (auto done = put_state(txn, segment.last, segment.whole ? kWhole : kChanges, segment.state); !done) return done;
  if (auto done = put_terms(txn, terms_, segment.last, segment.terms); !done) return done;
  if (auto done = put_section(txn, section_end(segment.last)); !done) return done;
  if (segment.root)
    if (auto done = put_root(txn, segment.last, *segment.root); !done) return done;
  return env_->commit(txn);
}

const char* SegmentStore::name_of_terms(MDB_dbi dbi) const { return dbi == terms_ ? kTerms : kSections; }

Result<void> SegmentStore::put_terms(LmdbTxn& txn, MDB_dbi dbi, LogIndex last,
                                     const std::vector<std::uint32_t>& terms) {
  const IntegerKey key{last};
  const int code = txn.put(dbi, key.bytes(), sealed_terms(sealer_, name_of_terms(dbi), last, terms));
  return code == 0 ? Result<void>{} : env_->refusal(code);
}

// Does nothing while one of its segments is missing.
Result<void> SegmentStore::put_section(LmdbTxn& txn, LogIndex last) {
  const LogIndex first{last.value() - kSectionRecords + 1};
  std::uint64_t records = 0;
  const auto count = [&](LogIndex, SegmentTerms&) { records += kSegmentRecords; };
  if (auto read = each_terms(txn, terms_, first, last, count); !read) return read;
  if (records < kSectionRecords) return {};
  std::vector<std::uint32_t> all;
  const auto collect = [&](LogIndex, SegmentTerms& terms) { terms.append_to(all); };
  if (auto read = each_terms(txn, terms_, first, last, collect); !read) return read;
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return put_terms(txn, sections_, last, all);
}

Result<void> SegmentStore::put_state(LmdbTxn& txn, LogIndex last, char kind, std::string_view state) {
  const std::optional<std::string> edited = edit_ ? edit_(last, state) : std::nullopt;
  return put(txn, states_, kStates, last, packed_state(kind, edited ? std::string_view{*edited} : state));
}

Result<void> SegmentStore::edit_new_states(StateEdit edit) {
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  edit_ = std::move(edit);
  return {};
}

Result<LogIndex> SegmentStore::edit_states(LogIndex from, LogIndex end) {
  constexpr std::size_t kBytesAtOnce = std::size_t{32} << 20;
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun.refusal();
  for (std::size_t bytes = 0; from < end && bytes < kBytesAtOnce; from = next(from)) {
    LmdbCursor cursor;
    const IntegerKey first{from};
    int code = cursor.open(txn, states_);
    if (code == 0) code = cursor.seek(first.bytes(), MDB_SET_RANGE);
    if (code != 0 && code != MDB_NOTFOUND) return env_->refusal(code);
    from = code == 0 ? IntegerKey::parse(cursor.key()) : end;
    if (from >= end) break;
    const Result<StoredState> stored = unpacked(cursor.key(), cursor.value());
    if (!stored) return stored.refusal();
    bytes += stored->state.size();
    if (const std::optional<std::string> edited = edit_(from, stored->state))
      if (auto done = put(txn, states_, kStates, from, packed_state(stored->kind, *edited)); !done)
        return done.refusal();
  }
  if (auto done = env_->commit(txn); !done) return done.refusal();
  return from;
}

Result<void> SegmentStore::drop_states_before(LogIndex index) {
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  for (const auto& [dbi, end] : {std::pair{states_, index}, std::pair{terms_, next(segment_end(index))}}) {
    LmdbCursor cursor;
    if (const int code = cursor.open(txn, dbi); code != 0) return env_->refusal(code);
    int code = cursor.move(MDB_FIRST);
    while (code == 0 && IntegerKey::parse(cursor.key()) < end)
      if (code = cursor.del(); code == 0) code = cursor.move(MDB_FIRST);
    if (code != 0 && code != MDB_NOTFOUND) return env_->refusal(code);
  }
  return env_->commit(txn);
}

Result<void> SegmentStore::put_root(LmdbTxn& txn, LogIndex last, const Digest& root) {
  return put(txn, roots_, kRoots, last, view(root));
}

Result<void> SegmentStore::put_roots(LogIndex first, const Digests& roots) {
  for (std::size_t at = 0; at < roots.size();) {
    LmdbTxn txn;
    if (auto begun = env_->begin_write(txn); !begun) return begun;
    for (const std::size_t end = std::min(roots.size(), at + kRootsPerCommit); at < end; ++at)
      if (auto done = put_root(txn, LogIndex{first.value() + at * kSegmentRecords}, roots[at]); !done) return done;
    if (auto done = env_->commit(txn); !done) return done;
  }
  return {};
}

Result<Digests> SegmentStore::roots(std::size_t passed) const {
  LmdbTxn txn;
  LmdbCursor cursor;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (const int code = cursor.open(txn, roots_); code != 0) return env_->refusal(code);
  Digests out;
  std::string plain;
  const IntegerKey first{LogIndex{(passed + 1) * kSegmentRecords}};
  int code = cursor.seek(first.bytes(), MDB_SET_RANGE);
  for (; code == 0; code = cursor.move(MDB_NEXT)) {
    const LogIndex at = IntegerKey::parse(cursor.key());
    if (at.value() != (passed + out.size() + 1) * kSegmentRecords) return out;
    const IntegerKey key{at};
    const bool good = sealer_.unseal({kRoots, key.bytes()}, cursor.value(), plain);
    const std::optional<Digest> root = good ? digest_of(plain) : std::nullopt;
    if (!root) return env_->refusal(MDB_CORRUPTED);
    out.push_back(*root);
  }
  return code == MDB_NOTFOUND ? Result<Digests>{std::move(out)} : env_->refusal(code);
}

Result<void> SegmentStore::clear() {
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  for (const MDB_dbi dbi : {states_, terms_, sections_, roots_})
    if (const int code = mdb_drop(txn.raw(), dbi, 0); code != 0) return env_->refusal(code);
  return env_->commit(txn);
}

Result<void> SegmentStore::drop_after(LogIndex last) {
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  for (const MDB_dbi dbi : {states_, terms_, sections_, roots_}) {
    LmdbCursor cursor;
    if (const int code = cursor.open(txn, dbi); code != 0) return env_->refusal(code);
    int code = cursor.move(MDB_LAST);
    while (code == 0 && IntegerKey::parse(cursor.key()) > last)
      if (code = cursor.del(); code == 0) code = cursor.move(MDB_LAST);
    if (code != 0 && code != MDB_NOTFOUND) return env_->refusal(code);
  }
  return env_->commit(txn);
}

Result<void> SegmentStore::begin_after(LogIndex last, std::string_view whole_state) {
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  for (const MDB_dbi dbi : {states_, terms_, sections_}) {
    LmdbCursor cursor;
    if (const int code = cursor.open(txn, dbi); code != 0) return env_->refusal(code);
    int code = cursor.move(MDB_FIRST);
    while (code == 0 && IntegerKey::parse(cursor.key()) <= last)
      if (code = cursor.del(); code == 0) code = cursor.move(MDB_FIRST);
    if (code != 0 && code != MDB_NOTFOUND) return env_->refusal(code);
  }
  if (auto done = put_state(txn, last, kWhole, whole_state); !done) return done;
  return env_->commit(txn);
}

// Only begin_after() stores a state at the end of a segment without its terms.
Result<bool> SegmentStore::begins_after(LogIndex last) const {
  LmdbTxn txn;
  LmdbCursor states, terms;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (states.open(txn, states_) != 0 || terms.open(txn, terms_) != 0) return env_->refusal(MDB_CORRUPTED);
  return states.move(MDB_FIRST) == 0 && IntegerKey::parse(states.key()) == last &&
         (terms.move(MDB_FIRST) != 0 || IntegerKey::parse(terms.key()) > last);
}

DiskUsage SegmentStore::usage() const { return usage_of(*env_); }

// The digest of the newest segment's last record depends on all records before it, so comparing it is enough.
Result<bool> SegmentStore::fits(const EventLog& log) const {
  LmdbTxn txn;
  LmdbCursor cursor;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (const int code = cursor.open(txn, states_); code != 0) return env_->refusal(code);
  const int code = cursor.move(MDB_LAST);
  if (code == MDB_NOTFOUND) return true;
  if (code != 0) return env_->refusal(code);
  const auto stored = unpacked(cursor.key(), cursor.value());
  StateDelta delta;
  if (!stored || !delta.ParseFromString(stored->state)) return false;
  if (LogIndex{delta.index()} == log.base().index) return log.base().digest == delta.record_digest();
  if (LogIndex{delta.index()} < log.first()) return false;
  const auto record = log.read(LogIndex{delta.index()}, {1, 1});
  return record && !record->empty() && record->front()->digest() == delta.record_digest();
}

Result<void> SegmentStore::keep_what_fits(const EventLog& log) {
  if (auto dropped = drop_after(log.last()); !dropped) return dropped;
  const Result<bool> fit = fits(log);
  if (!fit) return fit.refusal();
  return *fit ? Result<void>{} : clear();
}

Result<SegmentStore::StoredState> SegmentStore::unpacked(std::string_view key, std::string_view sealed) const {
  std::string packed, state;
  if (!sealer_.unseal({kStates, key}, sealed, packed) || packed.empty() ||
      !decompress(std::string_view{packed}.substr(1), state))
    return env_->refusal(MDB_CORRUPTED);
  return StoredState{packed.front(), std::move(state)};
}

Result<std::vector<std::string>> SegmentStore::states(LogIndex last) const {
  LmdbTxn txn;
  LmdbCursor cursor;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (const int code = cursor.open(txn, states_); code != 0) return env_->refusal(code);
  std::vector<std::string> out;
  // Begins at the newest state at or before `last`, and goes back one state at a time.
  const IntegerKey after{next(last)};
  int code = cursor.seek(after.bytes(), MDB_SET_RANGE);
  code = code == 0 ? cursor.move(MDB_PREV) : cursor.move(MDB_LAST);
  for (std::uint64_t expected = 0; code == 0; code = cursor.move(MDB_PREV)) {
    const std::uint64_t at = IntegerKey::parse(cursor.key()).value();
    if (expected != 0 && at != expected) out.clear();  // a gap: the newer states cannot be used
    auto stored = unpacked(cursor.key(), cursor.value());
    if (!stored) return stored.refusal();
    out.push_back(std::move(stored->state));
    if (stored->kind == kWhole) return out;
    expected = at - kStepRecords;
  }
  if (code != MDB_NOTFOUND) return env_->refusal(code);
  return std::vector<std::string>{};
}

Result<void> SegmentStore::each_terms(LogIndex from, LogIndex to, const LookAtTerms& look) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun;
  return each_terms(txn, terms_, from, to, look);
}

Result<void> SegmentStore::each_section(LogIndex from, LogIndex to, const LookAtTerms& look) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun;
  return each_terms(txn, sections_, from, to, look);
}

Result<void> SegmentStore::each_terms(const LmdbTxn& txn, MDB_dbi dbi, LogIndex from, LogIndex to,
                                      const LookAtTerms& look) const {
  LmdbCursor cursor;
  if (const int code = cursor.open(txn, dbi); code != 0) return env_->refusal(code);
  const IntegerKey first{from};
  int code = cursor.seek(first.bytes(), MDB_SET_RANGE);
  for (; code == 0; code = cursor.move(MDB_NEXT)) {
    const LogIndex at = IntegerKey::parse(cursor.key());
    if (at > to) return {};
    SegmentTerms terms{sealer_, name_of_terms(dbi), at, cursor.value()};
    look(at, terms);
    if (terms.damaged()) return env_->refusal(MDB_CORRUPTED);
  }
  return code == MDB_NOTFOUND ? Result<void>{} : env_->refusal(code);
}

Result<std::vector<LogIndex>> SegmentStore::missing(LogIndex last) const {
  LmdbTxn txn;
  LmdbCursor cursor;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  if (const int code = cursor.open(txn, terms_); code != 0) return env_->refusal(code);
  std::vector<LogIndex> out;
  std::uint64_t wanted = kSegmentRecords;
  int code = cursor.move(MDB_FIRST);
  for (; code == 0 && wanted <= last.value(); code = cursor.move(MDB_NEXT)) {
    const std::uint64_t at = IntegerKey::parse(cursor.key()).value();
    for (; wanted < at && wanted <= last.value(); wanted += kSegmentRecords) out.emplace_back(wanted);
    wanted = at + kSegmentRecords;
  }
  if (code != 0 && code != MDB_NOTFOUND) return env_->refusal(code);
  for (; wanted <= last.value(); wanted += kSegmentRecords) out.emplace_back(wanted);
  return out;
}

}  // namespace skein
