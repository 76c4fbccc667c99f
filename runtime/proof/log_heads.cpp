#include "runtime/proof/log_heads.h"

#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "events/base/epoch.h"
#include "events/base/files.h"
#include "events/proof/witness_signatures.h"
#include "runtime/proof/chain_check.h"
#include "runtime/proof/dropped_heads.h"
#include "runtime/proof/log_check.h"
#include "runtime/proof/log_repair.h"
#include "runtime/proof/needed_payloads.h"
#include "runtime/proof/running_log_check.h"
#include "runtime/proof/stopped_log.h"
#include "runtime/wire/heads/head_client.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kLook{30};           // how often a manager checks whether a head is due
constexpr std::chrono::seconds kCatchUp{3};         // time to receive records that the other manager has committed
constexpr std::chrono::seconds kTreeWait{60};       // for callers on this manager
constexpr std::chrono::seconds kTreeWaitOfPeer{2};  // for other managers, which wait only a few seconds in total
constexpr std::chrono::seconds kWitnessWait{5};     // of a caller, for the signatures of witnesses
constexpr const char* kWitnessedFile = "/witnessed";
constexpr std::size_t kRecordsMax = 1000;  // in one claim
constexpr std::size_t kOlderMax = 100;     // with which one claim can be compared
constexpr int kLowestPriority = 19;
constexpr ReadBounds kCopyBounds{1000, 4 * 1024 * 1024};  // that another manager gets at once

const Refusal kHeadsNeedManager{Errc::unavailable, "this node is not a manager"};

LogIndex committed(Gateway& gateway) {
  LogIndex index;
  gateway.read([&index](const View& view) { index = view.index(); });
  return index;
}

Refusal other_history(const std::string& manager) {
  return {Errc::conflict, "the event log of manager " + manager +
                              " is not the one that was signed: it was changed, here or there; compare them with "
                              "\"skein log verify\" on each manager"};
}

Refusal too_much() {
  return {Errc::invalid, "a claim holds " + std::to_string(kRecordsMax) + " records and compares " +
                             std::to_string(kOlderMax) + " heads at most"};
}

Result<NoteKey> good_key(const std::string& name, const std::string& text, const wire::Cosignature& signature) {
  Result<NoteKey> key = NoteKey::parse(signature.key());
  const Result<SignedNote> note = SignedNote::parse(text + "\n" + signature.line());
  if (!key || !note || key->name != name || key->kind != SignatureKind::cosignature || note->signatures.size() != 1 ||
      vouches(*key, *note) != Vouching::good)
    return Refusal{Errc::fault, "its signature is not valid"};
  return key;
}

// The daemon has checked them with its other settings.
std::vector<NoteKey> witness_keys_in(const HeadSettings& settings) {
  const Result<std::vector<NoteKey>> keys = parse_witness_keys(settings.witness_keys);
  return keys ? *keys : std::vector<NoteKey>{};
}

}  // namespace

LogHeads::LogHeads(Parts parts)
    : parts_{std::move(parts)},
      origin_{origin_of_log(parts_.cluster_id)},
      signer_{parts_.key.bytes()},
      tree_{parts_.log, parts_.segments, leaves_from_archive(parts_.gateway)},
      sender_{parts_.settings.urls, witness_keys_in(parts_.settings),
              [this](std::uint64_t old, std::uint64_t size) { return tree_.consistency(old, size); }},
      progress_{Progress{.witnessed = read_text(parts_.directory + kWitnessedFile)}} {}

void LogHeads::begin() {
  head_due_ = std::chrono::steady_clock::now() + kLook;
  background_.post([this] { run(); });
}

void LogHeads::stop() {
  gate_.refuse();
  background_.close();
  progress_.set({.stopped = true});
  gate_.close();
  maker_.close();
}

// ---- periodic heads ------------------------------------------------------------------------------------------------

void LogHeads::run() {
  const auto begun = std::chrono::steady_clock::now();
  background_.post_after(kLook, [this] { run(); });
  const std::shared_ptr<Gateway> manager = running_gateway();
  const Result<void> made = manager ? make_tree(*manager) : kHeadsNeedManager;
  if (!made && made.refusal().code != Errc::unavailable)
    spdlog::error("heads: cannot build the hash tree of the log error={:?}", made.refusal().text);
  if (Progress progress = *progress_.get(); made && !std::exchange(progress.has_tree, true))
    progress_.set(std::move(progress));
  if (made && parts_.settings.interval.count() > 0 && std::chrono::steady_clock::now() >= head_due_) {
    look();
    head_due_ = begun + parts_.settings.interval;
  }
  send_out();
}

