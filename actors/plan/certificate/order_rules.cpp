#include "actors/plan/certificate/order_rules.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace skein::plan {
namespace {

constexpr std::int64_t kPassingPauseFirst_ns = 5 * kSecondNs;
constexpr std::int64_t kLastingPauseFirst_ns = 2 * kAcmeMinute_ns;
constexpr std::int64_t kLastingPauseMax_ns = 24 * kAcmeHour_ns;
constexpr std::int64_t kRetryAfterMax_ns = 8 * 24 * kAcmeHour_ns;  // the longest limit counts a week

struct AcmeRemedy {
  std::string_view type;
  std::string_view what;
  std::string_view remedy;
};

constexpr std::array<AcmeRemedy, 12> kAcmeRemedies{{
    {"connection", "the authority cannot connect to the host",
     "let its A and AAAA records point to entry nodes, and open their port 80"},
    {"dns", "the authority cannot resolve the host", "create or correct its DNS records"},
    {"unauthorized", "the authority does not accept the proof",
     "check that all DNS records of the host lead to this cluster"},
    {"incorrectResponse", "the authority does not accept the proof",
     "check that all DNS records of the host lead to this cluster"},
    {"tls", "the authority was redirected to HTTPS, which failed",
     "let the proxy in front of the entry nodes pass /.well-known/acme-challenge/ on"},
    {"caa", "a CAA record forbids this authority", "add the authority to the CAA records of the domain"},
    {"rejectedIdentifier", "the authority issues no certificate for this name",
     "correct the host, or give the route a certificate from a secret"},
    {"rateLimited", "a limit of the authority is reached",
     "the order is repeated when the authority allows it. Many hosts of one domain can share the certificate "
     "of a route for *.DOMAIN"},
    {"externalAccountRequired", "the authority needs an account that you have with it",
     "put its key id and HMAC key into a secret, and name that in the setting acme.binding"},
    {"invalidContact", "the authority refuses the email address", "correct the setting acme.email"},
    {"unsupportedContact", "the authority refuses the email address", "correct the setting acme.email"},
    {"termsNotAgreed", "the authority has terms of service",
     "read them, and run \"skein setting set acme.agree-tos on\""},
}};

std::string_view directory_part(std::string_view settings) { return settings.substr(0, settings.find('.')); }

}  // namespace

OrderFailure failure_of(const AcmeError& error, std::int64_t retry_after_ns, const std::string& host) {
  OrderFailure failure;
  failure.account_gone = error.type == "accountDoesNotExist";
  const bool passes = error.status >= 500 || error.type == "badNonce" || error.type == "serverInternal";
  failure.lasting = !passes && !failure.account_gone && (error.status != 0 || !error.type.empty());
  if (error.status == 429 || error.status == 503) failure.retry_after_ns = std::min(retry_after_ns, kRetryAfterMax_ns);
  if (error.type == "rateLimited" && failure.retry_after_ns == 0) failure.retry_after_ns = kAcmeHour_ns;
  const auto* known = std::ranges::find(kAcmeRemedies, error.type, &AcmeRemedy::type);
  if (known != kAcmeRemedies.end() && !(host.empty() && error.type == "unauthorized")) {
    failure.text = std::string{known->what} + " (" + error.detail + "); " + std::string{known->remedy};
  } else {
    failure.text = (error.status == 0 && error.type.empty() ? "" : "the authority says: ") + error.detail;
  }
  return failure;
}

CertificateProblem problem_after(const CertificateProblem& before, const OrderFailure& failure,
                                 const std::string& settings, std::int64_t expires_ns, WallTime now) {
  CertificateProblem problem;
  problem.set_text(failure.text);
  problem.set_at_ns(now.ns);
  problem.set_settings(settings);
  problem.set_failures(before.settings() == settings ? before.failures() + 1 : 1);
  const std::int64_t first_ns = failure.lasting ? kLastingPauseFirst_ns : kPassingPauseFirst_ns;
  std::int64_t longest_ns = failure.lasting ? kLastingPauseMax_ns : kAcmeHour_ns;
  if (expires_ns > now.ns) longest_ns = std::clamp((expires_ns - now.ns) / 4, first_ns, longest_ns);
  const std::int64_t pause_ns = std::min(first_ns << std::min(problem.failures() - 1, 16U), longest_ns);
  problem.set_imposed(failure.retry_after_ns > 0);
  problem.set_retry_ns(now.ns + std::max(pause_ns, failure.retry_after_ns));
  return problem;
}

std::int64_t retry_time(const CertificateProblem& problem, const std::string& settings, WallTime now) {
  const bool clock_went_back = problem.at_ns() > now.ns + kAcmeMinute_ns;
  const bool applies = problem.imposed() ? directory_part(problem.settings()) == directory_part(settings)
                                         : problem.settings() == settings;
  return applies && !clock_went_back ? problem.retry_ns() : 0;
}

std::int64_t next_order_time(const SiteCertificate& state, const std::string& settings, WallTime now) {
  if (state.has_problem() && directory_part(state.problem().settings()) != directory_part(settings)) return 0;
  if (state.ordered_ns_size() < kFailedOrdersPerHour) return 0;
  const std::int64_t oldest_ns = state.ordered_ns(state.ordered_ns_size() - kFailedOrdersPerHour);
  const bool one_succeeded = !state.issued_ns().empty() && *state.issued_ns().rbegin() >= oldest_ns;
  const auto recent = [&](const auto& times) {
    return std::ranges::count_if(times, [&](std::int64_t at) { return at > now.ns - kAcmeHour_ns && at <= now.ns; });
  };
  if (one_succeeded && recent(state.ordered_ns()) - recent(state.issued_ns()) < kFailedOrdersPerHour) return 0;
  return oldest_ns > now.ns ? 0 : oldest_ns + kAcmeHour_ns;
}

std::int64_t renewal_time(const CertificateFacts& facts, WallTime now) {
  const std::int64_t usual_ns = facts.not_after_ns() - (facts.not_after_ns() / 3 - facts.not_before_ns() / 3);
  return std::max(usual_ns, now.ns + (facts.not_after_ns() - now.ns) / 3);
}

bool is_address_host(const std::string& host) {
  return host.find(':') != std::string::npos || host.find_first_not_of("0123456789.") == std::string::npos;
}

std::string without_wildcard(const std::string& host) { return host.starts_with("*.") ? host.substr(2) : host; }

}  // namespace skein::plan
