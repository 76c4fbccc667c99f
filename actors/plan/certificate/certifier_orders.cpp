// The part of Certifier that deals with the authority: the account, the orders and the windows for renewal.
#include <algorithm>

#include "actors/plan/certificate/certifier.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kOrderAgeMax_ns = 48 * kAcmeHour_ns;  // an older one is given up at its next failure
constexpr std::int64_t kWindowPause_ns = 6 * kAcmeHour_ns;
constexpr std::int64_t kWildcardPause_ns = 5 * kSecondNs;

}  // namespace

std::uint64_t Certifier::call(const std::string& host, AcmeCall call) {
  call.now = now_;
  step_.calls.emplace_back(++last_ticket_, std::move(call));
  calls_.emplace(last_ticket_, host);
  return last_ticket_;
}

void Certifier::on_answer(std::uint64_t ticket, AcmeAnswer answer, WallTime now) {
  const auto called = calls_.extract(ticket);
  if (called.empty()) return;
  const std::string& host = called.mapped();
  due_.insert(host);
  if (ticket == account_ticket_) {
    account_ticket_ = 0;
    account_answer_ = std::move(answer);
  } else if (const auto running = running_.find(host); running != running_.end() && running->second.ticket == ticket) {
    running->second.attempt.on_answer(answer, now);
  } else if (const auto window = windows_.find(host); window != windows_.end() && window->second.ticket == ticket) {
    window->second.answer = std::move(answer);
  }
}

// Empty: nothing prevents it. REQUIRES: an authority is named.
std::string Certifier::why_not_ordered(const std::string& host) const {
  if (parts_.is_restored) {
    return "a restored backup orders no certificates; if it replaces its cluster, confirm that with \"docker swarm "
           "init --force-new-cluster\"";
  }
  if (is_address_host(host)) return "certificates are ordered only for names, not for addresses";
  if (host.starts_with("*.") && settings_.dns_program_for(host).empty())
    return "a wildcard needs the challenge dns-01; name a program for its zone in the setting acme.dns";
  return {};
}

// ---- the account ---------------------------------------------------------------------------------------------------

bool Certifier::has_account() const {
  const AcmeAccount& account = facts_.authority().account();
  return account.directory() == settings_.directory && !account.url().empty();
}

void Certifier::look_at_account() {
  const HttpAuthority& authority = facts_.authority();
  const AcmeAccount& account = authority.account();
  const bool is_urged = std::exchange(account_urged_, false) && !account.problem().imposed();
  if (settings_.directory.empty() || parts_.is_restored || (has_account() && account.email() == settings_.email)) {
    if (!account.has_problem()) return;
    AcmeAccount& cleared = *add_event(facts_.cluster().id()).mutable_acme_account_changed()->mutable_account();
    cleared = account;
    return cleared.clear_problem();
  }
  if (const std::optional<AcmeAnswer> answer = std::exchange(account_answer_, std::nullopt)) {
    if (!answer->error) return log_account(answer->url, answer->orders_url, std::nullopt);
    return log_account({}, {}, failure_of(*answer->error, answer->retry_after_ns, {}));
  }
  if (account_ticket_ != 0) return;
  const std::int64_t retry_ns = is_urged ? 0 : retry_time(account.problem(), settings_.digest, now_);
  if (retry_ns > now_.ns) return wake_at("", retry_ns);
  if (!authority.account_key_payload().empty()) return register_account();
  const Result<std::string> key = parts_.crypto.make_key();
  const Result<std::string> thumbprint = key ? parts_.crypto.thumbprint_of(*key) : key;
  if (!thumbprint) return log_account({}, {}, OrderFailure{thumbprint.refusal().text});
  AcmeKeyCreated& created = *add_event(facts_.cluster().id()).mutable_acme_key_created();
  created.set_key_payload(detach_into(step_.decision, *key, parts_.rng));
  created.set_thumbprint(*thumbprint);
}

