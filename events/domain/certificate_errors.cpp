#include "events/domain/certificate_errors.h"

#include <algorithm>
#include <cstdint>

#include "events/domain/settings.h"

namespace skein::certificate {
namespace {

constexpr std::int64_t kExpiryNotice_ns = kSecondNs * 14 * 86'400;

// Within two weeks, or a sixth of a shorter lifetime, although nothing has failed.
std::string expiry_error(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  const CertificateFacts& facts = state.facts();
  const std::int64_t left_ns = facts.not_after_ns() - now.ns;
  if (left_ns > std::min(kExpiryNotice_ns, (facts.not_after_ns() - facts.not_before_ns()) / 6)) return {};
  const std::string when =
      left_ns > 0 ? "it expires at " + rfc3339({facts.not_after_ns()}).substr(0, 19) + "Z" : "it has expired";
  if (facts.source() == CertificateFacts::SECRET)
    return when + "; put a new certificate into the secret " + facts.origin();
  if (facts.source() == CertificateFacts::AUTHORITY && !settings::is_on(cluster.spec(), settings::kAcmeDirectory))
    return when + ", and is not renewed; name an authority in the setting acme.directory";
  return state.warning().empty() ? when : when + "; " + state.warning();
}

}  // namespace

bool awaits_authority(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  if (!settings::is_on(cluster.spec(), settings::kAcmeDirectory) || !state.secret_problem().empty()) return false;
  const CertificateFacts& facts = state.facts();
  if (facts.source() != CertificateFacts::AUTHORITY) return facts.source() == CertificateFacts::CLUSTER;
  return state.renewal_requested() || state.renew_ns() <= now.ns ||
         facts.origin() != settings::value_of(cluster.spec(), settings::kAcmeDirectory);
}

std::string error_of(const SiteCertificate& state, const Cluster& cluster, const AcmeAccount& account, WallTime now) {
  if (!state.secret_problem().empty()) return state.secret_problem();
  if (!state.problem().text().empty()) return state.problem().text();
  const bool awaits = awaits_authority(state, cluster, now);
  if (awaits && account.url().empty() && !account.problem().text().empty()) return account.problem().text();
  // No order can be placed, and browsers refuse the certificate in force.
  if (awaits && state.spec().name().starts_with("*.") && !state.has_order() && !state.warning().empty() &&
      state.facts().source() == CertificateFacts::CLUSTER)
    return state.warning();
  return expiry_error(state, cluster, now);
}

}  // namespace skein::certificate
