#include "runtime/identity/renewal.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "events/base/epoch.h"
#include "runtime/identity/root_ca.h"

namespace skein {
namespace {

constexpr std::int64_t kRetryMaxNs = 300 * kSecondNs;
// Wall time may jump, by a suspended machine or by a correction, so nobody sleeps until the end.
constexpr std::int64_t kLookNs = 60 * kSecondNs;

std::int64_t renewal_retry_after(int failures) { return std::min(kSecondNs << std::min(failures, 20), kRetryMaxNs); }

// This node's clock is far ahead of the issuer's: `next` would be due at once, and is hardly newer than `current`.
bool gains_nothing(const PeerIdentity& current, const PeerIdentity& next, WallTime now) {
  const std::int64_t life = next.valid_until.ns - next.valid_from.ns - kBackdatedNs;
  return now.ns >= next.valid_until.ns - life / 2 &&
         std::abs(next.valid_until.ns - current.valid_until.ns) < life / 100;
}

}  // namespace

WallTime renewal_time(const PeerIdentity& self, Rng& rng) {
  const std::int64_t life = std::max<std::int64_t>(self.valid_until.ns - self.valid_from.ns - kBackdatedNs, 0);
  const auto thousandths = static_cast<std::int64_t>(500 + rng.below(301));
  return {self.valid_from.ns + kBackdatedNs + life / 1000 * thousandths};
}

Renewal::Renewal(Parts parts)
    : parts_{std::move(parts)}, due_{renewal_time(parts_.identity.credentials()->self, *parts_.rng)} {}

void Renewal::start() {
  running_ = true;
  look_again();
}

void Renewal::stop() {
  running_ = false;
  pool_.close();
}

void Renewal::follow(const wire::SwarmNews& news) {
  if (!news.has_role()) return;
  const std::shared_ptr<const Wanted> before = wanted_.get();
  const bool differs = before->role != news.role() || before->issuer != news.cert_issuer_public_key();
  wanted_.set({news.role(), news.cert_issuer_public_key(), Term{news.term()}, news.root_ca_cert_pem(),
               before->changes + (differs ? 1 : 0)});
  look_again();
}

void Renewal::renew_now() {
  urgent_ = true;
  look_again();
}

void Renewal::look_again() {
  if (running_) pool_.post([this] { look(); });
}

void Renewal::look() {
  if (!running_) return;
  take_news();
  if (is_due()) settle(renew());
  const std::int64_t pause = not_before_ns_ - parts_.clock.steady_ns();
  const std::int64_t wait = pause > 0 ? pause : is_due() ? 0 : due_.ns - parts_.clock.now().ns;
  look_later(std::chrono::nanoseconds{std::clamp<std::int64_t>(wait, 1'000'000, kLookNs)});
}

// A timer cannot be cancelled, so one is set only if no earlier one is pending.
void Renewal::look_later(std::chrono::nanoseconds pause) {
  const auto at = std::chrono::steady_clock::now() + pause;
  if (next_look_ && *next_look_ <= at) return;
  next_look_ = at;
  pool_.post_after(pause, [this, at] {
    if (next_look_ != at) return;
    next_look_.reset();
    look();
  });
}

void Renewal::take_news() {
  const std::shared_ptr<const Wanted> before = std::exchange(taken_, wanted_.get());
  if (taken_->changes != before->changes) not_before_ns_ = 0;
  if (taken_ == before || taken_->roots.empty()) return;
  if (auto set = parts_.identity.set_roots(taken_->roots); !set) parts_.report(set.refusal().text);
}

bool Renewal::is_as_wanted() const {
  const auto now = parts_.identity.credentials();
  const std::shared_ptr<const Wanted> wanted = wanted_.get();
  if (wanted->role && *wanted->role != now->self.role) return false;
  if (epoch_of(wanted->term) > epoch_of(now->self.issued.term)) return false;
  return wanted->issuer.empty() ||
         tls_info_of(now->cert_pem, now->roots_pem).cert_issuer_public_key() == wanted->issuer;
}

bool Renewal::is_due() const {
  const WallTime now = parts_.clock.now();
  const bool early = now < parts_.identity.credentials()->self.valid_from;  // issued by a clock that was ahead
  return parts_.clock.steady_ns() >= not_before_ns_ && (urgent_ || now >= due_ || early || !is_as_wanted());
}

Result<void> Renewal::renew() {
  auto request = make_certificate_request();
  if (!request) return request.refusal();
  auto issued = parts_.ask(request->csr_pem);
  if (!issued) return issued.refusal();
  if (const auto next = read_identity(issued->cert_pem());
      next && gains_nothing(parts_.identity.credentials()->self, *next, parts_.clock.now()) && is_as_wanted())
    return Refusal{Errc::unavailable, "the clock of this node is ahead of the cluster's time"};
  return parts_.identity.replace({request->key_pem, issued->cert_pem(), issued->root_ca_cert_pem(), {}},
                                 parts_.clock.now());
}

// A manager that lags behind may issue a certificate that is not wanted any more. That is also tried again later.
void Renewal::settle(const Result<void>& renewed) {
  if (renewed) {
    urgent_ = false;
    due_ = renewal_time(parts_.identity.credentials()->self, *parts_.rng);
  }
  const bool good = renewed && is_as_wanted() && due_ > parts_.clock.now();
  not_before_ns_ = good ? 0 : parts_.clock.steady_ns() + renewal_retry_after(failures_);
  failures_ = good ? 0 : failures_ + 1;
  if (!running_ && !renewed) return;  // the stop has interrupted it
  const WallTime until = parts_.identity.credentials()->self.valid_until;
  parts_.report(renewed ? "this node has a new certificate, good until " + rfc3339(until)
                        : "this node's certificate is good until " + rfc3339(until) +
                              " and could not be renewed yet: " + renewed.refusal().text);
}

}  // namespace skein
