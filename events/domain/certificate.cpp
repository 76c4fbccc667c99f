#include "events/domain/certificate.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "events/domain/stamp.h"

namespace skein::certificate {
namespace {

constexpr std::int64_t kIssuedWeek_ns = kSecondNs * 7 * 24 * 3600;

void add_recent_time(google::protobuf::RepeatedField<std::int64_t>& times, std::int64_t at_ns) {
  if (times.size() >= kTimesKept) times.erase(times.begin());
  times.Add(at_ns);
}

void fold_installed(SiteCertificate& state, const CertificateInstalled& installed, const RecordHead& head) {
  const bool has_other_authority = state.facts().source() == CertificateFacts::AUTHORITY &&
                                   installed.facts().source() == CertificateFacts::AUTHORITY &&
                                   state.facts().origin() != installed.facts().origin();
  if (has_other_authority) {
    state.clear_issued_ns();
    state.clear_ordered_ns();
  }
  state.set_pem_payload(installed.pem_payload());
  *state.mutable_facts() = installed.facts();
  state.set_renew_ns(installed.renew_ns());
  state.set_renewal_requested(false);
  if (installed.facts().source() == CertificateFacts::CLUSTER) return;
  state.clear_problem();
  state.clear_warning();
  if (installed.facts().source() == CertificateFacts::AUTHORITY)
    add_recent_time(*state.mutable_issued_ns(), head.at_ns);
}

void fold_order(SiteCertificate& state, const Event& event) {
  if (event.has_certificate_order_begun()) {
    *state.mutable_order() = event.certificate_order_begun().order();
    add_recent_time(*state.mutable_ordered_ns(), state.order().begun_ns());
  } else if (event.has_certificate_order_ended()) {
    state.clear_order();
  } else if (event.has_certificate_order_advanced() && state.has_order()) {
    const CertificateOrderAdvanced& advanced = event.certificate_order_advanced();
    state.mutable_order()->set_url(advanced.url());
    if (advanced.has_dns()) *state.mutable_order()->mutable_dns() = advanced.dns();
  }
}

}  // namespace

Result<Decision> decide(const SiteCertificate& state, const RenewCertificate& /*command*/, WallTime now) {
  const std::string& host = state.spec().name();
  if (state.services().empty()) return Refusal{Errc::conflict, "no route uses the certificate of " + host};
  if (state.facts().source() == CertificateFacts::SECRET) {
    return Refusal{Errc::conflict, "the certificate of " + host + " is from the secret " + state.facts().origin() +
                                       "; put a new certificate into that secret"};
  }
  const auto is_recent = [&](std::int64_t at_ns) { return at_ns > now.ns - kIssuedWeek_ns; };
  if (state.facts().source() == CertificateFacts::AUTHORITY && !state.has_problem() &&
      std::ranges::count_if(state.issued_ns(), is_recent) >= kRenewalsPerWeek) {
    return Refusal{Errc::exhausted, "the certificate of " + host + " was issued " + std::to_string(kRenewalsPerWeek) +
                                        " times within a week; authorities limit that"};
  }
  Decision decision;
  decision.events.push_back(event_for(state.id()));
  decision.events.back().mutable_certificate_renewal_requested();
  return decision;
}

Result<Decision> decide(const SiteCertificate& state, const RemoveCertificate& /*command*/) {
  if (!state.services().empty()) {
    return Refusal{Errc::conflict,
                   "the certificate of " + state.spec().name() + " is in use by service " + state.services(0)};
  }
  Decision decision;
  decision.events.push_back(event_for(state.id()));
  decision.events.back().mutable_certificate_removed();
  if (!state.pem_payload().empty()) erase_payload(state.pem_payload(), decision);
  if (state.has_order()) erase_payload(state.order().key_payload(), decision);
  return decision;
}

void evolve(SiteCertificate& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kCertificateCreated:
      stamp_created(state, event.id(), head);
      *state.mutable_spec() = event.certificate_created().spec();
      *state.mutable_services() = event.certificate_created().services();
      return;
    case Event::kCertificateUseChanged:
      *state.mutable_services() = event.certificate_use_changed().services();
      *state.mutable_spec()->mutable_labels() = event.certificate_use_changed().labels();
      state.set_unused_since_ns(state.services().empty() ? head.at_ns : 0);
      break;
    case Event::kCertificateInstalled:
      fold_installed(state, event.certificate_installed(), head);
      break;
    case Event::kCertificateAttemptFailed:
      *state.mutable_problem() = event.certificate_attempt_failed().problem();
      break;
    case Event::kCertificateNoted:
      state.set_secret_problem(event.certificate_noted().secret_problem());
      state.set_warning(event.certificate_noted().warning());
      if (event.certificate_noted().clears_problem()) state.clear_problem();
      break;
    case Event::kCertificateRenewalRequested:
      state.set_renewal_requested(true);
      if (state.has_problem() && !state.problem().imposed()) state.mutable_problem()->set_retry_ns(head.at_ns);
      break;
    case Event::kCertificateRenewalScheduled:
      state.set_renew_ns(event.certificate_renewal_scheduled().renew_ns());
      break;
    default:
      fold_order(state, event);
  }
  stamp_changed(state, head);
}

void evolve_authority(RouteAuthority& authority, const Event& event, const RecordHead& head) {
  stamp_changed(authority, head);
  HttpAuthority& state = *authority.mutable_http_authority();
  if (event.has_site_root_created()) {
    state.set_root_cert_pem(event.site_root_created().cert_pem());
    state.set_root_key_payload(event.site_root_created().key_payload());
    state.set_root_not_after_ns(event.site_root_created().not_after_ns());
  } else if (event.has_acme_key_created()) {
    state.set_account_key_payload(event.acme_key_created().key_payload());
    state.set_account_thumbprint(event.acme_key_created().thumbprint());
    state.mutable_account()->clear_url();
  } else {
    *state.mutable_account() = event.acme_account_changed().account();
  }
}

}  // namespace skein::certificate
