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

std::int64_t retry_after(int failures) { return std::min(kSecondNs << std::min(failures, 20), kRetryMaxNs); }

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
    : parts_{std::move(parts)}, due_{renewal_time(parts_.identity.credentials()->self, *parts_.rng)}, thread_{[this] {
        run();
      }} {}

Renewal::~Renewal() {
  {
    const std::lock_guard lock{mutex_};
    ending_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void Renewal::follow(const wire::SwarmNews& news) {
  const std::lock_guard lock{mutex_};
  if (!news.has_role()) return;
  if (role_ != news.role() || issuer_ != news.cert_issuer_public_key()) not_before_ns_ = 0;
  role_ = news.role();
  issuer_ = news.cert_issuer_public_key();
  term_ = Term{news.term()};
  roots_ = news.root_ca_cert_pem();
  wake_.notify_all();
}

void Renewal::renew_now() {
  const std::lock_guard lock{mutex_};
  due_ = std::min(due_, parts_.clock.now());
  wake_.notify_all();
}

// With the lock, or the word could fall between the thread's look and its sleep.
void Renewal::look_again() {
  const std::lock_guard lock{mutex_};
  wake_.notify_all();
}

bool Renewal::is_as_wished() const {
  const auto now = parts_.identity.credentials();
  if (role_ && *role_ != now->self.role) return false;
  if (epoch_of(term_) > epoch_of(now->self.issued.term)) return false;
  return issuer_.empty() || tls_info_of(now->cert_pem, now->roots_pem).cert_issuer_public_key() == issuer_;
}

bool Renewal::is_due() const {
  const WallTime now = parts_.clock.now();
  const bool early = now < parts_.identity.credentials()->self.valid_from;  // issued by a clock that was ahead
  return parts_.clock.steady_ns() >= not_before_ns_ && (now >= due_ || early || !is_as_wished());
}

// False if there are none. Else the lock was let go, and all may be different now.
bool Renewal::take_roots(std::unique_lock<std::mutex>& lock) {
  const std::string roots = std::exchange(roots_, {});
  if (roots.empty()) return false;
  lock.unlock();
  if (auto set = parts_.identity.set_roots(roots); !set) parts_.tell(set.refusal().text);
  lock.lock();
  return true;
}

void Renewal::run() {
  std::unique_lock lock{mutex_};
  while (!ending_) {
    if (take_roots(lock)) continue;
    if (is_due()) {
      lock.unlock();
      settle(renew());
      lock.lock();
      continue;
    }
    const std::int64_t pause = not_before_ns_ - parts_.clock.steady_ns();
    const std::int64_t wait = pause > 0 ? pause : due_.ns - parts_.clock.now().ns;
    wake_.wait_for(lock, std::chrono::nanoseconds{std::clamp<std::int64_t>(wait, 1'000'000, kLookNs)});
  }
}

Result<void> Renewal::renew() {
  auto request = make_certificate_request();
  if (!request) return request.refusal();
  auto issued = parts_.ask(request->csr_pem);
  if (!issued) return issued.refusal();
  if (const auto next = read_identity(issued->cert_pem());
      next && gains_nothing(parts_.identity.credentials()->self, *next, parts_.clock.now())) {
    const std::lock_guard lock{mutex_};
    if (is_as_wished()) return Refusal{Errc::unavailable, "the clock of this node is ahead of the cluster's time"};
  }
  return parts_.identity.replace({request->key_pem, issued->cert_pem(), issued->root_ca_cert_pem(), {}},
                                 parts_.clock.now());
}

// A manager that lags behind may give what is not wished any more: that, too, is tried again later.
void Renewal::settle(const Result<void>& renewed) {
  std::string said;
  {
    const std::lock_guard lock{mutex_};
    const WallTime now = parts_.clock.now();
    if (renewed) due_ = renewal_time(parts_.identity.credentials()->self, *parts_.rng);
    const bool good = renewed && is_as_wished() && due_ > now;
    not_before_ns_ = good ? 0 : parts_.clock.steady_ns() + retry_after(failures_);
    failures_ = good ? 0 : failures_ + 1;
    if (ending_) return;
  }
  const WallTime until = parts_.identity.credentials()->self.valid_until;
  parts_.tell(renewed ? "this node has a new certificate, good until " + rfc3339(until)
                      : "this node's certificate is good until " + rfc3339(until) +
                            " and could not be renewed yet: " + renewed.refusal().text);
}

}  // namespace skein
