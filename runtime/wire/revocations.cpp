#include "runtime/wire/revocations.h"

#include <vector>

#include "events/base/epoch.h"
#include "events/domain/node.h"
#include "runtime/identity/root_ca.h"

namespace skein {
namespace {

IssuedAt shown_by(const Node& node) {
  const TlsInfo& tls = node.description().tls();
  return {Term{tls.issued_term()}, LogIndex{tls.issued_index()}};
}

bool is_older_cluster(const IssuedAt& issued, const IssuedAt& own) {
  return epoch_of(issued.term) < epoch_of(own.term);
}

}  // namespace

bool is_superseded(const IssuedAt& issued, const Node& node) { return issued < shown_by(node); }

void Revocations::restart(const View& from) {
  const std::vector<std::string> removed = from.removed_nodes();
  const MutexLock lock{mutex_};
  nodes_ = {};
  removed_ = {removed.begin(), removed.end()};
  for (const NodePtr& node : from.nodes()) note(*node);
}

void Revocations::follow(const Change& change) {
  if (change.kind != Aggregate::node) return;
  const MutexLock lock{mutex_};
  if (!change.removed) return note(*std::get<NodePtr>(change.state));
  nodes_.erase(change.id);
  removed_.insert(change.id);
}

void Revocations::note(const Node& node) {
  Known& known = nodes_[node.id()];
  known.certificate = shown_by(node);
  known.revision = LogIndex{node.revision()};
  known.changed_at_ns = node.updated_at_ns();
  known.manages = node::acting_role(node) == MANAGER;
  if (!known.manages) known.worked = known.revision;
}

CallerKind Revocations::kind_of(const PeerIdentity& caller, const IssuedAt& own, Certificates good) const {
  const MutexLock lock{mutex_};
  if (removed_.contains(caller.node_id)) return CallerKind::removed;
  const auto at = nodes_.find(caller.node_id);
  const Known* const node = at == nodes_.end() ? nullptr : &at->second;
  if (node != nullptr && good == Certificates::newest && caller.issued < node->certificate)
    return CallerKind::superseded;
  if (caller.role != MANAGER) return CallerKind::worker;
  if (node == nullptr || node->manages) return CallerKind::manager;
  if (is_older_cluster(caller.issued, own)) return CallerKind::left_behind;
  if (is_older_cluster(own, caller.issued)) return CallerKind::manager;
  return is_newer(caller, *node) ? CallerKind::manager : CallerKind::worker;
}

// Whether the certificate is newer than the last record about the node that this manager has read. Both must be of one
// epoch: the logs of two epochs have different records at the same index.
bool Revocations::is_newer(const PeerIdentity& caller, const Known& node) {
  if (caller.issued.noted()) return caller.issued.index >= node.revision;
  return caller.valid_from.ns + kBackdatedNs > node.changed_at_ns;
}

bool Revocations::is_superseded(const std::string& node_id, const IssuedAt& issued) const {
  const MutexLock lock{mutex_};
  const auto known = nodes_.find(node_id);
  return known != nodes_.end() && issued < known->second.certificate;
}

bool Revocations::predates_demotion(const std::string& node_id, const IssuedAt& issued) const {
  const MutexLock lock{mutex_};
  const auto known = nodes_.find(node_id);
  return known != nodes_.end() && known->second.manages && issued.index < known->second.worked;
}

}  // namespace skein