// The key is in the log, and the authority knows an account by its key, so this may be repeated.
void Certifier::register_account() {
  Result<AcmeLogin> login = acme_login(settings_, facts_.authority(), parts_.read);
  if (!login) return log_account({}, {}, OrderFailure{login.refusal().text, true});
  if (!has_account()) {
    login->account_url.clear();
    if (const Result<void> bound = add_binding(settings_, parts_.read, *login); !bound)
      return log_account({}, {}, OrderFailure{bound.refusal().text, true});
  }
  account_ticket_ = call("", {.login = std::make_shared<const AcmeLogin>(std::move(*login))});
}

// An account whose email address cannot be changed stays in use.
void Certifier::log_account(const std::string& url, const std::string& orders_url,
                            const std::optional<OrderFailure>& failure) {
  const AcmeAccount& before = facts_.authority().account();
  AcmeAccount& account = *add_event(facts_.cluster().id()).mutable_acme_account_changed()->mutable_account();
  if (failure && !failure->account_gone && has_account()) account = before;
  account.set_directory(settings_.directory);
  if (failure) {
    *account.mutable_problem() = problem_after(before.problem(), *failure, settings_.digest, 0, now_);
    return;
  }
  account.set_url(url);
  account.set_orders_url(orders_url);
  account.set_email(settings_.email);
}

// ---- orders --------------------------------------------------------------------------------------------------------

bool Certifier::is_from_authority(const SiteCertificate& state) const {
  return state.facts().source() == CertificateFacts::AUTHORITY && state.facts().origin() == settings_.directory;
}

// Returns the warning to show.
std::string Certifier::look_at_order(const SiteCertificate& state) {
  const std::string& host = state.spec().name();
  const bool is_ours = has_account() && state.order().account_url() == facts_.authority().account().url();
  if (!has_account() || (state.has_order() && !is_ours)) {
    end_order(state);
    return {};
  }
  const bool is_current = is_from_authority(state) && state.renew_ns() > now_.ns;
  if (is_current && !state.renewal_requested() && !state.has_order()) {
    running_.erase(host);
    look_at_window(state);
    return {};
  }
  if (!running_.contains(host) && !state.has_order() && shares_wildcard(state)) return {};
  if (!running_.contains(host)) start_attempt(state);
  const auto running = running_.find(host);
  if (running == running_.end()) return state.has_problem() ? state.warning() : std::string{};
  advance(state, running->second);
  const OrderAttempt& attempt = running->second.attempt;
  const bool succeeded = attempt.chain() && !attempt.failure();
  std::string warning = attempt.needs_order() || attempt.failure() ? attempt.warning() : state.warning();
  if (attempt.chain() || attempt.failure()) running_.erase(running);
  return succeeded ? std::string{} : warning;
}

// Authorities limit the certificates of a domain. True: the host gets that of its wildcard, now or when it is issued.
bool Certifier::shares_wildcard(const SiteCertificate& state) {
  const std::string& host = state.spec().name();
  const std::string name = "*" + host.substr(std::min(host.find('.'), host.size()));
  const SiteCertificatePtr wildcard = facts_.certificate(name);
  const WantedHost wanted = facts_.wanted(name);
  if (name == host || wanted.services.empty() || !wanted.secret_name.empty() || !why_not_ordered(name).empty())
    return false;
  if (!wildcard || !is_from_authority(*wildcard) || wildcard->renew_ns() <= now_.ns) {
    if (wildcard && wildcard->has_problem()) return false;
    wake_at(host, now_.ns + kWildcardPause_ns);
    return true;
  }
  const Result<Payload> pem = parts_.read(wildcard->pem_payload());
  if (!pem) return false;
  RouteCertificatePem copy{pem->data(), wildcard->facts()};
  copy.facts.clear_renewal_id();
  install(state, std::move(copy));
  return true;
}

// 0: an order may begin.
std::int64_t Certifier::paced_until() {
  ordered_.erase(ordered_.begin(), ordered_.upper_bound(now_.ns - kOrderPeriod_ns));
  return ordered_.size() < kOrdersPerPeriod ? 0 : std::min(*ordered_.begin(), now_.ns) + kOrderPeriod_ns;
}

