// EffectRunner: carries out the effects of the role machine (actors/plan/node/role_effect.h) on this machine, and owns
// the halves that they start. It decides nothing.
//
// State on disk: <data-root>/swarm. Threads: perform() on the effects' thread; the other functions on any.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/proto/commands.pb.h"
#include "runtime/swarm/agent_services.h"
#include "runtime/swarm/manager_services.h"
#include "runtime/swarm/swarm_bootstrap.h"
#include "runtime/system/published.h"

namespace skein {

// What the effects of a request need, and what they leave for later effects and for its caller.
struct RequestArguments {
  SwarmInit init = {};
  SwarmJoin join = {};
  Caller caller = {};
  std::string unlock_key = {};  // secret
  std::string addr = {};        // to advertise after a restore; of the manager to reconnect to
  BackupFile backup_file = {};
  RestoreOutcome restore = {};
  Command founding = {};  // secret
};

class EffectRunner {
 public:
  // What runs; each may be null.
  struct Running {
    std::shared_ptr<AgentServices> agent;
    std::shared_ptr<JournaledLog> log;
    std::shared_ptr<LogHeads> heads;
    std::shared_ptr<const KeyLock> lock = {};  // with `log`
  };

  // `parts` and `role` outlive it. `found`: the tasks that the executor has found at the start of the daemon.
  EffectRunner(const SwarmParts& parts, RoleDriver& role, std::vector<FoundContainer> found)
      : parts_{parts}, role_{role}, found_{std::move(found)} {}

  plan::EffectResult perform(const plan::RoleEffect& effect, RequestArguments* arguments);
  // Do not keep the result: a log is not released while anybody has it.
  std::shared_ptr<const Running> running() const { return running_.get(); }
  Result<void> back_up(const BackupFile& file) const;  // the manager
  void interrupt() { enrollment_.interrupt(); }        // effects that wait for other nodes end, also later ones

 private:
  using Kind = plan::RoleEffect::Kind;
  // Each handles some kinds, and passes the others to the next one.
  Result<void> change_folder(const plan::RoleEffect& effect, RequestArguments* arguments, plan::EffectResult& result);
  Result<void> serve_request(const plan::RoleEffect& effect, RequestArguments* arguments, plan::EffectResult& result);
  Result<void> change_agent(const plan::RoleEffect& effect, plan::EffectResult& result);
  Result<void> change_manager(const plan::RoleEffect& effect, plan::EffectResult& result);

  Result<void> read_folder(plan::EffectResult& result);
  void remove_folder();
  Result<void> bootstrap(Kind kind, RequestArguments& arguments);
  Result<void> unpack(RequestArguments& arguments);
  Result<void> check_key(const std::string& key);
  Result<void> find_manager(const std::string& addr, plan::EffectResult& result);
  Result<void> start_agent(const NodeFile& file, plan::EffectResult& result);
  void stop_member();
  void remove_tasks();
  Result<void> keep_log_aside() const;
  std::string node_file() const { return parts_.dir() + "/node.json"; }

  const SwarmParts& parts_;
  RoleDriver& role_;
  Enrollment enrollment_;
  std::optional<std::vector<FoundContainer>> found_;  // nullopt: an agent has run since, so the executor must be asked
  std::shared_ptr<KeyLock> kept_key_;                 // for the next start; kept until a member has started
  std::shared_ptr<AgentServices> agent_;
  std::unique_ptr<ManagerServices> manager_;
  Published<Running> running_{Running{}};
};

}  // namespace skein
