#include "runtime/node/certificate_metrics.h"

#include "events/domain/settings.h"
#include "runtime/node/gauge_families.h"
#include "runtime/query/object_rows.h"

namespace skein {

std::string certificate_metrics_text(const std::vector<Object>& certificates, const Cluster& cluster, WallTime now) {
  GaugeFamilies out;
  for (const Object& each : certificates) {
    const SiteCertificate& state = *each.as<SiteCertificate>();
    if (state.services().empty()) continue;
    const std::string host = metric_label("host", each.name());
    out.add("skein_certificate_expiry_timestamp_seconds", "When the certificate in force expires",
            host + "," + metric_label("source", certificate_source_name(state)),
            state.facts().not_after_ns() / kSecondNs);
    const std::string error = health_of_certificate(state, cluster, now).error;
    out.add("skein_certificate_problem", "Whether the certificate has an error", host, error.empty() ? 0 : 1);
    if (!error.empty())
      out.add("skein_certificate_error_info", "That error", host + "," + metric_label("error", error), 1);
  }
  if (settings::is_on(cluster.spec(), settings::kAcmeDirectory))
    out.add("skein_acme_account_problem", "Whether the account at the authority has an error", "",
            account_in(cluster).problem().text().empty() ? 0 : 1);
  return out.text();
}

}  // namespace skein
