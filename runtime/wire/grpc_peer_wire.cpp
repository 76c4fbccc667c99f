#include "runtime/wire/grpc_peer_wire.h"

#include <utility>

#include "actors/ports/refused_outcome.h"
#include "runtime/wire/peer_link.h"

namespace skein {

GrpcPeerWire::GrpcPeerWire(CredentialsSource credentials, std::string own_addr)
    : credentials_{std::move(credentials)}, own_addr_{std::move(own_addr)}, calls_{std::make_shared<LiveCalls>()} {}

GrpcPeerWire::~GrpcPeerWire() { calls_->end(); }

void GrpcPeerWire::set_peers(const std::vector<RaftPeer>& peers) {
  const MutexLock lock{mutex_};
  members_.clear();
  for (const RaftPeer& peer : peers) members_[peer.id()] = peer.addr();
  connect();
}

void GrpcPeerWire::introduce(const std::vector<wire::ManagerAddress>& managers) {
  const MutexLock lock{mutex_};
  introduced_.clear();
  for (const wire::ManagerAddress& manager : managers) introduced_[manager.node_id()] = manager.addr();
  connect();
}

void GrpcPeerWire::heard_at(const std::string& node_id, const std::string& addr) {
  const MutexLock lock{mutex_};
  if (std::exchange(heard_[node_id], addr) != addr) connect();
}

void GrpcPeerWire::connect() {
  std::map<std::string, std::string> wanted = heard_;
  wanted.insert(members_.begin(), members_.end());
  wanted.insert(introduced_.begin(), introduced_.end());
  wanted.erase(credentials_()->self.node_id);
  std::map<std::string, std::shared_ptr<PeerLink>> old = std::exchange(links_, {});
  for (auto& [id, addr] : wanted) {
    const auto kept = old.find(id);
    if (kept != old.end() && kept->second->addr() == addr)
      links_.insert(old.extract(kept));
    else
      links_[id] = std::make_shared<PeerLink>(PeerLink::Parts{id, addr, own_addr_, credentials_, calls_, waits_});
  }
  for (const auto& [id, link] : old) link->close();
}

std::shared_ptr<PeerLink> GrpcPeerWire::link_to(const std::string& node_id) const {
  const MutexLock lock{mutex_};
  const auto found = links_.find(node_id);
  return found == links_.end() ? nullptr : found->second;
}

void GrpcPeerWire::send(std::vector<raft::Message> messages) {
  for (raft::Message& message : messages)
    if (const auto link = link_to(message.to())) link->send(std::move(message));
}

void GrpcPeerWire::forward(const std::string& leader_id, Command command, const Caller& caller,
                           std::function<void(const Outcome&)> reply) {
  wire::ForwardedCommand forwarded;
  *forwarded.mutable_command() = std::move(command);
  forwarded.set_principal(caller.principal);
  forwarded.set_via(caller.via);
  forwarded.set_reason(caller.reason);
  forwarded.set_acting_as(caller.acting_as);
  if (const auto link = link_to(leader_id)) return link->forward(std::move(forwarded), std::move(reply));
  reply(refused(forwarded.command().id(), {Errc::unavailable, "the address of manager " + leader_id + " is unknown"}));
}

}  // namespace skein
