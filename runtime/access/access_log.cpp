#include "runtime/access/access_log.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "events/domain/access.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAnswerTime{10};
constexpr std::chrono::seconds kDroppedEvery{1};  // between reports that have nothing but a count
constexpr std::int64_t kUnauthenticatedAgainAfter_ns = 60'000'000'000;
constexpr std::int64_t kReaderAgainAfter_ns = 3'600'000'000'000;
constexpr std::size_t kReadersMax = 4096;

bool is_same(const Caller& a, const Caller& b) {
  return a.principal == b.principal && a.via == b.via && a.reason == b.reason && a.acting_as == b.acting_as;
}

std::int64_t steady_now_ns() {
  return std::chrono::nanoseconds{std::chrono::steady_clock::now().time_since_epoch()}.count();
}

}  // namespace

AccessLevel access_level(const std::string& word) {
  if (word == "off") return AccessLevel::off;
  return word == "all" ? AccessLevel::all : AccessLevel::changes;
}

std::string access_text(const Caller& caller, const NodeAccess& access) {
  const AccessLogged& what = access.access();
  std::string text = fmt::format("action={:?} principal={:?} via={:?}", what.action(), caller.principal, caller.via);
  const auto add = [&text](const char* key, const std::string& value) {
    if (!value.empty()) text += fmt::format(" {}={:?}", key, value);
  };
  add("as", caller.acting_as);
  add("reason", caller.reason);
  add("name", what.name());
  add("image", what.image());
  for (const std::string& mount : what.mounts()) add("mount", mount);
  for (const std::string& option : what.options()) add("option", option);
  // `docker exec db PASSWORD=x psql` names no program.
  const auto is_of_path = [](char c) { return is_alphanumeric(c) || std::string_view{"/._-+"}.contains(c); };
  add("program", std::ranges::all_of(what.program(), is_of_path) ? what.program() : "hidden");
  add("refused", what.refusal());
  return text;
}

void AccessLog::stop() {
  if (const Gate::Pass pass = posting_.enter())
    sender_.call([this] {
      stopping_ = true;
      send_ = nullptr;
    });
  posting_.close();
  sender_.close();
  write_down();
}

void AccessLog::post(WorkPool::Job job, std::chrono::milliseconds delay) {
  const Gate::Pass pass = posting_.enter();
  if (!pass) return;
  if (delay.count() == 0)
    sender_.post(std::move(job));
  else
    sender_.post_after(delay, std::move(job));
}

// ---- taking note ---------------------------------------------------------------------------------------------------

void AccessLog::count_dropped() {
  const std::int64_t now_ns = clock_.now().ns;
  if (dropped_.count() == 0) dropped_.set_since_ns(now_ns);
  dropped_.set_count(dropped_.count() + 1);
  dropped_.set_until_ns(now_ns);
}

// No two accesses have the same time: by it the leader recognizes a report (events/views/access_memory.h).
std::int64_t AccessLog::next_time_ns() {
  constexpr std::int64_t kSecond_ns = 1'000'000'000;
  const std::int64_t now_ns = clock_.now().ns;
  const bool is_taken = now_ns <= last_ns_ && last_ns_ - now_ns < kSecond_ns;  // else the clock was set back
  return last_ns_ = is_taken ? last_ns_ + 1 : now_ns;
}

// While no leader takes them, the other kinds leave half of the queue to changes.
bool AccessLog::enqueue(const Caller& caller, NodeAccess access, plan::TokenBucket& budget) {
  const std::size_t room = &budget == &changes_ ? kWaitingMax : kWaitingMax / 2;
  if (waiting_.size() >= room || !budget.take(1, steady_now_ns())) return false;
  *access.mutable_access() = access::bounded(std::move(*access.mutable_access()));
  access.set_id(bounded_text(access.id(), access::kTextMax));
  access.mutable_access()->set_at_ns(next_time_ns());
  waiting_.push_back({caller, std::move(access)});
  return true;
}

void AccessLog::note(const Caller& caller, NodeAccess access, AccessKind kind) {
  if (level_ == AccessLevel::off) return;
  const MutexLock lock{mutex_};
  const bool is_refused = !access.access().refusal().empty();
  plan::TokenBucket& budget = is_refused ? refusals_ : kind == AccessKind::read ? reads_ : changes_;
  if (!enqueue(caller, std::move(access), budget)) count_dropped();
  schedule();
}

void AccessLog::note_reader(const Caller& caller, const std::string& action) {
  {
    const std::int64_t now_ns = steady_now_ns();
    const MutexLock lock{mutex_};
    if (readers_noted_.size() > kReadersMax) readers_noted_.clear();
    const auto [at, is_new] = readers_noted_.try_emplace(action + " " + caller.principal, now_ns);
    if (!is_new && now_ns - at->second < kReaderAgainAfter_ns) return;
    at->second = now_ns;
  }
  NodeAccess access;
  access.mutable_access()->set_action(action);
  note(caller, std::move(access), AccessKind::read);
}

void AccessLog::note_repeated(const Caller& caller, NodeAccess access) {
  constexpr std::int64_t kAgainAfter_ns = 60'000'000'000;
  {
    const std::int64_t now_ns = steady_now_ns();
    const MutexLock lock{mutex_};
    if (repeated_noted_.size() > kReadersMax) repeated_noted_.clear();
    const std::string key = bounded_text(access.id(), access::kTextMax) + " " + access.access().action();
    const auto [at, is_new] = repeated_noted_.try_emplace(key + " " + caller.principal, now_ns);
    if (!is_new && now_ns - at->second < kAgainAfter_ns) return;
    at->second = now_ns;
  }
  note(caller, std::move(access), AccessKind::read);
}

