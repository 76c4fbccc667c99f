// The root certificates that the nodes of a cluster are to trust. Pure.
#pragma once
#include <string>

#include "events/proto/state.pb.h"

namespace skein {

// In PEM, one after another. During a rotation that includes the new root: a node may be off when the rotation ends.
inline std::string trusted_roots(const Cluster& cluster) {
  const std::string& present = cluster.root_ca_cert_pem();
  if (!cluster.has_root_rotation()) return present;
  return present + (present.ends_with('\n') ? "" : "\n") + cluster.root_rotation().cert_pem();
}

}  // namespace skein
