// The state of the session actor (session_actor.h). Threads: the actor's.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "actors/agent/agent_log_relay.h"
#include "actors/agent/node_watch.h"
#include "actors/agent/session_actor.h"
#include "actors/base/problem_messages.h"
#include "actors/plan/network/held_digests.h"
#include "actors/plan/node/heartbeat_schedule.h"
#include "actors/plan/node/leader_search.h"
#include "actors/plan/node/liveness.h"

namespace skein {

struct SessionState {
  enum class Phase : unsigned char { resting, asking, attending, removed };

  static inline const char* name = "session";
  ~SessionState() {
    if (logs) logs->session_ended();
    if (args.entry != nullptr) args.entry->report_to({});
    if (to_manager) to_manager->end({Errc::unavailable, "this node is stopping"});
  }

  SessionArgs args;
  std::optional<plan::LeaderSearch> search;
  std::unique_ptr<Rng> rng;
  std::uint64_t instance = 0;                 // AgentHello.instance
  std::shared_ptr<ManagerEndpoint> endpoint;  // of the manager on this node
  bool endpoint_asked = false;                // in this round
  std::string addr;                           // of the manager asked last; empty: the one on this node
  Phase phase = Phase::resting;
  std::uint64_t attempt = 0;  // the newest; what earlier ones still say is ignored
  std::uint64_t timer = 0;    // likewise
  FromAgentSink to_manager;
  Term term;  // the highest a leader has welcomed us in
  plan::HeartbeatSchedule heartbeats;
  int unanswered = 0;
  bool is_taken = false;         // while asking: a leader has taken the request, and its welcome is to come
  plan::HeldDigests held_tasks;  // of what the mesh has got
  std::optional<AgentLogRelay> logs;
  std::optional<NodeWatch> watch;
  std::uint64_t watch_timer = 0;  // the one that counts
  std::int64_t watch_at_ns = 0;   // when it fires; 0: none is armed
  std::string leader_id;
  bool other_managers = false;  // than the one that leads
  std::int64_t searching_since_ns = 0;
  std::string last_refusal;                     // in this search
  bool unconfirmed = false;                     // Welcome.unconfirmed of the last session
  std::shared_ptr<const ProblemList> problems;  // null: this node does not look for any
  std::shared_ptr<const PathReport> paths;      // null: it is not in the tunnel
};

}  // namespace skein