void LogHeads::send_out() {
  const std::shared_ptr<const Made> newest = to_send_.get();
  if (newest == sent_ || gate_.is_closed()) return;
  const bool all_witnesses = sender_.send(HeadSender::To::witnesses, newest->head, newest->signed_head.checkpoint);
  const std::string lines = sender_.cosignatures(newest->head);
  keep_witnessed(*newest, lines);
  const bool all_webhooks =
      sender_.send(HeadSender::To::webhooks, newest->head, newest->signed_head.checkpoint + lines);
  if (all_witnesses && all_webhooks) sent_ = newest;
}

void LogHeads::keep_witnessed(const Made& made, const std::string& lines) {
  Progress progress = *progress_.get();
  const std::string note = Checkpoint{origin_, made.head}.text() + "\n" + lines;
  const bool is_new = !lines.empty() && note != progress.witnessed;
  Result<void> kept = is_new ? replace_file(parts_.directory + kWitnessedFile, note) : Result<void>{};
  if (is_new && kept && !parts_.settings.file.empty())
    kept = append_note(parts_.settings.file, made.signed_head.checkpoint + lines);
  if (!kept) spdlog::error("heads: cannot store the signatures of witnesses error={:?}", kept.refusal().text);
  if (is_new) progress.witnessed = note;
  progress.witnesses_asked = made.head.size;
  progress_.set(std::move(progress));
}

void LogHeads::add_witnessed(Made& made, std::chrono::seconds wait_at_most) {
  if (parts_.settings.witness_keys.empty() || parts_.settings.urls.empty()) return;
  const std::string text = Checkpoint{origin_, made.head}.text() + "\n";
  progress_.wait_until([&](const Progress& now) { return now.stopped || now.witnesses_asked >= made.head.size; },
                       std::chrono::steady_clock::now() + wait_at_most);
  const std::shared_ptr<const Progress> now = progress_.get();
  if (now->witnessed.starts_with(text)) made.signed_head.checkpoint += now->witnessed.substr(text.size());
}

Result<void> LogHeads::make_tree(Gateway& gateway) {
  const std::uint64_t size = committed(gateway).value();
  const Result<std::uint64_t> covered = tree_.covered();
  if (!covered) return covered.refusal();
  if (*covered + kSegmentRecords > size) return {};
  if (parts_.log->first() > LogIndex{*covered + 1}) return Refusal{Errc::unavailable, "older records are not here yet"};
  return on_scratch_thread([&] {
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kLowestPriority);
    const Result<void> sound = check_unread(LogIndex{size});
    return sound ? tree_.fill(size, [this] { return gate_.is_closed(); }) : sound;
  });
}

LogCheckOrder LogHeads::check_of(LogIndex first, LogIndex last) const {
  return {.directory = parts_.directory + "/log", .first = first, .last = last, .node_id = parts_.node_id};
}

// `watch`, which must outlive the result, and the end of this object.
LogWatch LogHeads::until_stopped(const LogWatch& watch) const {
  return {watch.progress, [this, &watch] { return gate_.is_closed() || (watch.stopped && watch.stopped()); }};
}

// Checks once the records that no stored root covers, in a separate process, which may crash (log_check.h).
Result<void> LogHeads::check_unread(LogIndex last) {
  const MutexLock lock{memory_mutex_};
  if (checked_) return {};
  const Result<std::uint64_t> covered = tree_.covered();
  if (!covered) return covered.refusal();
  const auto report = check_log(check_of(LogIndex{*covered + 1}, last), parts_.key, until_stopped({}));
  parts_.log->forget_ended_readers();
  checked_ = bool{report};
  return report ? Result<void>{} : report.refusal();
}

Result<void> LogHeads::wait_for_tree(std::chrono::seconds at_most) {
  const auto progress = progress_.wait_until([](const Progress& now) { return now.has_tree || now.stopped; },
                                             std::chrono::steady_clock::now() + at_most);
  if (gate_.is_closed()) return kHeadsNeedManager;
  if (progress) return {};
  return Refusal{Errc::unavailable,
                 "manager " + parts_.node_id +
                     " has no hash tree of its log yet; if it cannot build one, its daemon's log says why"};
}

