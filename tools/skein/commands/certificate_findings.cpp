#include "tools/skein/commands/certificate_findings.h"

#include <fmt/format.h>

#include <cstddef>
#include <string>

#include "events/domain/settings.h"
#include "runtime/query/object_rows.h"
#include "tools/skein/client/cluster_access.h"

namespace skein::cli {
namespace {

constexpr std::size_t kCertificatesNamed = 10;

Finding finding_about(const SiteCertificate& state, const CertificateHealth& health) {
  const bool is_fault = !health.error.empty();
  const std::string until = rfc3339({state.facts().not_after_ns()}).substr(0, 19) + "Z";
  return {is_fault, fmt::format("Certificate of {}: {}", state.spec().name(), is_fault ? health.error : health.warning),
          state.facts().source() == CertificateFacts::CLUSTER
              ? "The cluster's own certificate is in force, which browsers do not trust."
              : "The certificate in force expires at " + until + ".",
          "skein certificate inspect '" + state.spec().name() + "'"};
}

}  // namespace

std::vector<Finding> certificate_findings(Session& session) {
  std::vector<Finding> findings;
  const auto answer = all_of(access_of(session), control::CERTIFICATES);
  if (!answer) return findings;
  const std::string of_account = account_in(answer->cluster()).problem().text();
  if (!of_account.empty())
    findings.push_back({true, "ACME account: " + of_account, "Certificates may not be ordered.", "skein setting ls"});
  std::size_t own = 0, unnamed = 0;
  bool unnamed_fault = false;
  for (const SiteCertificate& state : answer->certificates()) {
    const CertificateHealth health = health_of_certificate(state, answer->cluster(), session.console.now());
    if (!state.services().empty() && state.facts().source() == CertificateFacts::CLUSTER) ++own;
    if (health.error.empty() ? health.warning.empty() : health.error == of_account) continue;
    if (findings.size() < kCertificatesNamed) {
      findings.push_back(finding_about(state, health));
      continue;
    }
    ++unnamed;
    unnamed_fault = unnamed_fault || !health.error.empty();
  }
  if (unnamed != 0)
    findings.push_back({unnamed_fault, fmt::format("Further certificates with errors or warnings: {}", unnamed),
                        "Clients may refuse them.", "skein certificate ls"});
  if (own != 0 && !settings::is_on(answer->cluster().spec(), settings::kAcmeDirectory))
    findings.push_back({false, fmt::format("Hosts whose certificate the cluster has signed itself: {}", own),
                        "Only clients that have the output of \"skein certificate root\" trust them.",
                        "skein setting set acme.directory URL"});
  return findings;
}

}  // namespace skein::cli
