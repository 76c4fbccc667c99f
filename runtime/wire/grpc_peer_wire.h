// GrpcPeerWire: the port PeerWire over events/proto/wire.proto, one link a peer (peer_link.h).
//
// Peers are those of set_peers() and introduce(), and managers that have connected to this one, but not this node
// itself; what is for others is dropped, and forward() to others answers unavailable. Who is new or was away must
// answer managers that its own log does not name yet: if all it knows are gone, nobody introduces it, and its vote may
// count. Each says where it is when it connects, and that holds before what the log says: a manager that comes back at
// another address may be needed for the quorum that could log it. Threads: any but gRPC's for the destructor, which
// ends all calls and waits until no reply is owed.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/peer_wire.h"
#include "events/proto/wire.pb.h"
#include "runtime/system/mutex.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/tls.h"

namespace skein {

class LiveCalls;
class PeerLink;

class GrpcPeerWire final : public PeerWire {
 public:
  // `own_addr`: host:port where others reach this manager.
  explicit GrpcPeerWire(CredentialsSource credentials, std::string own_addr = {});
  ~GrpcPeerWire() override;

  void set_peers(const std::vector<RaftPeer>& peers) override;
  void introduce(const std::vector<wire::ManagerAddress>& managers);   // as the swarm's news say
  void heard_at(const std::string& node_id, const std::string& addr);  // as the peer itself says
  void send(std::vector<raft::Message> messages) override;
  void forward(const std::string& leader_id, Command command, const Caller& caller,
               std::function<void(const Outcome&)> reply) override;

 private:
  static constexpr std::size_t kWaitsMax = 64;

  std::shared_ptr<PeerLink> link_to(const std::string& node_id) const;
  void connect() REQUIRES(mutex_);

  const CredentialsSource credentials_;
  const std::string own_addr_;
  const std::shared_ptr<LiveCalls> calls_;
  mutable Mutex mutex_;
  // Addresses, by node id.
  std::map<std::string, std::string> members_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> introduced_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> heard_ GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<PeerLink>> links_ GUARDED_BY(mutex_);
  WorkPool waits_{kWaitsMax};  // for handshakes and full sockets of direct connections
};

}  // namespace skein