// Only the leader makes heads periodically, and only if the log has grown.
void LogHeads::look() {
  const auto gateway = running_gateway();
  if (!gateway || !gateway->is_leader()) return;
  {
    const MutexLock lock{memory_mutex_};
    if (memory_ && !memory_->heads().empty() && memory_->heads().back().size >= committed(*gateway).value()) return;
  }
  if (const Result<Made> made = make(); !made)
    spdlog::log(made.refusal().code == Errc::unavailable ? spdlog::level::warn : spdlog::level::err,
                "heads: cannot sign the head of the log error={:?}", made.refusal().text);
}

// ---- signing -------------------------------------------------------------------------------------------------------

std::string LogHeads::cosignature(const std::string& text) const {
  return signer_.cosign(cosigner_name(origin_, parts_.node_id), text, parts_.clock.now().ns / kSecondNs);
}

// The log must always begin with the records that this manager has signed, even if somebody has the log's data key.
Result<void> LogHeads::check_memory(LogIndex committed) {
  const Result<Term> term = parts_.log->term_at(committed);
  if (!term) return term.refusal();
  if (!memory_ || memory_->epoch() != epoch_of(*term)) memory_.emplace(parts_.directory, epoch_of(*term));
  if (memory_->heads().empty()) return {};
  const TreeHead last = memory_->heads().back();
  if (last.size > committed.value())
    return Refusal{Errc::unavailable, "manager " + parts_.node_id + " has signed a head of " +
                                          std::to_string(last.size) + " records and has " +
                                          std::to_string(committed.value()) + " of them"};
  const Result<TreeHead> now = tree_.head(last.size);
  if (!now && now.refusal().code == Errc::not_found) return {};  // its records were dropped while this one was away
  if (!now) return now.refusal();
  if (*now == last) return {};
  spdlog::error("heads: the event log was changed: its first {} records are not those that this manager signed",
                last.size);
  return Refusal{Errc::conflict, "the event log of manager " + parts_.node_id + " was changed: its first " +
                                     std::to_string(last.size) + " records are not those that it signed"};
}

Result<LogHeads::Made> LogHeads::make() {
  return maker_.call([this] { return make_in_turn(); });
}

Result<LogHeads::Made> LogHeads::last_made() {
  return maker_.call([this] { return last_made_in_turn(); });
}

Result<LogHeads::Made> LogHeads::make_in_turn() {
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  if (Result<void> ready = wait_for_tree(kTreeWait); !ready) return ready.refusal();
  if (Result<void> fresh = gateway->barrier(); !fresh) return fresh.refusal();
  const LogIndex last = committed(*gateway);
  if (Result<void> sound = check_unread(last); !sound) return sound.refusal();
  const Result<TreeHead> head = tree_.head(last.value());
  if (!head) return head.refusal();
  const std::string text = Checkpoint{origin_, *head}.text();
  Made made{*head, {text + "\n" + signer_.sign(origin_, text), {}, 0}};
  {
    const MutexLock lock{memory_mutex_};
    if (Result<void> same = check_memory(last); !same) return same.refusal();
  }
  if (Result<void> gathered = gather(text, *gateway, made); !gathered) return gathered.refusal();
  const MutexLock lock{memory_mutex_};
  Result<void> kept = memory_->add(*head, made.signed_head.checkpoint);
  if (kept && !parts_.settings.file.empty()) kept = append_note(parts_.settings.file, made.signed_head.checkpoint);
  if (!kept) spdlog::error("heads: cannot store a signed head error={:?}", kept.refusal().text);
  last_ = made;
  if (!parts_.settings.urls.empty()) {
    to_send_.set(made);
    if (!is_send_posted_.exchange(true))
      background_.post([this] {
        is_send_posted_ = false;
        send_out();
      });
  }
  return made;
}

// A head that this manager has only confirmed has no signatures of others here: they are asked to repeat theirs, which
// they do not store again.
Result<LogHeads::Made> LogHeads::last_made_in_turn() {
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  if (Result<void> ready = wait_for_tree(kTreeWait); !ready) return ready.refusal();
  const LogIndex committed_now = committed(*gateway);
  if (Result<void> sound = check_unread(committed_now); !sound) return sound.refusal();
  TreeHead newest;
  {
    const MutexLock lock{memory_mutex_};
    if (Result<void> same = check_memory(committed_now); !same) return same.refusal();
    if (memory_->heads().empty()) return Refusal{Errc::not_found, "the managers have not signed the log yet"};
    newest = memory_->heads().back();
  }
  if (last_ && last_->head == newest) return *last_;
  const std::string text = Checkpoint{origin_, newest}.text();
  Made made{newest, {text + "\n" + signer_.sign(origin_, text), {}, 0}};
  if (Result<void> gathered = gather(text, *gateway, made); !gathered) return gathered.refusal();
  last_ = made;
  return made;
}

