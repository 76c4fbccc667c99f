// Plans an erasure: which records and versions of specs lose their values, which stay, and why
// (docs/dev/design/erasure.md).
//
// Every version that is a copy of an erased record is named by the same command as that record. Otherwise managers that
// fold the erased record would get another state than those that have folded the original.
// Threads: one; calls block. Errors: as erasure_targets.h; conflict: a service has changed since `planned_at`.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/erasure.pb.h"

namespace skein {

struct ErasurePlan {
  EraseReport report;
  std::vector<EraseValues> commands;
};

Result<ErasurePlan> plan_erasure(Gateway& gateway, const EraseRequest& request, const std::function<bool()>& gone = {});
// Plans, and submits the commands. If one is refused, those before it stay in force, and the refusal says so.
// `admit` is asked for each service first; nothing is erased if it refuses one.
using AdmitErasure = std::function<Result<void>(const std::string& service_id)>;
Result<EraseReport> log_erasure(Gateway& gateway, const EraseRequest& request, const Caller& caller,
                                const std::function<bool()>& gone = {}, const AdmitErasure& admit = {});

}  // namespace skein
