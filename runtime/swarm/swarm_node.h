// SwarmNode: this machine's part in a swarm, as the daemon and its APIs see it (docs/dev/design/role.md).
//
// It passes requests to the role machine, which decides them, and reads the machine's status. It has nothing to do with
// standalone containers. Threads: any at once. Requests that change the role run one after the other; no other call
// waits for them. Errors: Docker's texts; a damaged log is Errc::fault.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "actors/ports/log_audit.h"
#include "runtime/api/node_control.h"
#include "runtime/swarm/role_driver.h"
#include "runtime/swarm/swarm_parts.h"

namespace skein {

struct Credentials;
class EffectRunner;

class SwarmNode final : public NodeControl {
 public:
  // Continues in the swarm that this node was in, if any. `found`: what Executor::recover() has returned.
  static Result<std::unique_ptr<SwarmNode>> open(SwarmParts parts, std::vector<FoundContainer> found);
  ~SwarmNode() override;

  // To be called regularly; does not block. If the node's interface has another address, the node restarts with it.
  void follow_address();
  std::shared_ptr<Gateway> gateway() const;  // nullptr while not a manager
  std::shared_ptr<LogAudit> audit() const;   // likewise
  // Tells the leader that the containers are about to be stopped, and blocks while other nodes learn of that.
  // Returns the credentials of this node; null outside a swarm, or while it is locked.
  std::shared_ptr<const Credentials> announce_shutdown();
  // Interrupts requests that wait for other nodes, and ends the swarm's actors. Containers keep running.
  void stop();

  Result<std::string> init(const SwarmInit& request, const Caller& caller) override;
  Result<void> join(const SwarmJoin& request, const Caller& caller) override;
  Result<void> leave(bool force, const Caller& caller) override;
  Result<void> unlock(const std::string& key) override;
  Result<void> backup(const BackupFile& file) override;
  Result<RestoreOutcome> restore(const BackupFile& file, const std::string& advertise_addr, RestoreKind kind) override;
  Result<void> reconnect(const std::string& addr) override;
  LocalState state() const override;
  HostFacts facts() const override;

 private:
  using Deadline = std::chrono::steady_clock::time_point;
  SwarmNode(SwarmParts parts, std::vector<FoundContainer> found);

  Result<void> fetch_image(const std::string& reference, const std::stop_token& stop) const;
  bool wait_attending(const std::string& node_id, std::chrono::seconds at_most) const;
  bool wait_addressed(std::chrono::seconds at_most) const;

  const SwarmParts parts_;
  RoleDriver role_;
  const std::unique_ptr<EffectRunner> effects_;
};

}  // namespace skein
