#include "actors/plan/certificate/order_attempt.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace skein::plan {
namespace {

constexpr std::int64_t kProbePause_ns = kSecondNs / 2;
constexpr std::int64_t kPollFirst_ns = kSecondNs / 2;
constexpr std::int64_t kPollMax_ns = 15 * kSecondNs;
constexpr std::int64_t kAdvisedPollMax_ns = kAcmeMinute_ns;  // some authorities advise a day

}  // namespace

OrderAttempt::OrderAttempt(Start start, WallTime now)
    : start_{std::move(start)},
      begun_ns_{now.ns},
      kind_{start_.dns_program.empty() ? Kind::probe_entries : Kind::find_program},
      due_ns_{now.ns},
      pause_ns_{kPollFirst_ns} {
  if (!start_.order) return;
  url_ = start_.order->url();
  dns_ = start_.order->dns();
}

std::optional<AcmeCall> OrderAttempt::take_call(WallTime now) {
  if (calling_ || failure_ || chain_ || now.ns < due_ns_) return std::nullopt;
  calling_ = true;
  AcmeCall call{.kind = kind_,
                .login = start_.login,
                .session = std::move(session_),
                .now = now,
                .host = start_.host,
                .url = call_url_,
                .renewal_id = start_.renewal_id,
                .thumbprint = start_.thumbprint,
                .dns = dns_,
                .is_ordered = checked_};
  call.dns.set_program(start_.dns_program);
  return call;
}

void OrderAttempt::next(Kind kind, std::string url) {
  kind_ = kind;
  call_url_ = std::move(url);
}

void OrderAttempt::read_order_later(const AcmeAnswer& answer, WallTime now) {
  next(Kind::read_order, url_);
  due_ns_ = now.ns + std::max(pause_ns_, std::min(answer.retry_after_ns, kAdvisedPollMax_ns));
  pause_ns_ = std::min(2 * pause_ns_, kPollMax_ns);
  if (due_ns_ > begun_ns_ + kAttemptLimit_ns) fail({"the authority has not finished the order yet"});
}

void OrderAttempt::on_answer(const AcmeAnswer& answer, WallTime now) {
  calling_ = false;
  session_ = answer.session;
  if (kind_ == Kind::probe_entries) return checked_ ? on_order_known(answer, now) : on_entries(answer, now);
  if (kind_ == Kind::probe_name) return on_name(answer);
  if (!answer.error) return on_success(answer, now);
  if (kind_ == Kind::find_order) return next(Kind::create_order);
  // A former leader's request may have come first. If not, the order's status leads here again.
  const bool may_be_done = kind_ == Kind::start_challenge || answer.error->type == "orderNotReady";
  if (may_be_done && start_.order && answer.error->status / 100 == 4 && answer.error->status != 429) {
    start_.order.reset();
    challenge_url_.clear();
    patience_end_ns_ = 0;
    finalized_ = false;
    return read_order_later(answer, now);
  }
  OrderFailure failure = failure_of(order_cause_.value_or(*answer.error), answer.retry_after_ns, start_.host);
  // The order outlasts a rate limit or a timeout, and its certificate may have been issued.
  if (!url_.empty() && (answer.error->status == 429 || answer.error->status == 408)) failure.lasting = false;
  if (order_cause_) failure.lasting = true;
  fail(std::move(failure));
}

void OrderAttempt::on_entries(const AcmeAnswer& answer, WallTime now) {
  silent_ = answer.silent;
  an_entry_answers_ = answer.status == AcmeAnswer::Status::valid;
  if ((an_entry_answers_ && silent_.empty()) || now.ns >= begun_ns_ + kProbePatience_ns) return next(Kind::probe_name);
  due_ns_ = now.ns + kProbePause_ns;
}

void OrderAttempt::on_order_known(const AcmeAnswer& answer, WallTime now) {
  if (answer.silent.size() <= silent_.size() || now.ns >= patience_end_ns_)
    return next(Kind::start_challenge, challenge_url_);
  due_ns_ = now.ns + kProbePause_ns;
}