Result<wire::Cosignature> LogHeads::ask(const ManagerSeen& manager, const std::string& text) const {
  if (manager.node_id != parts_.node_id)
    return ask_cosignature(manager.addr, manager.node_id, *parts_.credentials(), text);
  wire::Cosignature own;
  own.set_line(cosignature(text));
  own.set_key(signer_.key(cosigner_name(origin_, parts_.node_id), SignatureKind::cosignature).text());
  return own;
}

Result<void> LogHeads::gather(const std::string& text, const Gateway& gateway, Made& made) const {
  const std::vector<ManagerSeen> managers = gateway.managers();
  std::vector<Result<wire::Cosignature>> answers(managers.size(), kHeadsNeedManager);
  run_in_parallel(managers.size(), [&](std::size_t i) { answers[i] = ask(managers[i], text); });
  SignedLogHead& head = made.signed_head;
  head.voters = static_cast<std::uint32_t>(managers.size());
  std::string missing;
  std::optional<Refusal> changed;
  for (std::size_t i = 0; i < managers.size(); ++i) {
    const Result<wire::Cosignature>& signature = answers[i];
    const Result<NoteKey> key =
        signature ? good_key(cosigner_name(origin_, managers[i].node_id), text, *signature) : signature.refusal();
    if (key) {
      head.checkpoint += signature->line();
      head.managers.push_back(key->text());
      continue;
    }
    if (key.refusal().code == Errc::conflict) changed = key.refusal();
    missing += "; " + managers[i].node_id + ": " + key.refusal().text;
  }
  if (changed) spdlog::error("heads: a manager refuses to sign error={:?}", changed->text);
  if (head.managers.size() > managers.size() / 2) return {};
  return Refusal{changed ? Errc::conflict : Errc::unavailable,
                 "only " + std::to_string(head.managers.size()) + " of " + std::to_string(managers.size()) +
                     " managers have signed the head of the log" + missing};
}

Result<wire::Cosignature> LogHeads::cosign(const std::string& text) {
  const Result<Checkpoint> checkpoint = Checkpoint::parse(text);
  if (!checkpoint) return checkpoint.refusal();
  if (checkpoint->origin != origin_ || checkpoint->text() != text || checkpoint->head.size == 0)
    return invalid("this is not a head of this swarm's log");
  const Gate::Pass pass = gate_.enter();
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  if (Result<void> ready = wait_for_tree(kTreeWaitOfPeer); !ready) return ready.refusal();
  const LogIndex last{checkpoint->head.size};
  const auto here = gateway->tail(std::max(last, gateway->first_index()))->next(kCatchUp);
  if (!here) return here.refusal();
  if (here->empty()) return Refusal{Errc::unavailable, "the log of manager " + parts_.node_id + " lags behind"};
  if (Result<void> sound = check_unread(last); !sound) return sound.refusal();
  const Result<TreeHead> own = tree_.head(last.value());
  if (!own) return own.refusal();
  const MutexLock lock{memory_mutex_};
  if (Result<void> same = check_memory(committed(*gateway)); !same) return same.refusal();
  if (*own != checkpoint->head) return other_history(parts_.node_id);
  wire::Cosignature signature = *ask({parts_.node_id, {}}, text);
  if (Result<void> kept = memory_->add(checkpoint->head, text + "\n" + signature.line()); !kept) return kept.refusal();
  return signature;
}

Result<SignedLogHead> LogHeads::sign_head() {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return kHeadsNeedManager;
  Result<Made> made = make();
  if (!made) return made.refusal();
  add_witnessed(*made, kWitnessWait);
  return std::move(made->signed_head);
}

Result<SignedLogHead> LogHeads::last_head() {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return kHeadsNeedManager;
  Result<Made> made = last_made();
  if (!made) return made.refusal();
  add_witnessed(*made, std::chrono::seconds{0});
  return std::move(made->signed_head);
}

std::vector<std::uint64_t> LogHeads::signed_sizes() {
  const MutexLock lock{memory_mutex_};
  return signed_sizes_in(parts_.directory);
}

