#include "events/store/lmdb/lmdb_log.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "events/base/check.h"
#include "events/store/append_rules.h"
#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

// What a release must know to read the log. A new format is added only when an old release could not read the layout.
struct LogFormat {
  std::string_view name;
  bool journal;           // a journal may hold more records
  bool blocks;            // older records may be in blocks
  bool payloads = false;  // the journal may hold payloads
};
constexpr std::array kFormats{
    LogFormat{"skein log 1\n", false, false},      LogFormat{"skein log 2\n", true, false},
    LogFormat{"skein log 3\n", false, true},       LogFormat{"skein log 4\n", true, true},
    LogFormat{"skein log 5\n", true, false, true}, LogFormat{"skein log 6\n", true, true, true}};
constexpr std::string_view kKeyCheck = "the key fits\n";  // sealed: tells a wrong key from damage
constexpr std::uint64_t kTailChecked = 64;                // records verified on open
constexpr std::uint64_t kDropsPerCommit = 10'000;

Result<DataKey> key_for(const LmdbLog::Options& options) {
  if (options.data_key) return *options.data_key;
  return DataKey::load_or_create(options.data_key_file);
}

std::string_view format_name(const JournalMark& journal, bool blocks) {
  if (journal.has_payloads) return kFormats.at(blocks ? 5 : 4).name;
  return kFormats.at((journal.in_use ? 1U : 0U) + (blocks ? 2U : 0U)).name;
}

Result<LogFormat> load_format(const LmdbEnv& env, const LmdbTxn& txn, MDB_dbi meta) {
  std::optional<std::string_view> name;
  if (const int code = txn.get(meta, "format", name); code != 0) return env.refusal(code);
  if (!name) return env.refusal(MDB_CORRUPTED);
  if (const auto* known = std::ranges::find(kFormats, *name, &LogFormat::name); known != kFormats.end()) return *known;
  return Refusal{Errc::fault, "the event log in " + env.directory() +
                                  " has a format that this version of skein does not support; start a newer version"};
}

// What was in the journal when the copy was begun is in the copy.
Result<void> forget_journal(const std::string& directory) {
  auto env = LmdbEnv::open(directory, 0);
  if (!env) return env.refusal();
  LmdbTxn txn;
  if (auto begun = (*env)->begin_write(txn); !begun) return begun;
  const auto meta = (*env)->database(txn, "meta", 0);
  if (!meta) return meta.refusal();
  const Result<LogFormat> format = load_format(**env, txn, *meta);
  if (!format) return format.refusal();
  if (const int code = txn.put(*meta, "format", format_name({}, format->blocks)); code != 0)
    return (*env)->refusal(code);
  return (*env)->commit(txn);
}

}  // namespace

Result<std::unique_ptr<LmdbLog>> LmdbLog::open(const Options& options) {
  auto env = LmdbEnv::open(options.directory, options.map_bytes);
  if (!env) return env.refusal();
  const auto key = key_for(options);
  if (!key) return key.refusal();
  std::unique_ptr<LmdbLog> log{new LmdbLog{std::move(*env), *key}};
  if (auto opened = log->open_databases(); !opened) return opened.refusal();
  if (auto loaded = log->load_tip(options.for_repair); !loaded) return loaded.refusal();
  if (options.for_repair) return log;
  if (auto sound = log->check_tail(); !sound) return sound.refusal();
  log->env_->set_in_service();
  return log;
}

Result<std::unique_ptr<LmdbLog>> LmdbLog::open_to_read(const Options& options) {
  auto env = options.stopped ? LmdbEnv::open_stopped(options.directory, options.map_bytes)
                             : LmdbEnv::open_to_read(options.directory, options.map_bytes);
  if (!env) return env.refusal();
  std::unique_ptr<LmdbLog> log{new LmdbLog{std::move(*env), *options.data_key}};
  if (auto opened = log->open_databases(); !opened) return opened.refusal();
  if (auto loaded = log->load_tip(options.for_repair); !loaded) return loaded.refusal();
  return log;
}