// Some networks cannot reach their own public address, and others close port 80 between nodes.
void OrderAttempt::on_name(const AcmeAnswer& answer) {
  const std::string nodes = fmt::format("{}", fmt::join(silent_, ", "));
  if (answer.error && !an_entry_answers_) {
    const std::string asked = nodes.empty() ? "none is ready" : "asked: " + nodes;
    return fail({"no entry node answers the challenge (" + asked + "); \"skein route ls\" shows their state"});
  }
  if (answer.error) {
    warning_ =
        fmt::format("seen from the leader, {} does not lead to an entry node: {}", start_.host, answer.error->detail);
  } else if (!silent_.empty()) {
    warning_ = "these entry nodes do not answer the challenge: " + nodes;
  }
  begin_order();
}

void OrderAttempt::begin_order() {
  checked_ = true;
  if (!url_.empty()) return next(Kind::read_order, url_);
  if (start_.order && !start_.orders_url.empty()) return next(Kind::find_order, start_.orders_url);
  next(Kind::create_order);
}

void OrderAttempt::on_success(const AcmeAnswer& answer, WallTime now) {
  switch (kind_) {
    case Kind::find_program:
      return begin_order();
    case Kind::find_order:
    case Kind::create_order:
      url_ = answer.url;
      return next(url_.empty() ? Kind::create_order : Kind::read_order, url_);
    case Kind::read_order:
      return on_order(answer, now);
    case Kind::read_authorization:
      return on_authorization(answer, now);
    case Kind::publish:
      return next(Kind::start_challenge, challenge_url_);
    case Kind::download:
      chain_ = answer.chain;
      return;
    default:
      patience_end_ns_ = now.ns + kProbePatience_ns;
      pause_ns_ = kPollFirst_ns;
      return read_order_later(answer, now);
  }
}

void OrderAttempt::on_order(const AcmeAnswer& answer, WallTime now) {
  using Status = AcmeAnswer::Status;
  if (answer.status == Status::valid) return next(Kind::download, answer.certificate_url);
  if (answer.status == Status::ready && !std::exchange(finalized_, true))
    return next(Kind::finalize, answer.finalize_url);
  if (answer.status == Status::invalid)
    order_cause_ = answer.cause.value_or(AcmeError{"invalid", "the order is invalid or has expired", 400});
  if (order_cause_ || (answer.status == Status::pending && now.ns >= patience_end_ns_))
    return next(Kind::read_authorization, answer.authorization_url);
  read_order_later(answer, now);
}

// An authority may keep a challenge open although its proof has failed (RFC 8555, 8.2).
void OrderAttempt::await_proof(const AcmeAnswer& answer, WallTime now) {
  if (answer.cause) return fail({failure_of(*answer.cause, 0, start_.host).text, true});
  read_order_later(answer, now);
}

void OrderAttempt::on_authorization(const AcmeAnswer& answer, WallTime now) {
  if (order_cause_ || answer.status == AcmeAnswer::Status::invalid) {
    const AcmeError unnamed{"invalid", "the authorization is invalid or has expired", 400};
    return fail({failure_of(answer.cause.value_or(order_cause_.value_or(unnamed)), 0, start_.host).text, true});
  }
  if (answer.status != AcmeAnswer::Status::pending) return read_order_later(answer, now);
  if (!challenge_url_.empty()) return await_proof(answer, now);
  const bool by_dns = !start_.dns_program.empty();
  const AcmeChallenge& challenge = by_dns ? answer.dns : answer.http;
  if (challenge.url.empty()) {
    return fail({by_dns ? "the authority does not offer dns-01; leave the host out of the setting acme.dns-zones"
                        : "the authority does not offer http-01; name a program for dns-01 in the setting acme.dns",
                 true});
  }
  challenge_url_ = challenge.url;
  patience_end_ns_ = now.ns + kProbePatience_ns;
  if (!challenge.pending) return read_order_later(answer, now);
  if (!by_dns) return next(Kind::probe_entries);
  dns_.set_program(start_.dns_program);
  dns_.set_name("_acme-challenge." + without_wildcard(start_.host) + ".");
  dns_.set_value(challenge.record);
  next(Kind::publish);
}

}  // namespace skein::plan
