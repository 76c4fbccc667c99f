// What a manager does for Control.Revert: plans from the past and the present state, checks the access rules and the
// images, submits BeginRevert, and follows the log until the revert has ended (docs/dev/design/revert.md).
//
// Threads: any but an actor's; all functions block.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/base/rng.h"
#include "events/proto/revert.pb.h"
#include "runtime/query/image_locations.h"

namespace skein {

inline constexpr std::size_t kRevertNameBytesMax = 1024;  // of each text in a request

struct RevertPorts {
  Gateway& gateway;
  // Whether the caller may give this command.
  std::function<Result<void>(const Command&)> admit;
  std::function<Result<ImageLocations>(const std::vector<std::string>& references)> locate_images;
  // Empty: no registry is asked.
  std::function<Result<void>(const std::string& reference, const std::string& auth)> find_in_registry = {};
  // Asks the leader. Empty: no owner is known to have a snapshot.
  std::function<Result<VolumeStatusList>()> read_volume_status = {};
};

struct PreparedRevert {
  RevertPlan plan;
  RevertIntent intent;
  RevertSteps steps;
};

// What stands in the way of the revert is in RevertPlan.refusals. Refused: the request is invalid; the log does not
// have that moment, command, stack or service; there is no leader.
Result<PreparedRevert> prepare_revert(const RevertPorts& ports, const RevertRequest& request);

// Gives the steps their ids, and submits the revert with the id `id`. Returns the index of its RevertBegun.
// Refused, with nothing changed: the plan has refusals or no steps, or it is not the one that was confirmed.
Result<std::uint64_t> begin_revert(Gateway& gateway, PreparedRevert& revert, const RevertRequest& request,
                                   const Caller& caller, Rng& rng);

struct RevertSink {
  std::function<bool(const RevertReply&)> send;  // false: the caller has gone
  std::function<bool()> gone;
};
// Sends the progress and the end of the revert that began at `begun`. Without its steps, only the end.
Result<void> follow_revert(Gateway& gateway, std::uint64_t begun, const RevertSteps& steps, const RevertSink& sink);

}  // namespace skein