// In a fresh directory everything is made in one commit, so that later whatever is missing was lost.
Result<void> LmdbLog::open_databases() {
  LmdbTxn txn;
  if (auto begun = env_->read_only() ? env_->begin_read(txn) : env_->begin_write(txn); !begun) return begun;
  const auto meta = env_->database(txn, "meta", 0);
  if (!meta) return meta.refusal();
  meta_ = *meta;
  if (auto fits = env_->fresh() ? put_format(txn) : check_format(txn); !fits) return fits;
  const auto raft = env_->database(txn, "raft", 0);
  const auto log = env_->database(txn, "log", MDB_INTEGERKEY);
  const auto payloads = env_->database(txn, "payloads", 0);
  const auto snapshots = env_->database(txn, "snapshots", 0);
  for (const auto* database : {&raft, &log, &payloads, &snapshots}) {
    if (!*database) return database->refusal();
  }
  raft_ = *raft;
  records_ = std::make_unique<LmdbRecords>(*env_, sealer_, meta_, *log);
  if (auto founded = env_->fresh() ? found(txn) : Result<void>{}; !founded) return founded;
  if (auto done = env_->commit(txn); !done) return done;
  return open_beside(*payloads, *snapshots);
}

Result<void> LmdbLog::open_beside(MDB_dbi payloads, MDB_dbi snapshots) {
  auto opened_payloads = LmdbPayloads::open(*env_, sealer_, meta_, payloads);
  if (!opened_payloads) return opened_payloads.refusal();
  auto opened_snapshots = LmdbSnapshots::open(*env_, sealer_, snapshots);
  if (!opened_snapshots) return opened_snapshots.refusal();
  payloads_ = std::move(*opened_payloads);
  snapshots_ = std::move(*opened_snapshots);
  return {};
}

Result<void> LmdbLog::found(LmdbTxn& txn) {
  if (auto set = records_->set_base(txn, log_start()); !set) return set;
  return put_hard_state(txn, {});
}

Result<void> LmdbLog::check_format(LmdbTxn& txn) {
  if (const Result<LogFormat> format = load_format(*env_, txn, meta_); !format) return format.refusal();
  std::optional<std::string_view> check;
  if (const int code = txn.get(meta_, "key_check", check); code != 0) return env_->refusal(code);
  std::string plain;
  if (!check || !sealer_.unseal({"meta", "key_check"}, *check, plain) || plain != kKeyCheck)
    return Refusal{Errc::fault, "the data key does not match the event log in " + env_->directory() +
                                    "; restore the key that the log was created with"};
  return {};
}

Result<void> LmdbLog::put_format(LmdbTxn& txn) {
  int code = txn.put(meta_, "format", format_name({}, false));
  if (code == 0) code = txn.put(meta_, "key_check", sealer_.seal({"meta", "key_check"}, kKeyCheck));
  if (code != 0) return env_->refusal(code);
  return {};
}

Result<void> LmdbLog::load_tip(bool for_repair) {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  auto base = records_->base(txn);
  if (!base) return base.refusal();
  auto last = records_->last(txn);
  if (!last && for_repair)
    if (const Result<LogIndex> index = records_->last_index(txn)) last = LogPosition{*index, Term{}, 0, {}};
  if (!last) return last.refusal();
  auto hard_state = load_hard_state(txn);
  if (!hard_state) return hard_state.refusal();
  auto journal = load_journal(txn);
  if (!journal) return journal.refusal();
  tip_ = {std::move(*base), std::move(*last), std::move(*hard_state), *journal};
  return {};
}

