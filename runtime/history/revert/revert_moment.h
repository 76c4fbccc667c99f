// The moment that a revert returns to: before a command, or before the last changes; and whether it is a good one.
//
// Threads: any but an actor's; blocks while the log is read. Errors: the log's, and as stated.
#pragma once
#include <cstdint>
#include <set>
#include <string>

#include "actors/plan/revert/revert_state.h"
#include "actors/ports/gateway.h"
#include "events/proto/revert.pb.h"

namespace skein {

// Commands that are to be undone.
struct UndoneCommands {
  std::uint64_t before = 0;  // the index before the first of them
  std::uint64_t after = 0;   // of the last
  std::string text;          // for people
  std::string command_id = {};
  std::set<plan::ObjectName> objects = {};      // that they have changed; only of command_to_undo()
  std::set<plan::ObjectName> overwritten = {};  // those that another command has changed while this revert ran
};

// The last burst (change_bursts.h) up to `last` that had an effect. not_found: the search has found none.
Result<UndoneCommands> last_burst(Gateway& gateway, const plan::RevertScope& scope, std::uint64_t last);

// One command, or all steps of a revert. invalid: the log has no such command; it has changed nothing that a revert
// covers. conflict: it is a revert that is still under way.
Result<UndoneCommands> command_to_undo(Gateway& gateway, const std::string& typed, std::uint64_t last);

// Adds a warning and better moments to `plan` if `past` lies within a burst, a revert or an update that has failed.
Result<void> offer_better_moments(Gateway& gateway, const plan::RevertScope& scope, const plan::RevertState& past,
                                  std::uint64_t last, RevertPlan& plan);

}  // namespace skein
