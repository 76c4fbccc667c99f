// Revocations: decides from the log whether a node's certificate is still valid. The wire's server asks it for every
// call (call_authorizer.h).
//
//   of a removed node                        refused
//   superseded: the node has a later one     refused for new calls; streams in progress continue
//   a manager's, but the node is a worker    a worker's, unless it is newer than what this manager knows of the node:
//                                            one that lags must take the log from a leader whose promotion it lacks
//   the same, from before a new cluster      valid for asking Raft which cluster replaced it, and for a session
//   the same, from a newer cluster           a manager's: it tells this manager that its cluster was replaced
//
// IssuedAt decides which is later, a certificate or a record; without it, the clocks of the issuers.
// follow() is ManagerParts::on_change. Threads: any; nothing blocks.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "events/base/indexed_id_map.h"
#include "events/views/view.h"
#include "runtime/identity/certificate.h"
#include "runtime/system/mutex.h"
#include "runtime/wire/access.h"

namespace skein {

// Whether the node already used a later certificate.
bool is_superseded(const IssuedAt& issued, const Node& node);

enum class Certificates : unsigned char { all, newest };  // which certificates of a node are valid

class Revocations {
 public:
  void restart(const View& from);  // sets the state to which follow() adds changes
  void follow(const Change& change);

  // `caller`: from a certificate that TLS has verified. `own`: when this manager's own certificate was issued.
  CallerKind kind_of(const PeerIdentity& caller, const IssuedAt& own, Certificates good) const;
  bool is_superseded(const std::string& node_id, const IssuedAt& issued) const;
  // For a node that was demoted and promoted again: a manager that lags behind may treat the certificate as a worker's.
  bool predates_demotion(const std::string& node_id, const IssuedAt& issued) const;

 private:
  struct Known {
    IssuedAt certificate;  // the one that the node uses, as it reported
    LogIndex revision;
    LogIndex worked;  // last revision at which it was a worker
    std::int64_t changed_at_ns = 0;
    bool manages = false;  // it is a manager, or is to be one
  };
  void note(const Node& node) REQUIRES(mutex_);
  static bool is_newer(const PeerIdentity& caller, const Known& node);

  mutable Mutex mutex_;
  IndexedIdMap<Known> nodes_ GUARDED_BY(mutex_);
  std::set<std::string, std::less<>> removed_ GUARDED_BY(mutex_);
};

}  // namespace skein
