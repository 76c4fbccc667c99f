// ManagerParts: what a node's actor system (actors/node_system.h) needs to run the actors of a manager.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/manager/retention/retention_plan.h"
#include "actors/ports/peer_wire.h"
#include "events/store/event_log.h"
#include "events/store/lmdb/segment_store.h"
#include "events/store/log_level.h"
#include "events/views/view.h"

namespace skein {

class AlarmPort;
struct CertificatePorts;

// What a node has while it is a manager.
struct ManagerParts {
  std::shared_ptr<EventLog> log;
  std::shared_ptr<SegmentStore> segments = {};  // null: past states are computed from the log and its snapshots
  PeerWire* peers = nullptr;                    // null: there are no other managers
  std::string addr;                             // host:port where other managers reach this one
  bool founding = false;                        // an empty log starts a new cluster; else it waits to be added to one
  // The other managers are lost: continue with this log as the only one. They become workers. Set for one start only.
  bool force_new_cluster = false;
  std::chrono::seconds restart_grace{15};       // while it leads: grace period for a node whose daemon was killed
  std::uint64_t records_for_snapshot = 50'000;  // a manager that lacks more records than this gets a snapshot first
  std::uint32_t log_level = kLogLevel;          // the newest log format that this manager can read
  // Called with each whole state, before records are folded onto it: at the start, and when a snapshot replaces it.
  // Also called with the current state after payloads were repaired.
  std::function<void(const View&)> on_state = {};
  // Called with each change of the cluster and its nodes, in order, before a snapshot includes it. A restart repeats
  // some changes. Runs on an actor's thread, so it must return quickly.
  std::function<void(const Change&)> on_change = {};
  RetentionRules retention = {};
  // For the retention (retention/retention_actor.h); both may be empty. Neither is called after the actors have ended.
  std::function<void(std::function<void()>)> archive_thread = {};
  std::function<std::vector<std::uint64_t>()> signed_sizes = {};
  std::shared_ptr<const CertificatePorts> certificates = {};  // null: it makes and orders none while it leads
  std::function<std::uint64_t()> drill_since = {};            // as in World; empty: it is no drill
  bool logs_problems = true;                                  // while it leads; a rehearsal logs none
  std::shared_ptr<AlarmPort> alarms = {};                     // null: it sends none while it leads
};

}  // namespace skein
