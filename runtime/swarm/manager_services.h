// ManagerServices: what a manager has beside its agent: the log, its signed heads, the server for other nodes and the
// connections to the other managers. Each function is one effect of the role machine (actors/plan/node/role_effect.h).
//
// State on disk: log/, history/ and the signed heads. Threads: the effects' thread.
#pragma once
#include <future>
#include <memory>
#include <optional>
#include <vector>

#include "events/store/journaled_log.h"
#include "runtime/acme/acme_service.h"
#include "runtime/alarms/alarm_service.h"
#include "runtime/proof/log_heads.h"
#include "runtime/swarm/agent_services.h"
#include "runtime/swarm/manager_keys.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/grpc_peer_wire.h"
#include "runtime/wire/revocations.h"
#include "runtime/wire/wire_server.h"

namespace skein {

class ManagerServices {
 public:
  // The references outlive it.
  ManagerServices(const SwarmParts& parts, RoleDriver& role, AgentServices& agent)
      : parts_{parts}, role_{role}, agent_{agent} {}
  // Closes the log, and waits some seconds at most for calls that still read it. REQUIRES stop() after start().
  ~ManagerServices();
  ManagerServices(const ManagerServices&) = delete;
  ManagerServices& operator=(const ManagerServices&) = delete;

  // In the order of use.
  Result<plan::LogFacts> open_log(const NodeFile& file, const plan::Certified& certificate);
  Result<void> listen(const NodeFile& file);
  Result<std::optional<RestoreNote>> prepare_restored(const NodeFile& file);  // REQUIRES file.restore
  Result<void> start(const NodeFile& file, plan::LogStart start);
  void introduce(const std::vector<wire::ManagerAddress>& managers) { peers_->introduce(managers); }
  plan::LogFacts inspect(const plan::Certified& certificate) const;
  void stop();

  const std::shared_ptr<JournaledLog>& log() const { return log_; }
  const std::shared_ptr<LogHeads>& heads() const { return heads_; }

 private:
  std::shared_ptr<SegmentStore> open_segments() const;
  std::shared_ptr<LogHeads> open_heads(const NodeFile& file) const;
  std::shared_ptr<ManagerEndpoint> endpoint_for_others() const;

  const SwarmParts& parts_;
  RoleDriver& role_;
  AgentServices& agent_;
  std::string node_id_;
  KeyLock* lock_ = nullptr;         // the agent half's
  std::future<void> log_released_;  // ready when the last owner of log_ has destroyed it
  // In the order in which they open.
  std::shared_ptr<JournaledLog> log_;
  std::shared_ptr<SegmentStore> segments_;
  std::shared_ptr<LogHeads> heads_;
  std::unique_ptr<ManagerKeys> keys_;
  const std::shared_ptr<Revocations> revocations_ = std::make_shared<Revocations>();
  std::unique_ptr<GrpcPeerWire> peers_;
  std::shared_ptr<const void> port_;  // keeps the image exchange from listening
  std::unique_ptr<WireServer> server_;
  std::shared_ptr<acme::AcmeService> acme_;
  std::shared_ptr<alarms::AlarmService> alarms_;
  WorkPool archive_pool_{1};  // an archive on a slow file system must not delay the threads of the log
};

}  // namespace skein
