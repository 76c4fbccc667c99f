#include "runtime/api/json/certificate_json.h"

#include <cstdint>
#include <utility>

#include "runtime/query/object_rows.h"

namespace skein {
namespace {

Json facts_json(const SiteCertificate& state) {
  const CertificateFacts& facts = state.facts();
  Json out{{"Source", certificate_source_name(state)}};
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

Json certificate_to_json(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  Json out = object_head(state);
  out["Spec"] = Json{{"Name", state.spec().name()}, {"Labels", labels_json(state.spec().labels())}};
  out["Services"] = texts_json(state.services());
  if (state.has_facts()) out["Certificate"] = facts_json(state);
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
