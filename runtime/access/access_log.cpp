#include "runtime/access/access_log.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "events/base/text_encoding.h"
#include "events/domain/access.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kAnswerTime{10};
constexpr std::chrono::seconds kDroppedEvery{1};  // between reports that have nothing but a count
constexpr std::int64_t kStrangerAgainAfter_ns = 60'000'000'000;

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
  add("program", what.program());
  add("refused", what.refusal());
  return text;
}

AccessLog::AccessLog(const Clock& clock) : clock_{clock}, thread_{[this] { run(); }} {}

AccessLog::~AccessLog() { stop(); }

void AccessLog::stop() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.join();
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
  {
    const std::lock_guard lock{mutex_};
    const bool is_refused = !access.access().refusal().empty();
    plan::TokenBucket& budget = is_refused ? refusals_ : kind == AccessKind::read ? reads_ : changes_;
    if (!enqueue(caller, std::move(access), budget)) count_dropped();
  }
  wake_.notify_all();
}

// Those beyond the budget are counted in the next access of a stranger: a count of its own would be a record, too.
void AccessLog::note_stranger(const std::string& address, NodeAccess access) {
  if (level_ == AccessLevel::off) return;
  {
    const std::int64_t now_ns = steady_now_ns();
    const std::string key = access.access().action() + " " + address;
    const std::lock_guard lock{mutex_};
    std::erase_if(strangers_noted_,
                  [now_ns](const auto& each) { return now_ns - each.second >= kStrangerAgainAfter_ns; });
    if (strangers_noted_.contains(key)) return;
    if (strangers_dropped_ > 0)
      access.mutable_access()->add_options(fmt::format("refusals of other addresses={}", strangers_dropped_));
    ++strangers_dropped_;
    if (!enqueue({"client at " + address, "TLS"}, std::move(access), strangers_)) return;
    strangers_dropped_ = 0;
    strangers_noted_.emplace(key, now_ns);
  }
  wake_.notify_all();
}

// ---- bringing it into the log --------------------------------------------------------------------------------------

void AccessLog::run() {
  std::unique_lock lock{mutex_};
  const auto has_news = [this] { return !waiting_.empty() || dropped_.count() > 0; };
  for (;;) {
    wake_.wait(lock, [&] { return stopping_ || has_news(); });
    if (stopping_ || !send_) {
      write_down(lock);
      if (stopping_) return;
    } else {
      send_some(lock);
    }
    if (waiting_.empty() && dropped_.count() > 0)
      wake_.wait_for(lock, kDroppedEvery, [this] { return stopping_ || !waiting_.empty(); });
  }
}

void AccessLog::write_down(std::unique_lock<std::mutex>& lock) {
  const std::deque<Noted> noted = std::exchange(waiting_, {});
  const std::uint64_t dropped = std::exchange(dropped_, {}).count();
  report_.reset();
  lock.unlock();
  for (const Noted& each : noted) spdlog::info("access: noted {}", access_text(each.caller, each.access));
  if (dropped > 0) spdlog::warn("access: too many to log, some were dropped count={}", dropped);
  lock.lock();
}

std::shared_ptr<const wire::AccessReport> AccessLog::next_report() {
  auto report = std::make_shared<wire::AccessReport>();
  report->set_id(std::to_string(clock_.now().ns) + "." + std::to_string(++reports_));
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

void AccessLog::send_some(std::unique_lock<std::mutex>& lock) {
  if (!report_) {
    report_ = next_report();
    answered_ = false;
  }
  const auto report = report_;
  again_ = false;
  lock.unlock();
  {
    const std::lock_guard sending{sending_};
    lock.lock();
    const Send send = send_;  // may be another one by now
    lock.unlock();
    if (send) send(report);
  }
  lock.lock();
  wake_.wait_for(lock, kAnswerTime, [this] { return answered_ || again_ || stopping_; });
  if (!answered_) return;  // it is sent again
  waiting_.erase(waiting_.begin(), waiting_.begin() + report->what().accesses_size());
  const std::uint64_t told = report->what().dropped().count();
  if (told == dropped_.count())
    dropped_.Clear();
  else
    dropped_.set_count(dropped_.count() - told);
  report_.reset();
}

// ---- from the leader -----------------------------------------------------------------------------------------------

void AccessLog::report_to(Send send) {
  {
    const std::lock_guard sending{sending_};  // the one before is not under way any more
    const std::lock_guard lock{mutex_};
    send_ = std::move(send);
    again_ = true;
    if (!send_) tokens_.clear();
  }
  wake_.notify_all();
}

void AccessLog::session_opened() {
  {
    const std::lock_guard lock{mutex_};
    again_ = true;
  }
  wake_.notify_all();
}

void AccessLog::logged(const std::string& report_id) {
  {
    const std::lock_guard lock{mutex_};
    if (!report_ || report_id != report_->id()) return;
    answered_ = true;
  }
  wake_.notify_all();
}

void AccessLog::tokens_are(std::vector<AccessToken> tokens) {
  const std::lock_guard lock{mutex_};
  tokens_ = std::move(tokens);
}

Result<std::string> AccessLog::reader_of(const std::string& token) const {
  const std::string digest = access::token_digest(token);
  const std::int64_t now_ns = clock_.now().ns;
  const std::lock_guard lock{mutex_};
  const auto found = std::ranges::find(tokens_, digest, [](const AccessToken& each) { return each.digest(); });
  if (found == tokens_.end()) return Refusal{Errc::unauthenticated, "this token is not known, or was removed"};
  if (found->expires_at_ns() != 0 && found->expires_at_ns() <= now_ns)
    return Refusal{Errc::unauthenticated, "the token of " + found->name() + " has expired"};
  return found->name();
}

}  // namespace skein
