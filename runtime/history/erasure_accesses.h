// Plans the part of an erasure that is about logged accesses: their programs and refusals.
//
// A record has several accesses of one caller, and all of them lose these texts. Threads and errors: erasure_targets.h.
#pragma once
#include <set>
#include <string>

#include "runtime/history/erasure_plan.h"
#include "runtime/history/erasure_targets.h"

namespace skein {

// `objects`: names and ids. A container's id may be shortened to 12 digits. Adds a report without a service's id, if
// there is such an access. not_found: the log has no access to one of `typed`, which are among the objects.
Result<void> plan_access_erasure(const ErasureSource& source, const std::set<std::string>& objects,
                                 std::set<std::string> typed, ErasurePlan& plan);

}  // namespace skein
