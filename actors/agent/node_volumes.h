// NodeVolumes: the state of the volumes actor (volumes_actor.h). It passes orders, requests and results to the pure
// machines, and their jobs to the store. Threads: the actor's.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "actors/plan/volume/replica.h"
#include "actors/plan/volume/replica_local_move.h"
#include "actors/ports/session_wire.h"
#include "actors/ports/volume_store.h"
#include "events/base/clock.h"

namespace skein {

class NodeVolumes {
 public:
  // An act runs on the actor's thread, or never if the actor has ended.
  struct Thread {
    std::function<void(std::function<void()>)> post;  // from any thread
    std::function<void(std::int64_t wait_ns, std::function<void()>)> after;
    std::function<std::int64_t()> now_ns;  // steady
  };
  NodeVolumes(std::string node_id, VolumeStore& store, const Clock& clock, Thread thread);
  ~NodeVolumes();
  NodeVolumes(const NodeVolumes&) = delete;
  NodeVolumes& operator=(const NodeVolumes&) = delete;

  void set_session(FromAgentSink to_leader);
  void set_orders(const VolumeOrders& orders);
  // For a node whose containers have stopped. Calls `done` when the copies have the last changes, or cannot get them.
  void shut_down(std::function<void()> done);

 private:
  class Authority;
  // Returns true if it has answered, which it must do when `is_late`.
  struct Request {
    std::int64_t until_ns = 0;
    std::function<bool(plan::VolumeReplica&, plan::ReplicaTime&, bool is_late)> answers;
  };
  struct Kept {
    plan::VolumeReplica replica;
    std::uint64_t serial = 0;  // results for an earlier replica of the volume are ignored
    std::int64_t timer_ns = plan::kReplicaNever;
    std::list<Request> requests = {};
    VolumeReport report = {};
    bool was_frozen = false, was_called_orphan = false;
  };
  struct Moved {
    plan::LocalMover mover;
    std::int64_t timer_ns = plan::kReplicaNever;
  };
  struct BackupJob {
    std::uint64_t serial = 0;
    std::string manager = {};                 // that runs restic for it
    std::optional<BackupReport> report = {};  // when it has ended
  };

  plan::ReplicaTime time() const { return {thread_.now_ns(), clock_.now().ns}; }
  Kept& kept_for(const PoolName& pool);
  Kept* named(const std::string& name);
  template <class... Values, class Input>
  std::function<void(Values...)> input_for(const Kept& kept, Input input);
  void step(Kept& kept);
  void run_jobs(const Kept& kept, plan::ReplicaStep& step);
  void log_changes(Kept& kept, const VolumeReport& report);
  void await_last_changes(std::function<void()> done);
  void set_moves(const VolumeOrders& orders);
  void step_move(std::uint64_t index);
  void set_backups(const VolumeOrders& orders);
  void set_port_user(const std::string& user, bool needs_port);
  void follow_port();
  void report_soon();
  void report(bool is_complete, const VolumeHoldings* holdings = nullptr);

  const std::string me_;
  VolumeStore& store_;
  const Clock& clock_;
  const Thread thread_;
  std::map<std::string, Kept> volumes_;  // by id
  std::map<std::uint64_t, Moved> moves_;
  std::map<std::string, BackupJob> backups_;
  std::vector<BackupOrder> relayed_;
  std::uint64_t serials_ = 0;
  bool has_orders_ = false;

  std::set<std::string> port_users_;  // ids of volumes, indexes of moves, and "relay"
  bool listens_ = false, is_port_busy_ = false;
  plan::JobRetry port_retry_;

  FromAgentSink to_leader_;
  std::set<std::string> changed_;  // volumes
  std::string reported_rest_;      // moves and backups, serialized
  bool is_report_due_ = false;
};

}  // namespace skein