Result<JournalMark> LmdbLog::load_journal(const LmdbTxn& txn) const {
  const Result<LogFormat> format = load_format(*env_, txn, meta_);
  if (!format) return format.refusal();
  std::optional<std::string_view> sealed;
  if (const int code = txn.get(meta_, "journal", sealed); code != 0) return env_->refusal(code);
  const bool in_use = format->journal;
  if (!sealed) return in_use ? Result<JournalMark>{env_->refusal(MDB_CORRUPTED)} : JournalMark{};
  std::string plain;
  if (!sealer_.unseal({"meta", "journal"}, *sealed, plain) || plain.size() != 8) return env_->refusal(MDB_CORRUPTED);
  return JournalMark{in_use, decode_u64(plain), format->payloads};
}

Result<HardState> LmdbLog::load_hard_state(const LmdbTxn& txn) const {
  std::optional<std::string_view> sealed;
  if (const int code = txn.get(raft_, "hard_state", sealed); code != 0) return env_->refusal(code);
  std::string plain;
  if (!sealed || !sealer_.unseal({"raft", "hard_state"}, *sealed, plain)) return env_->refusal(MDB_CORRUPTED);
  const auto state = decode_hard_state(plain);
  if (!state) return env_->refusal(MDB_CORRUPTED);
  return *state;
}

Result<void> LmdbLog::check_tail() const {
  const std::uint64_t end = tip_.last.index.value();
  const std::uint64_t start = tip_.base.index.value();
  LogIndex from{std::max(start, end - std::min(end, kTailChecked)) + 1};
  while (from <= tip_.last.index) {
    const auto records = read(from, {});
    if (!records) return records.refusal();
    if (records->empty()) return records_->damaged(from, "it is missing");
    from = LogIndex{records->back()->index() + 1};
  }
  return {};
}

LmdbLog::Tip LmdbLog::tip() const {
  const std::lock_guard lock{tip_mutex_};
  return tip_;
}

LogIndex LmdbLog::first() const { return next(tip().base.index); }
LogIndex LmdbLog::last() const { return tip().last.index; }
Term LmdbLog::last_term() const { return tip().last.term; }
std::string LmdbLog::last_digest() const { return tip().last.digest; }
LogPosition LmdbLog::base() const { return tip().base; }
HardState LmdbLog::hard_state() const { return tip().hard_state; }

Result<void> LmdbLog::append(const AppendGroup& group) { return append(group, journal()); }

Result<void> LmdbLog::append(const AppendGroup& group, const JournalMark& journal) {
  if (auto fit = check_group(group); !fit) return fit;
  const std::lock_guard writing{writing_};
  LmdbPayloads::Slots taken;
  auto written = write(group, journal, taken);
  if (!written) payloads_->give_back(taken);
  return written;
}

Result<void> LmdbLog::write(const AppendGroup& group, const JournalMark& journal, LmdbPayloads::Slots& taken) {
  Tip after = tip();
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun.refusal();
  if (auto put = write_records(txn, group, after); !put) return put;
  if (auto put = payloads_->put(txn, group.payloads, taken); !put) return put;
  if (group.hard_state) {
    if (auto put = put_hard_state(txn, *group.hard_state); !put) return put;
    after.hard_state = *group.hard_state;
  }
  if (journal != after.journal) {
    if (auto put = put_journal(txn, journal); !put) return put;
    after.journal = journal;
  }
  if (!group.restart_after) return finish(txn, std::move(after));
  if (auto done = commit_older(txn); !done) return done;
  show(std::move(after));
  return {};
}

Result<void> LmdbLog::write_records(LmdbTxn& txn, const AppendGroup& group, Tip& after) {
  if (group.restart_after) {
    if (auto dropped = records_->drop_all(txn); !dropped) return dropped;
    if (auto set = records_->set_base(txn, *group.restart_after); !set) return set;
    after.base = after.last = *group.restart_after;
  }
  if (group.truncate_from && *group.truncate_from <= after.last.index) {
    CHECK(*group.truncate_from > after.base.index, "cannot truncate records that were dropped");
    if (auto dropped = records_->drop_from(txn, *group.truncate_from); !dropped) return dropped;
    auto last = records_->position(txn, prev(*group.truncate_from));
    if (!last) return last.refusal();
    after.last = std::move(*last);
  }
  for (const RecordPtr& record : group.records) {
    if (auto put = records_->put(txn, after.last, *record, scratch_); !put) return put;
    after.last = position_of(*record);
  }
  return {};
}

