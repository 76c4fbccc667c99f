// Commands for a standalone container (`docker run`), their outcomes, and the facts that its lifecycle depends on.
// Plain data. Units: as in the names.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein {

struct RestartState {
  std::uint64_t count = 0;       // restarts by the policy since a user started the container
  bool stopped_by_hand = false;  // stored on disk, like the count
  bool waiting = false;          // it has ended, and its policy will restart it; not stored on disk
  bool operator==(const RestartState&) const = default;
};

// `docker run --restart`
struct RestartRule {
  std::string name;            // "no", "on-failure", "always", "unless-stopped"; empty: "no"
  std::int64_t tries_max = 0;  // for on-failure; 0: no limit
  bool operator==(const RestartRule&) const = default;

  bool is_set() const { return !name.empty() && name != "no"; }
  // Whether to restart a container that ran and has ended with this code.
  bool restarts(const RestartState& state, int exit_code) const {
    if (state.stopped_by_hand) return false;
    if (name != "on-failure") return is_set();
    return exit_code != 0 && (tries_max == 0 || state.count < static_cast<std::uint64_t>(tries_max));
  }
};

// The part of a container's spec that its lifecycle depends on.
struct ContainerPolicy {
  std::string name;
  bool auto_remove = false;
  RestartRule restart = {};
  std::optional<HealthConfig> health_check = {};  // with its defaults filled in
};

// Prepared processes exist, with their network, and wait for the start.
enum class Processes : unsigned char { none, prepared, running };

// A container as the executor has stored it.
struct LifecycleFacts {
  std::string key;  // by which the engine and the executor know it
  std::string id;   // 64 hex digits, by which users know it
  ContainerPolicy policy = {};
  Processes processes = Processes::none;
  RestartState restart = {};
  bool has_started = false, has_finished = false;  // since it last got processes
  bool ran_before = false;                         // it was started before its latest prepare
  bool paused = false;
  bool is_set_aside = false;  // it has no restarts, health checks or automatic removal until a user starts it
  int exit_code = 0;
  std::int64_t ran_ns = 0;  // so far, or until it ended
};

// The end of a container's processes, started or only prepared.
struct ContainerEnd {
  int exit_code = 0;
  std::int64_t ran_ns = 0;
  bool is_shown_restarting = false;  // the executor has set RestartState::waiting
};

struct ContainerCommand {
  enum class Kind : unsigned char {
    prepare,  // creates network and processes, so that a client can attach before the start
    start,
    stop,
    restart,
    kill,
    pause,
    unpause,
    remove,
    prune,  // removes it unless it is up or prepared
    turn,   // gives the caller exclusive use until Engine::end_turn(); only stop and kill proceed meanwhile
    wait_stopped,
    wait_exit,  // the next one
    wait_removed,
    wait_no_processes,
  };
  Kind kind = Kind::start;
  int signal = 0;             // stop, restart: 0 is the container's own. kill
  std::int64_t grace_ms = 0;  // stop, restart: until SIGKILL; below 0: no limit
  bool stops = false;         // kill: the restart policy does not apply to the end that follows
  bool force = false;         // remove: also if it is up
  bool with_volumes = false;  // remove: its anonymous volumes, too

  bool is_wait() const { return kind >= Kind::wait_stopped; }
};

struct ContainerOutcome {
  bool is_unchanged = false;  // start, stop: it was in that state already
  int exit_code = 0;          // waits
};

// What `docker events` reports of a command. Changes of the container itself are reported by the executor.
struct CommandEvent {
  enum class Kind : unsigned char { kill, stop, restart, pause, unpause };
  Kind kind = Kind::kill;
  int signal = 0;  // as in the command
};

// Both run on a thread of the actors and must not block.
struct CommandCallbacks {
  std::function<void(Result<ContainerOutcome>)> done;  // called exactly once
  std::function<void(const CommandEvent&)> event = {};
};

inline Refusal not_removable(const std::string& name, const std::string& state) {
  return {Errc::conflict, "cannot remove container \"/" + name + "\": container is " + state +
                              ": stop the container before removing or force remove"};
}

inline Refusal not_killed() { return {Errc::fault, "tried to kill container, but did not receive an exit event"}; }

using CommandNumber = std::uint64_t;  // 0: the lifecycle's own work

}  // namespace skein
