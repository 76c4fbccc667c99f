#include "runtime/api/json/certificate_json.h"

#include <cstdint>
#include <utility>

#include "events/domain/certificate_errors.h"

namespace skein {
namespace {

const char* name_of_source(const CertificateFacts& facts) {
  if (facts.source() == CertificateFacts::SECRET) return "secret";
  return facts.source() == CertificateFacts::AUTHORITY ? "authority" : "cluster";
}

Json facts_json(const CertificateFacts& facts) {
  Json out{{"Source", name_of_source(facts)}};
  put(out, facts.source() == CertificateFacts::SECRET ? "Secret" : "Directory", facts.origin());
  out["Issuer"] = facts.issuer();
  out["Names"] = texts_json(facts.names());
  out["Serial"] = facts.serial();
  out["Fingerprint"] = facts.fingerprint();
  out["NotBefore"] = time_json(facts.not_before_ns());
  out["NotAfter"] = time_json(facts.not_after_ns());
  return out;
}

}  // namespace

std::string authority_error(const Cluster& cluster) { return cluster.http_authority().account().problem().text(); }

const char* certificate_source_name(const SiteCertificate& state) {
  return state.has_facts() ? name_of_source(state.facts()) : "";
}

CertificateHealth health_of_certificate(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  if (state.services().empty()) return {"unused", {}, {}};
  const bool awaits = certificate::awaits_authority(state, cluster, now);
  CertificateHealth health{"valid", certificate::error_of(state, cluster, now), state.warning()};
  if (health.error == health.warning) health.warning.clear();
  if (state.has_order() || (awaits && state.warning().empty())) health.state = "ordering";
  if (!health.error.empty()) health.state = "error";
  if (state.has_facts() && state.facts().not_after_ns() <= now.ns) health.state = "expired";
  return health;
}

Json certificate_to_json(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  Json out = object_head(state);
  out["Spec"] = Json{{"Name", state.spec().name()}, {"Labels", labels_json(state.spec().labels())}};
  out["Services"] = texts_json(state.services());
  if (state.has_facts()) out["Certificate"] = facts_json(state.facts());
  const CertificateHealth health = health_of_certificate(state, cluster, now);
  Json status{{"State", health.state}};
  put(status, "Error", health.error);
  put(status, "Warning", health.warning);
  put(status, "Failures", std::uint64_t{state.problem().failures()});
  if (state.has_problem()) status["RetryAt"] = time_json(state.problem().retry_ns());
  if (state.renew_ns() != 0) status["RenewAt"] = time_json(state.renew_ns());
  put(status, "Order", state.order().url());
  out["Status"] = std::move(status);
  return out;
}

}  // namespace skein
