// SwarmEnroller: how a manager lets machines into the swarm and renews their certificates. The rules:
//
//   join     a join token that is good now; the node's id is the digest of the key it asks with, so nobody can join as
//            another; the token says the role that is wished for it
//   renew    the newest certificate of a node that is still in the swarm; the swarm, not the node, says which role
//   readmit  the same with an expired one, while an operator's ReadmitNode command holds: what has left the network
//            for months may be in other hands. A removed node with a certificate of an earlier root gets Errc::removed
//
// Each answer holds all that was acknowledged before the question: a token that was rotated and a node that was removed
// are so on every manager at once. Only to itself a manager answers alone, also when no other is in reach.
// Certificates are signed with the root key, a payload of the log, so every manager can. Tokens and keys leave no trace
// in errors and logs. Threads: any; calls block (a joining node is committed first). Errors: Docker's texts.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/identity/certificate.h"
#include "runtime/wire/enroll/enroller.h"

namespace skein {

class SwarmEnroller final : public Enroller {
 public:
  struct Parts {
    std::function<std::shared_ptr<Gateway>()> gateway;  // nullptr: this node is no manager now
    const Clock& clock;
  };
  explicit SwarmEnroller(Parts parts) : parts_{std::move(parts)} {}

  Result<wire::TrustReply> trust() override;
  Result<wire::JoinReply> join(const wire::JoinRequest& request, const std::string& seen_addr) override;
  Result<wire::Certificate> renew(const PeerIdentity& caller, const wire::RenewRequest& request) override;
  Result<wire::Certificate> readmit(const wire::ReadmitRequest& request) override;

 private:
  struct Seen;  // the cluster and one node, after the barrier
  Result<Seen> look(const std::string& node_id) const;
  Result<wire::Certificate> issue(const Seen& seen, const std::string& csr_pem) const;

  const Parts parts_;
};

}  // namespace skein
