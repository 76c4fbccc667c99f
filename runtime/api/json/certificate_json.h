// The certificates of routes for people and programs: as JSON. Pure.
#pragma once
#include <string>

#include "events/base/clock.h"
#include "events/proto/state.pb.h"
#include "runtime/api/json/json_out.h"

namespace skein {

struct CertificateHealth {
  const char* state = "valid";  // or "ordering", "error", "expired", "unused"
  std::string error;            // what to mend; empty: nothing. Likewise below
  std::string warning;
};

CertificateHealth health_of_certificate(const SiteCertificate& state, const Cluster& cluster, WallTime now);
std::string authority_error(const Cluster& cluster);                // of the account; empty: there is none
const char* certificate_source_name(const SiteCertificate& state);  // "cluster", "secret", "authority"; "": none
Json certificate_to_json(const SiteCertificate& state, const Cluster& cluster, WallTime now);

}  // namespace skein
