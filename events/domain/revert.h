// The begin and the end of a revert, which are events of the cluster (docs/dev/design/revert.md).
//
//   BeginRevert  -> RevertBegun                  refused: another revert is under way
//   (last step, a failed step, CancelRevert) -> RevertEnded, PayloadErased
//
// The steps between them are ordinary commands; this file knows them only as bytes. Pure: any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::revert {

Refusal under_way(const RevertUnderWay& revert);  // conflict

// `begun`: without its payload, which is made from `steps`.
Result<Decision> begin(const Cluster& state, RevertBegun begun, const std::string& steps, const DecideContext& context);
// Nothing if that revert is not under way. `failure`: empty if all steps were done.
Result<Decision> end(const Cluster& state, const std::string& id, std::uint32_t steps_done, const std::string& failure);

bool is_about_revert(const Event& event);
void evolve(Cluster& state, const Event& event, const RecordHead& head);  // REQUIRES is_about_revert(event)

}  // namespace skein::revert