void Certifier::start_attempt(const SiteCertificate& state) {
  const std::string& host = state.spec().name();
  const std::int64_t retry_ns = std::max(retry_time(state.problem(), settings_.digest, now_),
                                         state.has_order() ? 0 : next_order_time(state, settings_.digest, now_));
  if (retry_ns > now_.ns) return wake_at(host, retry_ns);
  const bool renews = state.facts().source() == CertificateFacts::AUTHORITY;
  const Turn turn{state.has_order() ? 0 : (renews ? 1 : 2), host};
  if (running_.size() >= kAttemptsAtOnce || (!state.has_order() && paced_until() != 0))
    return void(waiting_.insert(turn));
  // A name and its wildcard have their proofs in one DNS record, which many programs replace rather than add to.
  const std::string twin = host.starts_with("*.") ? without_wildcard(host) : "*." + host;
  if (running_.contains(twin)) return wake_at(host, now_.ns + kSecondNs);
  waiting_.erase(turn);
  const HttpAuthority& authority = facts_.authority();
  Result<AcmeLogin> login = acme_login(settings_, authority, parts_.read);
  if (!login) return log_failure(state, {login.refusal().text});
  OrderAttempt::Start start{host,
                            std::make_shared<const AcmeLogin>(std::move(*login)),
                            authority.account_thumbprint(),
                            authority.account().orders_url(),
                            settings_.dns_program_for(host),
                            is_from_authority(state) ? state.facts().renewal_id() : std::string{},
                            state.has_order() ? std::optional{state.order()} : std::nullopt};
  running_.emplace(host, Running{OrderAttempt{std::move(start), now_}});
}

void Certifier::advance(const SiteCertificate& state, Running& running) {
  OrderAttempt& attempt = running.attempt;
  const std::string& host = state.spec().name();
  if (attempt.chain()) take_chain(state, attempt);
  if (!attempt.chain() && !attempt.failure() && log_progress(state, attempt)) return;
  std::optional<AcmeCall> next = attempt.take_call(now_);
  if (next && next->kind == AcmeCall::Kind::finalize) {
    const Result<Payload> key = parts_.read(state.order().key_payload());
    if (key) next->key_pem = key->data();
    if (!key) attempt.fail({"the key of the order cannot be read: " + key.refusal().text, true});
  }
  if (const std::optional<OrderFailure>& failure = attempt.failure()) return log_failure(state, *failure);
  if (next && next->kind == AcmeCall::Kind::probe_entries) next->addresses = facts_.entry_addresses(kEntriesProbed);
  if (next) running.ticket = call(host, std::move(*next));
  if (attempt.due_ns() != 0 && !attempt.chain()) wake_at(host, attempt.due_ns());
}

// True: the next call has to wait for a record.
bool Certifier::log_progress(const SiteCertificate& state, OrderAttempt& attempt) {
  if (!attempt.needs_order()) return false;
  if (!state.has_order()) {
    const Result<std::string> key = parts_.crypto.make_key();
    if (!key) attempt.fail({key.refusal().text});
    if (!key) return false;
    CertificateOrder& order = *add_event(state.id()).mutable_certificate_order_begun()->mutable_order();
    order.set_directory(settings_.directory);
    order.set_account_url(facts_.authority().account().url());
    order.set_key_payload(detach_into(step_.decision, *key, parts_.rng));
    order.set_begun_ns(now_.ns);
    ordered_.insert(now_.ns);
    return true;
  }
  if (state.order().url() == attempt.url() && same(state.order().dns(), attempt.dns())) return false;
  CertificateOrderAdvanced& advanced = *add_event(state.id()).mutable_certificate_order_advanced();
  advanced.set_url(attempt.url());
  if (!attempt.dns().program().empty()) *advanced.mutable_dns() = attempt.dns();
  return true;
}

