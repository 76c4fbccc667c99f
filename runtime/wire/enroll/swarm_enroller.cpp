#include "runtime/wire/enroll/swarm_enroller.h"

#include <utility>

#include "events/domain/trusted_roots.h"
#include "events/views/certified_role.h"
#include "runtime/identity/cluster_root.h"
#include "runtime/identity/join_token.h"
#include "runtime/wire/revocations.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

Refusal not_a_node(const std::string& node_id) {
  return {Errc::forbidden, "node " + node_id + " is not part of this swarm; make it leave its swarm and join again"};
}

ReadPayload payloads_of(const std::shared_ptr<Gateway>& gateway) {
  return [gateway](const std::string& digest) { return gateway->payload(digest); };
}

Result<NodeRole> role_shown(const Cluster& cluster, const ReadPayload& payload, const std::string& token) {
  auto worker = payload(cluster.worker_token_payload());
  if (!worker) return worker.refusal();
  auto manager = payload(cluster.manager_token_payload());
  if (!manager) return manager.refusal();
  return role_of_token(token, *worker, *manager);
}

Command joining(const wire::JoinRequest& request, const std::string& node_id, NodeRole role, const std::string& addr) {
  Command command;
  JoinNode& join = *command.mutable_join_node();
  join.set_node_id(node_id);
  join.set_role(role);
  join.set_availability(request.availability());
  *join.mutable_description() = request.description();
  join.set_addr(addr);
  return command;
}

}  // namespace

struct SwarmEnroller::Seen {
  std::shared_ptr<Gateway> gateway;
  ClusterPtr cluster;
  NodePtr node;  // nullptr: none of that id
  NodeRole role = WORKER;
  IssuedAt at;   // as far as the log was read
  WallTime now;  // the cluster's time
};

Result<SwarmEnroller::Seen> SwarmEnroller::look(const std::string& node_id) const {
  Seen seen{parts_.gateway(), nullptr, nullptr, WORKER, {}, {}};
  if (!seen.gateway) return Refusal{Errc::unavailable, "this node is not a manager of the swarm; try another node"};
  if (seen.gateway->node_id() != node_id)
    if (auto fresh = seen.gateway->barrier(); !fresh) return fresh.refusal();
  seen.gateway->read([&](const View& view) {
    seen.cluster = view.cluster();
    seen.node = view.node(node_id);
    if (seen.node) seen.role = certified_role(view, *seen.node);
    seen.at = {view.term(), view.index()};
  });
  seen.now = seen.gateway->cluster_time().value_or(parts_.clock.now());
  if (!seen.cluster)
    return Refusal{Errc::unavailable, "this manager has not received the swarm's state yet; try another manager"};
  return seen;
}

Result<wire::Certificate> SwarmEnroller::issue(const Seen& seen, const std::string& csr_pem) const {
  auto root = signing_root(*seen.cluster, payloads_of(seen.gateway));
  if (!root) return root.refusal();
  const NodeSubject subject{seen.node->id(), seen.cluster->id(), seen.role, seen.at};
  auto chain = issue_certificate(*root, csr_pem, subject, seen.cluster->spec().node_cert_expiry_ns(), seen.now);
  if (!chain) return chain.refusal();
  wire::Certificate certificate;
  certificate.set_cert_pem(*std::move(chain));
  certificate.set_root_ca_cert_pem(trusted_roots(*seen.cluster));
  certificate.set_role(subject.role);
  return certificate;
}

Result<wire::TrustReply> SwarmEnroller::trust() {
  const auto seen = look({});
  if (!seen) return seen.refusal();
  wire::TrustReply reply;
  reply.set_root_ca_cert_pem(seen->cluster->root_ca_cert_pem());
  return reply;
}