// Those beyond the budget are counted in the next access of an unauthenticated client: a count of its own would be a
// record, too.
void AccessLog::note_unauthenticated(const std::string& address, NodeAccess access) {
  if (level_ == AccessLevel::off) return;
  const std::int64_t now_ns = steady_now_ns();
  const std::string key = access.access().action() + " " + address;
  const MutexLock lock{mutex_};
  std::erase_if(unauthenticated_noted_,
                [now_ns](const auto& each) { return now_ns - each.second >= kUnauthenticatedAgainAfter_ns; });
  if (unauthenticated_noted_.contains(key)) return;
  if (unauthenticated_dropped_ > 0)
    access.mutable_access()->add_options(fmt::format("refusals of other addresses={}", unauthenticated_dropped_));
  ++unauthenticated_dropped_;
  if (!enqueue({"client at " + address, "TLS"}, std::move(access), unauthenticated_)) return;
  unauthenticated_dropped_ = 0;
  unauthenticated_noted_.emplace(key, now_ns);
  schedule();
}

// ---- bringing it into the log --------------------------------------------------------------------------------------

void AccessLog::schedule() {
  if (busy_) return;
  if (!waiting_.empty()) {
    busy_ = true;
    post([this] { pass_on(); });
  } else if (dropped_.count() > 0 && !std::exchange(counting_, true)) {
    post([this] { pass_count_on(); }, kDroppedEvery);
  }
}

void AccessLog::pass_count_on() {
  {
    const MutexLock lock{mutex_};
    counting_ = false;
    if (dropped_.count() == 0 || std::exchange(busy_, true)) return;
  }
  pass_on();
}

void AccessLog::pass_on() {
  if (!send_) return write_down();
  report_ = next_report();
  send_report();
}

void AccessLog::write_down() {
  std::deque<Noted> noted;
  std::uint64_t dropped = 0;
  {
    const MutexLock lock{mutex_};
    noted.swap(waiting_);
    dropped = std::exchange(dropped_, {}).count();
    busy_ = false;
  }
  report_.reset();
  for (const Noted& each : noted) spdlog::info("access: noted {}", access_text(each.caller, each.access));
  if (dropped > 0) spdlog::warn("access: too many to log, some were dropped count={}", dropped);
}

std::shared_ptr<const wire::AccessReport> AccessLog::next_report() {
  auto report = std::make_shared<wire::AccessReport>();
  report->set_id(std::to_string(clock_.now().ns) + "." + std::to_string(++reports_));
  const MutexLock lock{mutex_};
  const Caller caller = waiting_.empty() ? Caller{"skein", "access log"} : waiting_.front().caller;
  report->set_principal(caller.principal);
  report->set_via(caller.via);
  report->set_reason(caller.reason);
  report->set_acting_as(caller.acting_as);
  for (const Noted& each : waiting_) {
    if (report->what().accesses_size() == access::kAccessesMax || !is_same(each.caller, caller)) break;
    *report->mutable_what()->add_accesses() = each.access;
  }
  if (dropped_.count() > 0) *report->mutable_what()->mutable_dropped() = dropped_;
  return report;
}

// Sends the report that is in progress, if there is one, and again if no answer comes.
void AccessLog::send_report() {
  if (!report_) return;
  if (!send_) return write_down();
  send_(report_);
  post(
      [this, sending = ++sendings_] {
        if (sending == sendings_) send_report();
      },
      kAnswerTime);
}

void AccessLog::finish_report() {
  const std::shared_ptr<const wire::AccessReport> report = std::exchange(report_, nullptr);
  const MutexLock lock{mutex_};
  waiting_.erase(waiting_.begin(), waiting_.begin() + report->what().accesses_size());
  const std::uint64_t reported = report->what().dropped().count();
  if (reported == dropped_.count())
    dropped_.Clear();
  else
    dropped_.set_count(dropped_.count() - reported);
  busy_ = false;
  schedule();
}

// ---- from the leader -----------------------------------------------------------------------------------------------

void AccessLog::report_to(Send send) {
  if (!send) tokens_.set({});
  if (const Gate::Pass pass = posting_.enter())
    sender_.call([&] {
      if (!stopping_) send_ = std::move(send);
      send_report();
    });
}

void AccessLog::session_opened() {
  post([this] { send_report(); });
}

void AccessLog::logged(const std::string& report_id) {
  post([this, report_id] {
    if (report_ && report_id == report_->id()) finish_report();
  });
}

void AccessLog::tokens_are(std::vector<AccessToken> tokens) { tokens_.set(std::move(tokens)); }

Result<AccessToken> AccessLog::reader_of(const std::string& token) const {
  const std::int64_t now_ns = clock_.now().ns;
  const auto tokens = tokens_.get();
  const AccessToken* const found = access::find_token(*tokens, token);
  if (found == nullptr) return Refusal{Errc::unauthenticated, "this token is not known, or was removed"};
  if (found->expires_at_ns() != 0 && found->expires_at_ns() <= now_ns)
    return Refusal{Errc::unauthenticated, "the token of " + found->name() + " has expired"};
  return *found;
}

}  // namespace skein