Result<void> LmdbLog::put_hard_state(LmdbTxn& txn, const HardState& state) {
  const std::string sealed = sealer_.seal({"raft", "hard_state"}, encode_hard_state(state));
  if (const int code = txn.put(raft_, "hard_state", sealed); code != 0) return env_->refusal(code);
  return {};
}

Result<void> LmdbLog::put_journal(LmdbTxn& txn, const JournalMark& journal) {
  const int code = txn.put(meta_, "journal", sealer_.seal({"meta", "journal"}, encode_u64(journal.taken_up)));
  return code == 0 ? note_format(txn, journal) : env_->refusal(code);
}

Result<void> LmdbLog::note_format(LmdbTxn& txn, const JournalMark& journal) {
  const Result<bool> blocks = records_->has_blocks(txn);
  if (!blocks) return blocks.refusal();
  const int code = txn.put(meta_, "format", format_name(journal, *blocks));
  return code == 0 ? Result<void>{} : env_->refusal(code);
}

Result<void> LmdbLog::finish(LmdbTxn& txn, Tip after) {
  if (auto done = env_->commit(txn); !done) return done;
  show(std::move(after));
  return {};
}

void LmdbLog::show(Tip after) {
  const std::lock_guard lock{tip_mutex_};
  tip_ = std::move(after);
}

void LmdbLog::set_last(LogPosition last) {
  const std::lock_guard lock{tip_mutex_};
  CHECK(last.index == tip_.last.index);
  tip_.last = std::move(last);
}

Result<std::vector<RecordPtr>> LmdbLog::read(LogIndex from, ReadBounds bounds) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  return records_->read(txn, from, bounds);
}

Result<std::size_t> LmdbLog::scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  return records_->scan(txn, from, bounds, visit);
}

Result<std::size_t> LmdbLog::verify(LogIndex from, ReadBounds bounds) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  return records_->verify(txn, from, bounds);
}

Result<void> LmdbLog::verify_pages() const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun;
  return records_->verify_pages(txn);
}

Result<Term> LmdbLog::term_at(LogIndex index) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  const auto position = records_->position(txn, index);
  if (!position) return position.refusal();
  return position->term;
}

Result<LogIndex> LmdbLog::index_at(std::int64_t at_ns) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  return records_->index_at(txn, at_ns);
}

Result<Payload> LmdbLog::payload(const std::string& digest) const { return payloads_->get(digest); }

Result<void> LmdbLog::erase_payload(const std::string& digest) {
  const std::lock_guard writing{writing_};
  if (!spared_) return payloads_->erase(digest);
  spared_->push_back(digest);
  return {};
}

// The keys are copied after the records: with no slot given up meanwhile, every payload in the copy finds its own.
Result<void> LmdbLog::copy_to(const std::string& directory, const std::function<Result<void>()>& complete) {
  {
    const std::lock_guard writing{writing_};
    if (spared_) return Refusal{Errc::conflict, "the event log is being copied already"};
    spared_.emplace();
  }
  Result<void> copied = complete ? complete() : Result<void>{};
  if (copied) copied = env_->copy_to(directory);
  if (copied) copied = forget_journal(directory);
  if (copied) {
    const auto keys = read_whole_file(env_->directory() + "/payload.keys");
    copied = keys ? replace_file(directory + "/payload.keys", *keys) : Result<void>{keys.refusal()};
  }
  const std::lock_guard writing{writing_};
  const std::vector<std::string> spared = *std::exchange(spared_, std::nullopt);
  for (const std::string& digest : spared)
    if (auto erased = payloads_->erase(digest); !erased) return erased;
  return copied;
}