// ---- verifying -----------------------------------------------------------------------------------------------------

Result<VerifiedLog> LogHeads::verify(bool deep, const LogWatch& watch) {
  return repeat_if_dropped(*parts_.log, [&] { return verify_once(deep, watch); });
}

Result<VerifiedLog> LogHeads::verify_once(bool deep, const LogWatch& watch) {
  const Gate::Pass pass = gate_.enter();
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  if (Result<void> there = parts_.log->check_in_place(); !there) return there.refusal();
  const LogIndex first = parts_.log->first(),
                 last = std::max(committed(*gateway), last_signed_record(parts_.directory, *parts_.log));
  LogCheckOrder all = check_of(first, last);
  all.deep = deep;
  const Result<LogCheckReport> report = check_running_log(*parts_.log, all, parts_.key, until_stopped(watch));
  parts_.log->forget_ended_readers();
  if (!report && report.refusal().code == Errc::fault)
    (void)check_needed_payloads(*parts_.log, *gateway);  // starts their repair
  if (!report) return report.refusal();
  if (report->last < last)  // the remaining records were only in the journal
    if (const auto rest = verify_range(*parts_.log, {next(report->last), last}, {}); !rest) return rest.refusal();
  if (Result<void> whole = deep ? check_needed_payloads(*parts_.log, *gateway) : Result<void>{}; !whole)
    return whole.refusal();
  if (wait_for_tree(kTreeWait)) {
    const MutexLock lock{memory_mutex_};
    checked_ = true;
    if (Result<void> same = check_memory(last); !same) return same.refusal();
  }
  const std::uint64_t payloads = deep ? report->payloads + parts_.log->payloads_in_journal() : 0;
  return VerifiedLog{last.value() - prev(first).value(), payloads, report->snapshots};
}

// ---- repairing -----------------------------------------------------------------------------------------------------

Result<HistoryPiece> LogHeads::copy(LogIndex upto) {
  const Gate::Pass pass = gate_.enter();
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  if (upto > committed(*gateway)) return Refusal{Errc::not_found, "that record is not committed here"};
  return records_upto(*parts_.log, upto, kCopyBounds);
}

Result<HistoryPiece> LogHeads::copy_from_others(const Gateway& gateway, LogIndex upto) const {
  std::string reasons;
  for (const ManagerSeen& manager : gateway.managers()) {
    if (manager.node_id == parts_.node_id) continue;
    Result<HistoryPiece> piece = ask_copies(manager.addr, manager.node_id, *parts_.credentials(), upto);
    if (piece) return piece;
    reasons += "; " + manager.node_id + ": " + piece.refusal().text;
  }
  return Refusal{Errc::unavailable,
                 "no other manager has a copy of the damaged record " + std::to_string(upto.value()) + reasons};
}

Result<std::uint64_t> LogHeads::repair(const LogWatch& watch) {
  const Gate::Pass pass = gate_.enter();
  const std::shared_ptr<Gateway> gateway = running_gateway();
  if (!gateway) return kHeadsNeedManager;
  const LogWatch both = until_stopped(watch);
  const auto damaged = find_damage(check_of(parts_.log->first(), committed(*gateway)), parts_.key, both);
  parts_.log->forget_ended_readers();
  if (!damaged) return damaged.refusal();
  return repair_log(
      *parts_.log, *damaged, [&](LogIndex upto) { return copy_from_others(*gateway, upto); }, both);
}

// ---- claims --------------------------------------------------------------------------------------------------------

Result<Claim> LogHeads::prove(const std::vector<LogIndex>& records, const std::vector<std::uint64_t>& older) {
  if (records.size() > kRecordsMax || older.size() > kOlderMax) return too_much();
  const Gate::Pass pass = gate_.enter();
  if (!pass) return kHeadsNeedManager;
  Result<Made> made = make();
  if (made) add_witnessed(*made, kWitnessWait);
  return made ? claim_by(*made, records, older) : made.refusal();
}

Result<Claim> LogHeads::prove_by_last_head(const std::vector<LogIndex>& records) {
  if (records.size() > kRecordsMax) return too_much();
  const Gate::Pass pass = gate_.enter();
  if (!pass) return kHeadsNeedManager;
  Result<Made> made = last_made();
  if (made) add_witnessed(*made, std::chrono::seconds{0});
  return made ? claim_by(*made, records, {}) : made.refusal();
}

}  // namespace skein
