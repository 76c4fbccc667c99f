// SwarmNode: this machine's place in a swarm, or that it has none.
//
// Is: founding, joining, leaving, unlocking, and coming back after a restart. Is not: the engine API (it calls this
// through NodeControl), what runs meanwhile (swarm_membership.h), the containers (the executor outlives this).
// State on disk: <data-root>/swarm. If founding or joining did not finish, the folder is removed at the next start.
// Threads: any at once; one change of place at a time. Errors: Docker's texts; a damaged log is Errc::fault.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "runtime/api/node_control.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/networks/node_networks.h"
#include "runtime/node/daemon_config.h"
#include "runtime/node/host_facts.h"
#include "runtime/swarm/swarm_membership.h"

namespace skein {

inline constexpr const char* kAlreadyPart =
    "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.";

class SwarmNode final : public NodeControl {
 public:
  struct Parts {
    const DaemonConfig& config;
    HostFacts facts;
    CrunExecutor& executor;
    ImageStore& images;
    NetworkPlane& plane;
    NodeNetworks& networks;
    const Clock& clock;
    std::function<std::unique_ptr<Rng>()> make_rng;
    std::vector<FoundContainer> found;            // by the executor, before this starts
    std::function<void(const Refusal&)> give_up;  // the log can no longer be trusted or written
    CatalogFeed* catalog = nullptr;               // outlives this
    AccessFeed* access = nullptr;                 // likewise
    OnCertificateRefused on_refused = {};         // may be empty
  };
  // Comes back into the swarm this node was in, if any.
  static Result<std::unique_ptr<SwarmNode>> open(Parts parts);
  ~SwarmNode() override;

  // The network of standalone containers, in a swarm or not. attach() blocks until the kernel has it.
  Result<SandboxSeen> attach(const WantedSandbox& sandbox);
  void detach(const TaskId& container);
  // On networks of the swarm, too (actors/node_system.h). not_found: this node is in no swarm.
  Result<std::vector<TaskNetwork>> join_networks(const AttachedContainer& container);
  std::vector<Network> node_networks_of(const TaskId& container) const;  // those of them that are not overlays
  void leave_networks(const TaskId& container);

  // To be called regularly (host_changes.cpp). Both do nothing while the node joins or leaves.
  void follow_address();  // if the node's interface has another address, takes part in the swarm with that one
  void sweep_networks();  // repairs the kernel's networking

  std::shared_ptr<Gateway> gateway() const;       // nullptr while not a manager
  std::shared_ptr<LogAudit> audit() const;        // likewise
  void settings_are(const DaemonConfig& config);  // after a reload; the cluster hears of labels within a moment
  void stop();                                    // ends the actors; containers run on

  Result<std::string> init(const SwarmInit& request, const Caller& caller) override;
  Result<void> join(const SwarmJoin& request, const Caller& caller) override;
  Result<void> leave(bool force, const Caller& caller) override;
  Result<void> unlock(const std::string& key) override;
  Result<void> backup(const std::string& file) override;
  Result<RestoreOutcome> restore(const std::string& file, const std::string& advertise_addr, RestoreKind kind) override;
  Result<void> reconnect(const std::string& addr) override;
  LocalState state() const override;
  HostFacts facts() const override;
  std::vector<LocalNetwork> local_networks() const override;
  Result<std::string> create_network(const NetworkSpec& spec) override;
  Result<void> remove_network(const std::string& id) override;
  std::vector<NetworkPtr> carried_networks() const override;

 private:
  explicit SwarmNode(Parts parts) : parts_{std::move(parts)} {}

  std::string swarm_dir() const { return parts_.config.data_root + "/swarm"; }
  std::shared_ptr<SwarmMembership> membership() const;
  void settle(std::shared_ptr<SwarmMembership> stay);
  bool is_locked() const;
  void set_locked(bool locked);
  MembershipParts membership_parts() const;
  Result<void> come_back();
  Result<void> resume(const std::string& unlock_key);  // over what the folder holds
  void forget();                                       // the folder
  Result<void> found_anew(const SwarmInit& request);
  static Result<RestoreOutcome> prepare_restore(const std::string& dir, const std::string& advertise_addr,
                                                RestoreKind kind);
  static Result<void> confirm_restore(const SwarmMembership& membership, NodeFile& file);
  Result<void> begin_again(const std::string& unlock_key, LogStart start);
  static Result<void> may_leave(const SwarmMembership& stay);
  void remove_tasks();
  Result<void> clear_networks();
  void apply_networks();  // of the node, once they have changed
  // Outside a swarm: all that the network plane is to have. A sandbox counts from attach() on, before its container has
  // processes.
  WantedNetwork standing() const;

  Parts parts_;
  mutable std::mutex facts_mutex_;  // guards parts_.facts
  std::mutex changing_;             // one change of place at a time
  mutable std::mutex mutex_;        // membership_, locked_
  std::shared_ptr<SwarmMembership> membership_;
  bool locked_ = false;                    // a manager that waits for the unlock key; its containers run on
  std::optional<std::string> moving_key_;  // under changing_: the unlock key, from follow_address() until it succeeds
  mutable std::mutex attached_mutex_;
  std::map<TaskId, WantedSandbox> attached_;  // of standalone containers, since this began
};

}  // namespace skein
