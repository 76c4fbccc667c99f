// CertificateSource: gets a new certificate for this node from a manager (Renewal::Parts::ask).
//
// Threads: one at a time; blocks. References outlive it.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "actors/plan/node/role_effect.h"
#include "actors/ports/gateway.h"
#include "runtime/swarm/role_driver.h"
#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

inline plan::Certified certified(const PeerIdentity& node) { return {node.role, node.issued.term, node.issued.index}; }

class CertificateSource {
 public:
  struct Parts {
    const NodeIdentity& identity;
    EnrollClient& client;
    RoleDriver& role;
    const Clock& clock;
    std::function<std::shared_ptr<Gateway>()> gateway;  // null unless this node is a manager
  };
  explicit CertificateSource(Parts parts) : parts_{std::move(parts)} {}

  Result<wire::Certificate> ask(const std::string& csr_pem);

 private:
  bool retire(const IssuedAt& as_of);
  Result<wire::Certificate> ask_managers(const std::string& csr_pem);
  Result<wire::Certificate> ask_elsewhere(const std::string& csr_pem);

  const Parts parts_;
};

}  // namespace skein
