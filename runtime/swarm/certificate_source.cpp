#include "runtime/swarm/certificate_source.h"

#include "runtime/wire/enroll/swarm_enroller.h"

namespace skein {
namespace {

IssuedAt issued_at(const wire::Certificate& certificate) {
  const Result<PeerIdentity> issued = read_identity(certificate.cert_pem());
  return issued ? issued->issued : IssuedAt{};
}

}  // namespace

// A manager replaces its certificate with a worker's only after its manager actors have ended. If the swarm has
// promoted it again in the meantime, it must stay a manager. With a worker's certificate, no manager would accept
// its messages; with its old one, only managers that have read the promotion. So it asks for a new manager's
// certificate.
Result<wire::Certificate> CertificateSource::ask(const std::string& csr_pem) {
  Result<wire::Certificate> certificate = ask_managers(csr_pem);
  const bool manages = parts_.identity.credentials()->self.role == MANAGER;
  if (!certificate || certificate->role() == MANAGER || !manages || retire(issued_at(*certificate))) return certificate;
  certificate = ask_managers(csr_pem);
  if (certificate && certificate->role() != MANAGER) return Refusal{Errc::unavailable, "demotion postponed"};
  return certificate;
}

bool CertificateSource::retire(const IssuedAt& as_of) {
  const plan::RoleRequest request{.kind = plan::RoleRequest::Kind::retire,
                                  .certificate = {WORKER, as_of.term, as_of.index}};
  return static_cast<bool>(parts_.role.ask(request).outcome);
}

// A manager has the root's key and can sign its own certificate, even if no other one answers. But a demoted manager's
// log may end before that record, so one that cannot confirm that it is up to date asks others first.
Result<wire::Certificate> CertificateSource::ask_managers(const std::string& csr_pem) {
  const std::shared_ptr<Gateway> manager = parts_.gateway();
  if (!manager || !manager->barrier())
    if (Result<wire::Certificate> certificate = ask_elsewhere(csr_pem); certificate || !manager) return certificate;
  wire::RenewRequest request;
  request.set_csr_pem(csr_pem);
  SwarmEnroller own{{parts_.gateway, parts_.clock}};
  return own.renew(parts_.identity.credentials()->self, request);
}

// Asks one manager after the other, because one that is starting or stopping may not be able to answer.
Result<wire::Certificate> CertificateSource::ask_elsewhere(const std::string& csr_pem) {
  Refusal why{Errc::unavailable, "no manager of the swarm is known"};
  const auto status = parts_.role.status().get();
  for (const wire::ManagerAddress& manager : status->file.managers) {
    const auto mine = parts_.identity.credentials();
    const bool expired = mine->self.valid_until < parts_.clock.now() || mine->self.valid_from > parts_.clock.now();
    Result<wire::Certificate> certificate = expired ? parts_.client.readmit(manager.addr(), *mine, csr_pem)
                                                    : parts_.client.renew(manager.addr(), *mine, csr_pem);
    if (certificate) return certificate;
    why = certificate.refusal();
  }
  return why;
}

}  // namespace skein
