// ManagerActors: what runs on a node only while it is a manager, one of those that keep the log: log, view,
// leadership, forwarder, retention and eraser, with the disk actor under them. Made when the node becomes a manager,
// ended when it is one no more.
//
// Runs on any actor system, so that tests put several on the fake scheduler. Threads: start() and stop() from one that
// is no actor's. Errors: see start().
#pragma once
#include <functional>
#include <latch>
#include <memory>
#include <string>

#include "actors/base/commit_signal.h"
#include "actors/base/node_messages.h"
#include "actors/base/peer_table.h"
#include "actors/base/view_messages.h"
#include "actors/manager/eraser_actor.h"
#include "actors/manager/forwarder_actor.h"
#include "actors/manager/log_disk.h"
#include "actors/manager/log_messages.h"
#include "actors/manager/manager_parts.h"
#include "actors/manager/past/past_reader.h"
#include "actors/manager/past/segment_backfill.h"
#include "actors/manager/retention/retention_actor.h"
#include "events/raft/log_reader.h"

namespace caf {
class actor_system;
}

namespace skein {

// The group as others hold it: handles, and what the actors share with threads outside. Copies are cheap.
struct ManagerHandles {
  std::string node_id;
  std::shared_ptr<EventLog> log;
  std::shared_ptr<CommitSignal> signal;
  std::shared_ptr<PeerTable> table;
  WorldPtr world;
  LogActor log_actor;
  ViewActor view;
  std::shared_ptr<PastReader> past;
  LeadershipActor leadership;
  SessionActor session;  // this node's own
  ForwarderActor forwarder;
  RetentionActor retention;
  EraserActor eraser;
  std::shared_ptr<const RetentionParts> retention_parts;
};

struct ManagerArgs {
  std::string node_id;
  ManagerParts parts;
  const Clock* clock = nullptr;
  std::function<std::unique_ptr<Rng>()> make_rng;
  SessionActor session;  // this node's own: told when this manager leads
  std::function<void(const Refusal&)> give_up;
  std::unique_ptr<LogDisk> disk = nullptr;  // tests set one; nothing has a thread of its own then
  PeersPtr managers = nullptr;              // set in a rehearsal: they are as this says, whatever Raft knows
};

class ManagerActors {
 public:
  // Folds the newest snapshot, recovers Raft and starts the actors. Refused: the log cannot be read.
  static Result<std::unique_ptr<ManagerActors>> start(caf::actor_system& system, ManagerArgs args);
  ~ManagerActors();  // REQUIRES: the actors have ended
  ManagerActors(const ManagerActors&) = delete;
  ManagerActors& operator=(const ManagerActors&) = delete;

  const ManagerHandles& handles() const { return handles_; }
  // Until the first record of the own term is folded, and with it everything acknowledged in an earlier life. Returns
  // at once when there are other voters: they may be away. Does not wait for a record that the disk does not take.
  void wait_until_folded() const;

  // Gives the lead to another manager, if this one has it and there is one, and waits until it is gone; not for long.
  void hand_over() const;
  void end();               // asks the actors to end; tails end, too
  void wait_ended() const;  // blocks until they have

 private:
  ManagerActors() = default;
  void read_past(const std::shared_ptr<SegmentStore>& segments);
  std::function<void(const View&)> start_retention(caf::actor_system& system, const ManagerArgs& args);

  ManagerHandles handles_;
  std::unique_ptr<raft::StoredLog> reader_;
  std::unique_ptr<LogDisk> disk_;
  std::unique_ptr<SegmentBackfill> backfill_;
  LogIndex last_;                                                        // of the log when it started
  bool alone_ = true;                                                    // the only voter
  std::shared_ptr<std::latch> ended_ = std::make_shared<std::latch>(6);  // one for each actor
};

}  // namespace skein
