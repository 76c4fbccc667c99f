#include "runtime/query/object_rows.h"

#include <fmt/format.h>

#include "events/domain/certificate_errors.h"
#include "events/domain/restart_delay.h"
#include "events/domain/stored_fields.h"

namespace skein {

TaskRow task_row(const JoinedTask& joined) {
  const ServiceSpec& spec = joined.spec ? joined.spec->spec() : ServiceSpec::default_instance();
  return {joined.service ? joined.service->spec().name() : spec.name(),
          joined.node ? joined.node->description().hostname() : "", spec.task().container().image(),
          joined.spec ? restart_delay::error_or_wait(spec, *joined.task) : joined.task->status().error()};
}

std::string replicas_text(const ServiceSpec& spec, const ServiceCounts& counts) {
  std::string out = fmt::format("{}/{}", counts.running, counts.desired);
  if (spec.has_replicated_job())
    out += fmt::format(" ({}/{} completed)", counts.completed, spec.replicated_job().total_completions());
  else if (spec.has_global_job())
    out += fmt::format(" ({}/{} completed)", counts.completed, counts.desired + counts.completed);
  else if (spec.task().placement().max_replicas() > 0)
    out += fmt::format(" (max {} per node)", spec.task().placement().max_replicas());
  return out;
}

std::string network_driver(const Network& network) {
  return network.spec().driver().empty() ? "overlay" : network.spec().driver();
}

AcmeAccount account_in(const Cluster& cluster) {
  return singleton_in<RouteAuthority>(cluster).http_authority().account();
}

const char* certificate_source_name(const SiteCertificate& state) {
  if (!state.has_facts()) return "";
  if (state.facts().source() == CertificateFacts::SECRET) return "secret";
  return state.facts().source() == CertificateFacts::AUTHORITY ? "authority" : "cluster";
}

CertificateHealth health_of_certificate(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  if (state.services().empty()) return {"unused", {}, {}};
  const bool awaits = certificate::awaits_authority(state, cluster, now);
  CertificateHealth health{"valid", certificate::error_of(state, cluster, account_in(cluster), now), state.warning()};
  if (health.error == health.warning) health.warning.clear();
  if (state.has_order() || (awaits && state.warning().empty())) health.state = "ordering";
  if (!health.error.empty()) health.state = "error";
  if (state.has_facts() && state.facts().not_after_ns() <= now.ns) health.state = "expired";
  return health;
}

}  // namespace skein
