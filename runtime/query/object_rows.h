// What the lists of the console and of `skein` derive from tasks, services, networks and certificates. Pure.
#pragma once
#include <string>

#include "runtime/query/joins.h"

namespace skein {

struct TaskRow {
  std::string service, node;  // their names; empty: unknown
  std::string image;
  std::string error;  // or why its restart waits
};
TaskRow task_row(const JoinedTask& joined);

std::string replicas_text(const ServiceSpec& spec, const ServiceCounts& counts);  // "3/3 (max 1 per node)"
std::string network_driver(const Network& network);

struct CertificateHealth {
  const char* state = "valid";  // or "ordering", "error", "expired", "unused"
  std::string error;            // what to mend; empty: nothing. Likewise below
  std::string warning;
  const std::string& message() const { return error.empty() ? warning : error; }
};

// Each `cluster` is a joined one: of an answer, or from View::joined_cluster().
AcmeAccount account_in(const Cluster& cluster);
CertificateHealth health_of_certificate(const SiteCertificate& state, const Cluster& cluster, WallTime now);
const char* certificate_source_name(const SiteCertificate& state);  // "cluster", "secret", "authority"; "": none

}  // namespace skein
