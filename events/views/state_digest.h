// state_digest: the digest of one aggregate's state, over the fields that managers of all releases fold.
//
// Node.user_revision and Cluster.user_revision are left out, because managers without these fields must get the same
// digest. For the same reason a snapshot has them in a separate list (user_changes.cpp). Pure; any thread.
#pragma once
#include "events/views/aggregates.h"
#include "events/views/digest_sum.h"

namespace skein {

template <class State>
DigestSum state_digest(DigestKind kind, const State& state) {
  return DigestSum::of(kind, state);
}
DigestSum state_digest(DigestKind kind, const Node& state);
DigestSum state_digest(DigestKind kind, Cluster state);

}  // namespace skein