Result<void> LmdbLog::save_snapshot(LogIndex index, std::string_view bytes) { return snapshots_->save(index, bytes); }
Result<std::shared_ptr<const Snapshot>> LmdbLog::snapshot_before(LogIndex index) const {
  return snapshots_->before(index);
}
Result<std::vector<LogIndex>> LmdbLog::snapshots() const { return snapshots_->list(); }
Result<void> LmdbLog::drop_snapshot(LogIndex index) { return snapshots_->drop(index); }

Result<void> LmdbLog::fill_before(const LogPosition& before, const std::vector<RecordPtr>& records) {
  const std::lock_guard writing{writing_};
  Tip after = tip();
  if (auto fits = check_fill(after.base, before, records); !fits) return fits;
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  if (auto put = records_->put_older(txn, before, records, after.base.index <= packs_upto_.load()); !put) return put;
  if (auto put = note_format(txn, after.journal); !put) return put;
  if (auto set = records_->set_base(txn, before); !set) return set;
  after.base = before;
  if (auto done = commit_older(txn); !done) return done;
  show(std::move(after));
  return {};
}

Result<void> LmdbLog::replace(const HistoryPiece& piece) {
  const std::lock_guard writing{writing_};
  const Tip now = tip();
  const LogPosition end = piece.records.empty() ? LogPosition{} : position_of(*piece.records.back());
  if (auto chained = check_fill(end, piece.before, piece.records); !chained) return chained;
  if (piece.before.index < now.base.index || end.index > now.last.index)
    return Refusal{Errc::invalid, "these records are not in the event log"};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  if (end.index == now.last.index ? end != now.last : !records_->leads_to_next(txn, end))
    return Refusal{Errc::invalid, "these records are not those that the event log had"};
  if (auto put = records_->put_older(txn, piece.before, piece.records); !put) return put;
  return commit_older(txn);
}

Result<std::vector<PackedBlock>> LmdbLog::make_blocks(LogIndex upto) const {
  LmdbTxn txn;
  if (auto begun = env_->begin_read(txn); !begun) return begun.refusal();
  return records_->make_blocks(txn, upto);
}

// Compresses outside of the write transaction, so that appends wait only for the commit.
Result<void> LmdbLog::pack(LogIndex upto) {
  packs_upto_ = upto;
  const auto blocks = make_blocks(std::min(upto, last()));
  if (!blocks) return blocks.refusal();
  if (blocks->empty()) return {};
  const std::lock_guard writing{writing_};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun;
  if (auto put = records_->put_blocks(txn, *blocks); !put) return put;
  if (auto put = note_format(txn, journal()); !put) return put;
  return env_->commit(txn);
}

Result<void> LmdbLog::verify_files() const {
  if (auto there = check_in_place(); !there) return there;
  return payloads_->verify_keys();
}

Result<void> LmdbLog::check_in_place() const {
  if (auto there = env_->check_in_place(); !there) return there;
  return payloads_->check_in_place();
}

// A bounded number a commit: appends get their turn in between.
Result<void> LmdbLog::drop_before(LogIndex first) {
  CHECK(first <= next(last()), "cannot drop records that do not exist yet");
  for (LogPosition base = this->base(); next(base.index) < first;) {
    auto dropped = drop_some(first);
    if (!dropped) return dropped.refusal();
    base = std::move(*dropped);
  }
  return {};
}

Result<LogPosition> LmdbLog::drop_some(LogIndex first) {
  const std::lock_guard writing{writing_};
  Tip after = tip();
  const LogIndex from = next(after.base.index);
  const LogIndex end{std::min(first.value(), from.value() + kDropsPerCommit)};
  LmdbTxn txn;
  if (auto begun = env_->begin_write(txn); !begun) return begun.refusal();
  auto base = records_->position(txn, prev(end));
  if (!base) return base;
  if (auto dropped = records_->drop_range(txn, from, end); !dropped) return dropped.refusal();
  if (auto set = records_->set_base(txn, *base); !set) return set.refusal();
  after.base = *base;
  if (auto done = finish(txn, std::move(after)); !done) return done.refusal();
  return base;
}

}  // namespace skein
