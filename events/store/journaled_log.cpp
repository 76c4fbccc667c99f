#include "events/store/journaled_log.h"

#include <openssl/crypto.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <utility>

#include "events/store/append_rules.h"
#include "events/store/chain.h"
#include "events/store/journal_codec.h"
#include "events/store/log_loss.h"

namespace skein {
namespace {

constexpr std::size_t kSettleBytes = Journal::kBytes / 2;  // the store's flushes delay those of the journal

// A payload in the journal can be erased only after the journal is settled, which needs free space.
bool has_room_to_settle(const std::string& directory) {
  struct statvfs disk {};
  return ::statvfs(directory.c_str(), &disk) == 0 && disk.f_bavail * disk.f_frsize >= 2 * Journal::kBytes;
}

}  // namespace

// A journal out of use is written over whole: nothing of an earlier one can be taken for an entry of this one. Not
// before the store has been found whole: that journal may belong to a newer store, which somebody can still put back.
Result<std::unique_ptr<JournaledLog>> JournaledLog::open(const LmdbLog::Options& options) {
  const auto known = options.position_file.empty() ? std::nullopt : PositionFile::read(options.position_file);
  if (auto there = check_log_is_there(options, known); !there) return there.refusal();
  auto store = LmdbLog::open(options);
  if (!store) return store.refusal();
  const JournalMark mark = (*store)->journal();
  if (!mark.in_use)
    if (auto whole = check_log_is_whole(**store, options, known); !whole) return whole.refusal();
  const std::string path = options.directory + "/journal";
  std::vector<std::string> entries;
  auto journal = mark.in_use ? Journal::open(path, (*store)->sealer(), mark.taken_up, entries)
                             : Journal::create(path, (*store)->sealer(), mark.taken_up);
  if (!journal) return journal.refusal();
  auto pending = recover(**store, entries);
  if (!pending) return pending.refusal();
  pending->mark = (*journal)->mark();
  std::unique_ptr<JournaledLog> log{new JournaledLog{std::move(*store), std::move(*journal), std::move(*pending)}};
  if (auto begun = log->begin(options, known, mark.in_use); !begun) {
    log->refused_ = true;
    return begun.refusal();
  }
  return log;
}

Result<std::unique_ptr<const JournaledLog>> JournaledLog::open_stopped(LmdbLog::Options options) {
  options.stopped = true;
  const auto known = options.position_file.empty() ? std::nullopt : PositionFile::read(options.position_file);
  if (auto there = check_log_is_there(options, known); !there) return there.refusal();
  auto store = LmdbLog::open_to_read(options);
  if (!store) return store.refusal();
  const JournalMark mark = (*store)->journal();
  const auto entries = mark.in_use ? Journal::read(options.directory + "/journal", (*store)->sealer(), mark.taken_up)
                                   : std::vector<std::string>{};
  if (!entries) return entries.refusal();
  auto pending = recover(**store, *entries);
  if (!pending) return pending.refusal();
  std::unique_ptr<JournaledLog> log{new JournaledLog{std::move(*store), nullptr, std::move(*pending)}};
  log->refused_ = true;
  if (auto whole = check_log_is_whole(*log, options, known); !whole) return whole.refusal();
  return std::unique_ptr<const JournaledLog>{std::move(log)};
}

Result<void> JournaledLog::begin(const LmdbLog::Options& options, const std::optional<KnownPosition>& known,
                                 bool recovered) {
  directory_ = options.directory;
  if (recovered)
    if (auto whole = check_log_is_whole(*this, options, known); !whole) return whole;
  if (!options.position_file.empty())
    if (auto position = PositionFile::open(options.position_file, {options.owner, last_position(), hard_state()}))
      position_.emplace(std::move(*position));
  if (!recovered) return {};
  // With a full disk it opens nevertheless, to be read; the next append tries again.
  if (auto up = take_up(); !up && up.refusal().code != Errc::exhausted) return up;
  return {};
}

Result<JournaledLog::Pending> JournaledLog::recover(const LmdbLog& store, const std::vector<std::string>& entries) {
  Pending pending{{}, store.hard_state(), {}, {}};
  LogPosition last = store.last_position();
  for (const std::string& entry : entries) {
    auto group = decode_group(last, entry);
    if (!group)
      return Refusal{
          Errc::fault,
          "the journal does not continue after record " + std::to_string(last.index.value()) +
              " of the event log; restore both from a backup, or remove this manager from the swarm and join it again"};
    if (group->hard_state) pending.hard_state = std::move(*group->hard_state);
    for (RecordPtr& record : group->records) pending.records.push_back(std::move(record));
    for (const Payload& payload : group->payloads) pending.payloads[payload.digest()] = {0, payload};
    if (!group->records.empty()) last = position_of(*pending.records.back());
  }
  return pending;
}

void JournaledLog::close() {
  if (refused_) return;
  const std::lock_guard writing{writing_};
  if (!halted_) {
    halted_ = Refusal{Errc::unavailable, "the event log is closed"};
    const std::lock_guard lock{mutex_};
    closing_ = true;
  }
  (void)take_up();  // what the store refuses stays in the journal
  for (const std::string& digest : std::exchange(erasures_due_, {})) (void)erase_now(digest);
}

// ---- writing -------------------------------------------------------------------------------------------------------

Result<void> JournaledLog::append(const AppendGroup& group) {
  const std::lock_guard writing{writing_};
  if (halted_) return *halted_;
  Result<void> appended = append_now(group);
  if (!group.payloads.empty()) OPENSSL_cleanse(content_.data(), content_.size());
  if (appended && !erasures_due_.empty())
    for (const std::string& digest : std::exchange(erasures_due_, {})) (void)erase_now(digest);
  return appended;
}

Result<void> JournaledLog::append_now(const AppendGroup& group) {
  if (group.restart_after || group.truncate_from) return append_straight(group);
  if (!group.payloads.empty() && (!store_->journal().has_payloads || !has_room_to_settle(directory_)))
    return append_straight(group);
  if (auto fit = check_group(group); !fit) return fit;
  encode_group(group, last_position(), content_);
  if (content_.size() > Journal::kContentMax) return append_straight(group);
  if (is_due() || !journal_->has_room(content_.size())) {
    if (auto up = take_up(); !up) return up;
  }
  return append_journaled(group);
}

Result<void> JournaledLog::append_journaled(const AppendGroup& group) {
  if (auto written = journal_->append(content_, !group.payloads.empty()); !written) {
    halted_ = Refusal{Errc::fault, written.refusal().text + "; check the disk, then restart"};
    return *halted_;
  }
  {
    const std::lock_guard lock{mutex_};
    pending_.records.insert(pending_.records.end(), group.records.begin(), group.records.end());
    if (group.hard_state) pending_.hard_state = *group.hard_state;
    pending_.mark = journal_->mark();
    for (const Payload& payload : group.payloads) pending_.payloads[payload.digest()] = {pending_.mark.number, payload};
  }
  note_position();
  return {};
}

Result<void> JournaledLog::erase_payload(const std::string& digest) {
  const std::lock_guard writing{writing_};
  return erase_now(digest);
}

// The journal first: once the store lacks the payload, nothing shows that it has still to be erased.
Result<void> JournaledLog::erase_now(const std::string& digest) {
  std::unique_lock lock{mutex_};
  const bool needs_journal = due_ || pending_.payloads.contains(digest);
  lock.unlock();
  Result<void> wiped = needs_journal ? take_up() : Result<void>{};
  if (wiped) wiped = journal_->wipe();
  if (!wiped) erasures_due_.insert(digest);
  const Result<void> erased = store_->erase_payload(digest);
  return wiped ? erased : wiped;
}

Result<void> JournaledLog::append_straight(const AppendGroup& group) {
  if (group.restart_after || group.truncate_from) {
    if (auto up = take_up(); !up) return up;
    if (position_)
      if (auto cleared = position_->clear(hard_state()); !cleared) return cleared;
  }
  const std::lock_guard moving{moving_};
  const Result<void> put = take_up_with(group);
  if (put) note_position();
  return put;
}

void JournaledLog::note_position() {
  if (position_) position_->note(last_position(), hard_state());
}

Result<void> JournaledLog::take_up() {
  const std::lock_guard moving{moving_};
  return take_up_with({});
}

// In one transaction, so that what is pending costs a group that goes straight to the store no flush of its own.
Result<void> JournaledLog::take_up_with(const AppendGroup& more) {
  std::unique_lock lock{mutex_};
  const Journal::Mark upto = pending_.mark;
  const JournalMark noted = store_->journal();
  const JournalMark mark{!closing_, upto.number, !closing_ && (noted.has_payloads || !more.payloads.empty())};
  const std::size_t count = pending_.records.size();
  const bool behind = mark != noted;
  AppendGroup all;
  if (behind) {
    all = more;
    all.records.insert(all.records.begin(), pending_.records.begin(), pending_.records.end());
    for (const auto& [digest, entry] : pending_.payloads) all.payloads.push_back(entry.second);
    if (!all.hard_state) all.hard_state = pending_.hard_state;
  }
  lock.unlock();
  const Result<void> put = store_->append(behind ? all : more, mark);
  lock.lock();
  due_ = behind && !put;
  if (!put) return put;
  pending_.records.erase(pending_.records.begin(), pending_.records.begin() + static_cast<std::ptrdiff_t>(count));
  std::erase_if(pending_.payloads, [&upto](const auto& each) { return each.second.first <= upto.number; });
  if (more.hard_state) pending_.hard_state = *more.hard_state;
  journal_->release(upto);
  return {};
}

bool JournaledLog::is_due() const {
  const std::lock_guard lock{mutex_};
  return due_;
}

bool JournaledLog::unsettled() const {
  const std::lock_guard lock{mutex_};
  return journal_->used_up_to(pending_.mark) >= kSettleBytes;
}

Result<void> JournaledLog::drop_before(LogIndex first) {
  if (auto up = take_up(); !up) return up;
  return store_->drop_before(first);
}

// The erasure itself goes into the store first, so that a reader of the store alone finds it.
Result<void> JournaledLog::erase_records(std::span<const LogIndex> records, LogIndex by) {
  if (auto up = store_->last() < by ? take_up() : Result<void>{}; !up) return up;
  return store_->erase_records(records, by);
}

// The store first: it refuses as long as a backup reads it, and appends wait while the journal is cleared.
Result<void> JournaledLog::scrub() {
  if (auto scrubbed = store_->scrub(); !scrubbed) return scrubbed;
  const std::lock_guard writing{writing_};
  if (halted_) return *halted_;
  if (auto up = take_up(); !up) return up;
  if (journal_->used() > 0) return Refusal{Errc::unavailable, "the journal is in use"};
  std::string{}.swap(content_);
  return journal_->clear();
}

Result<void> JournaledLog::verify_files() const {
  if (auto there = store_->verify_files(); !there) return there;
  return journal_->check_in_place();
}

Result<void> JournaledLog::check_in_place() const {
  if (auto there = store_->check_in_place(); !there) return there;
  return journal_->check_in_place();
}

Result<void> JournaledLog::copy_to(const std::string& directory) {
  return store_->copy_to(directory, [this] { return take_up(); });
}

// ---- reading: what is pending first; what has left it by then is in the store
// ------------------------------------------

std::vector<RecordPtr> JournaledLog::pending_from(LogIndex from, std::size_t records_max) const {
  const std::lock_guard lock{mutex_};
  const auto& records = pending_.records;
  if (records.empty() || from.value() < records.front()->index()) return {};
  const std::size_t skipped = std::min<std::size_t>(from.value() - records.front()->index(), records.size());
  const auto first = records.begin() + static_cast<std::ptrdiff_t>(skipped);
  return {first, first + static_cast<std::ptrdiff_t>(std::min(records_max, records.size() - skipped))};
}

Result<Payload> JournaledLog::payload(const std::string& digest) const {
  {
    const std::lock_guard lock{mutex_};
    if (const auto found = pending_.payloads.find(digest); found != pending_.payloads.end())
      return found->second.second;
  }
  return store_->payload(digest);
}

std::vector<std::string> JournaledLog::pending_digests() const {
  const std::lock_guard lock{mutex_};
  std::vector<std::string> digests;
  for (const auto& [digest, entry] : pending_.payloads) digests.push_back(digest);
  return digests;
}

Result<std::vector<std::string>> JournaledLog::payload_digests() const {
  const std::vector<std::string> pending = pending_digests();
  auto digests = store_->payload_digests();
  if (digests) digests->insert(digests->end(), pending.begin(), pending.end());
  return digests;
}

std::size_t JournaledLog::payloads_in_journal() const {
  std::vector<std::string> digests = pending_digests();
  std::erase_if(digests, [this](const std::string& digest) { return bool{store_->payload(digest)}; });
  return digests.size();
}

LogPosition JournaledLog::last_position() const {
  {
    const std::lock_guard lock{mutex_};
    if (!pending_.records.empty()) return position_of(*pending_.records.back());
  }
  return store_->last_position();
}

LogIndex JournaledLog::last() const { return last_position().index; }
Term JournaledLog::last_term() const { return last_position().term; }
std::string JournaledLog::last_digest() const { return last_position().digest; }

HardState JournaledLog::hard_state() const {
  const std::lock_guard lock{mutex_};
  return pending_.hard_state;
}

Result<std::vector<RecordPtr>> JournaledLog::read(LogIndex from, ReadBounds bounds) const {
  std::vector<RecordPtr> records = pending_from(from, std::max<std::size_t>(bounds.records_max, 1));
  if (records.empty()) return store_->read(from, bounds);
  std::size_t bytes = records.front()->ByteSizeLong();
  std::size_t fit = 1;
  while (fit < records.size() && (bytes += records[fit]->ByteSizeLong()) <= bounds.bytes_max) ++fit;
  records.resize(fit);
  return records;
}

Result<std::size_t> JournaledLog::scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const {
  return pending_from(from, 1).empty() ? store_->scan(from, bounds, visit) : EventLog::scan(from, bounds, visit);
}

Result<Term> JournaledLog::term_at(LogIndex index) const {
  if (const auto records = pending_from(index, 1); !records.empty()) return Term{records.front()->term()};
  return store_->term_at(index);
}

Result<LogIndex> JournaledLog::index_at(std::int64_t at_ns) const {
  {
    const std::lock_guard lock{mutex_};
    const auto after =
        std::ranges::upper_bound(pending_.records, at_ns, {}, [](const RecordPtr& r) { return r->at_ns(); });
    if (after != pending_.records.begin()) return LogIndex{(*std::prev(after))->index()};
  }
  return store_->index_at(at_ns);
}

}  // namespace skein
