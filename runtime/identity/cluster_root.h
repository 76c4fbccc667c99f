// The certificate authority as the cluster's state has it: which root signs, and what it takes to replace it.
//
// Keys are detached payloads of the log; `payload` reads one (Gateway::payload). Threads: any. Errors: what reading a
// payload says; Errc::invalid for a root that a user brought and that will not do, with swarmkit's texts.
// Source: swarmkit manager/controlapi/ca_rotation.go (swarm-features 13.4).
#pragma once
#include <functional>
#include <string>

#include "events/base/rng.h"
#include "events/proto/commands.pb.h"
#include "events/proto/state.pb.h"
#include "runtime/identity/root_ca.h"

namespace skein {

using ReadPayload = std::function<Result<std::string>(const std::string& digest)>;

// Who signs certificates now: while the root is being replaced, the new one.
Result<RootCa> signing_root(const Cluster& cluster, const ReadPayload& payload);

// What SwarmNews.cert_issuer_public_key says: nodes with a certificate by another key renew it now.
inline const std::string& wanted_issuer(const Cluster& cluster) {
  return cluster.root_rotation().tls().cert_issuer_public_key();
}

// `docker swarm ca --rotate`. Without a certificate of the user's (`cert_pem`, `key_pem`) one is made. The present
// root: what is under way ends.
struct WantedRoot {
  std::string cert_pem, key_pem;
};
Result<NewRootCa> replace_root(const Cluster& cluster, const ReadPayload& payload, const WantedRoot& wanted,
                               WallTime now, Rng& rng);

}  // namespace skein