void Certifier::take_chain(const SiteCertificate& state, OrderAttempt& attempt) {
  const Result<Payload> key = parts_.read(state.order().key_payload());
  Result<RouteCertificatePem> pem =
      key ? parts_.crypto.read(attempt.chain().value() + "\n" + key->data(), state.spec().name(), now_) : key.refusal();
  if (!pem) return attempt.fail({"the authority's certificate is not used: " + pem.refusal().text, true});
  pem->facts.set_source(CertificateFacts::AUTHORITY);
  pem->facts.set_origin(settings_.directory);
  close_order(state);
  install(state, std::move(*pem));
}

void Certifier::log_failure(const SiteCertificate& state, const OrderFailure& failure) {
  const bool is_old = state.order().begun_ns() < now_.ns - kOrderAgeMax_ns;
  if (failure.lasting || failure.account_gone || is_old) close_order(state);
  const bool is_trusted = state.facts().source() != CertificateFacts::CLUSTER;
  *add_event(state.id()).mutable_certificate_attempt_failed()->mutable_problem() =
      problem_after(state.problem(), failure, settings_.digest, is_trusted ? state.facts().not_after_ns() : 0, now_);
  if (failure.account_gone) log_account({}, {}, failure);
}

void Certifier::close_order(const SiteCertificate& state) {
  if (!state.has_order()) return;
  if (state.order().has_dns() && !parts_.is_restored)
    call(state.spec().name(), {.kind = AcmeCall::Kind::withdraw, .dns = state.order().dns()});
  add_event(state.id()).mutable_certificate_order_ended();
  erase_payload(state.order().key_payload(), step_.decision);
}

void Certifier::end_order(const SiteCertificate& state) {
  running_.erase(state.spec().name());
  close_order(state);
}

// ---- windows for renewal (RFC 9773) --------------------------------------------------------------------------------

void Certifier::look_at_window(const SiteCertificate& state) {
  const std::string& host = state.spec().name();
  const CertificateFacts& facts = state.facts();
  if (facts.renewal_id().empty()) return;
  const auto some_of = [this](std::int64_t span_ns) {
    return static_cast<std::int64_t>(parts_.rng.below(static_cast<std::uint64_t>(span_ns)));
  };
  Window& window = windows_[host];
  if (window.renewal_id != facts.renewal_id()) {
    // The pause after an issue bounds the orders if every window is in the past. A new leader spreads its questions.
    const std::int64_t issued_ns = state.issued_ns().empty() ? 0 : std::min(*state.issued_ns().rbegin(), now_.ns);
    const auto spread_ns = static_cast<std::int64_t>(facts_.certificates().size()) * kSecondNs;
    window = {facts.renewal_id(), std::max(issued_ns + kWindowPause_ns, now_.ns + some_of(spread_ns))};
  }
  if (const std::optional<AcmeAnswer> answer = std::exchange(window.answer, std::nullopt)) {
    const std::int64_t pause_ns = answer->retry_after_ns == 0 ? kWindowPause_ns : answer->retry_after_ns;
    window.ask_ns = now_.ns + std::clamp(pause_ns, kAcmeHour_ns, 24 * kAcmeHour_ns);
    // A tenth of the lifetime remains for failures, whatever the authority suggests.
    const std::int64_t last_ns = facts.not_after_ns() - (facts.not_after_ns() / 10 - facts.not_before_ns() / 10);
    const std::int64_t begin_ns = answer->window_begin_ns, end_ns = std::min(answer->window_end_ns, last_ns);
    if (begin_ns > 0 && begin_ns < end_ns && (state.renew_ns() < begin_ns || state.renew_ns() > end_ns))
      add_event(state.id())
          .mutable_certificate_renewal_scheduled()
          ->set_renew_ns(begin_ns + some_of(end_ns - begin_ns));
  }
  if (window.ask_ns <= now_.ns) {
    window.ask_ns = now_.ns + kWindowPause_ns;
    if (Result<AcmeLogin> login = acme_login(settings_, facts_.authority(), parts_.read)) {
      window.ticket = call(host, {.kind = AcmeCall::Kind::read_window,
                                  .login = std::make_shared<const AcmeLogin>(std::move(*login)),
                                  .renewal_id = facts.renewal_id()});
    }
  }
  wake_at(host, window.ask_ns);
}

}  // namespace skein::plan