Result<wire::JoinReply> SwarmEnroller::join(const wire::JoinRequest& request, const std::string& seen_addr) {
  auto node_id = node_id_of_request(request.csr_pem());
  if (!node_id) return node_id.refusal();
  auto seen = look(*node_id);
  if (!seen) return seen.refusal();
  const auto role = role_shown(*seen->cluster, payloads_of(seen->gateway), request.join_token());
  if (!role) return role.refusal();
  if (const std::string& release = request.description().engine_version();
      release.starts_with("0.1.") || release.starts_with("0.2."))
    return release_too_old(request.description().hostname());
  const std::string addr = request.addr().empty() ? seen_addr : request.addr();
  const Outcome joined =
      seen->gateway->submit(joining(request, *node_id, *role, addr), {"node " + *node_id, "swarm join"});
  if (joined.code() != 0) return Refusal{static_cast<Errc>(joined.code()), joined.text()};
  seen = look(*node_id);
  if (!seen) return seen.refusal();
  if (!seen->node) return not_a_node(*node_id);  // removed in the same moment
  auto certificate = issue(*seen, request.csr_pem());
  if (!certificate) return certificate.refusal();
  wire::JoinReply reply;
  reply.set_cluster_id(seen->cluster->id());
  reply.set_role(certificate->role());
  *reply.mutable_certificate() = *std::move(certificate);
  reply.set_addr(addr);
  reply.set_data_path_port(seen->cluster->data_path_port());
  bool has_state = false;  // a manager that is stopping reads an empty View
  seen->gateway->read([&](const View& view) {
    has_state = view.cluster() != nullptr;
    for (const NodePtr& node : view.nodes()) {
      if (node->role() != MANAGER) continue;
      wire::ManagerAddress& known = *reply.add_managers();
      known.set_node_id(node->id());
      known.set_addr(node->manager().addr());
    }
  });
  if (!has_state) return Refusal{Errc::unavailable, "this manager is stopping; try another manager"};
  return reply;
}

Result<wire::Certificate> SwarmEnroller::renew(const PeerIdentity& caller, const wire::RenewRequest& request) {
  const auto seen = look(caller.node_id);
  if (!seen) return seen.refusal();
  if (!seen->node) return not_a_node(caller.node_id);
  if (is_superseded(caller.issued, *seen->node))
    return may_call(WireCall::renew, CallerKind::superseded)
        .refusal();  // this manager lagged behind when the call came
  return issue(*seen, request.csr_pem());
}

Result<wire::Certificate> SwarmEnroller::readmit(const wire::ReadmitRequest& request) {
  const auto shown = read_identity(request.expired_cert_pem());
  if (!shown) return shown.refusal();
  const auto seen = look(shown->node_id);
  if (!seen) return seen.refusal();
  const WallTime when_good{shown->valid_until.ns - 1'000'000'000};
  const Result<void> genuine =
      check_certificate(request.expired_cert_pem(), seen->cluster->root_ca_cert_pem(), when_good);
  // The certificate may be from an earlier root. With a forged one, a caller learns only that the id is no member.
  if (!genuine && !seen->node && shown->cluster_id == seen->cluster->id())
    return may_call(WireCall::renew, CallerKind::removed).refusal();
  if (!genuine) return genuine.refusal();
  if (!is_signed(request.csr_pem(), request.signature(), request.expired_cert_pem()))
    return Refusal{Errc::unauthenticated, "the request is not signed with the expired certificate's key"};
  if (!seen->node || shown->cluster_id != seen->cluster->id()) return not_a_node(shown->node_id);
  // Issued while the cluster's time was ahead. It would become valid by itself, so it needs no operator's permission.
  const bool early = shown->valid_from > seen->now && !is_superseded(shown->issued, *seen->node);
  if (!early && seen->node->readmit_until_ns() < seen->now.ns)
    return Refusal{Errc::forbidden, "the certificate of node " + shown->node_id +
                                        " has expired; run \"skein node readmit " + shown->node_id +
                                        "\" on a manager to let it in again"};
  return issue(*seen, request.csr_pem());
}

}  // namespace skein
