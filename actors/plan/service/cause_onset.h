// Onset: the record with which a condition (events/proto/cause.proto) last became true.
//
// The search goes back through the states of the objects that the condition is about. The leader answers it from its
// memory (cause_memory.h), and `skein why` from the log, so both find the same record. Pure; any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>

#include "events/proto/cause.pb.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

// Objects at one index; nullptr: it did not exist, or does not matter.
struct Circumstances {
  const Service* service = nullptr;
  const Node* node = nullptr;
  const Task* task = nullptr;
};

// The objects of `after` as they were before the record `index`; nullopt: not known. They must outlive the search.
using EarlierState = std::function<std::optional<Circumstances>(std::uint64_t index, const Circumstances& after)>;

// False for kinds without a record, and for removals, which leave no state to go back from.
bool has_onset(Cause::Kind kind);

// Returns 0 if the condition does not hold in `seen`, or if an earlier state is not known. NODE_DRAINED stands for the
// availability that the node has in `seen`.
std::uint64_t onset_of(Cause::Kind kind, std::uint64_t position, const Circumstances& seen,
                       const EarlierState& earlier);

}  // namespace skein::plan
