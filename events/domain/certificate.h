// The certificate of one host of HTTP routes, and the cluster's authority for them.
//
//   RenewCertificate  -> CertificateRenewalRequested   refused: no route uses it; it is from a secret; it was
//                                                      issued kRenewalsPerWeek times in the last week
//   RemoveCertificate -> CertificateRemoved            refused: a route uses it
//
// All other events are the leader's own decisions (actors/plan/certificate). Invariant: a key is erased in the record
// that removes it from the state. Design: docs/dev/design/certificates.md. Pure.
#pragma once
#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::certificate {

inline constexpr int kTimesKept = 10;  // of `ordered_ns`, and of `issued_ns`
// Let's Encrypt issues five for one name in a week. One is left for the scheduled renewal.
inline constexpr int kRenewalsPerWeek = 4;

Result<Decision> decide(const SiteCertificate& state, const RenewCertificate& command, WallTime now);
Result<Decision> decide(const SiteCertificate& state, const RemoveCertificate& command);

void evolve(SiteCertificate& state, const Event& event, const RecordHead& head);
void evolve_authority(RouteAuthority& authority, const Event& event, const RecordHead& head);

}  // namespace skein::certificate
