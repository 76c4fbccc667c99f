// DecisionCause: why a decision is made, as the planners pass it around. It becomes Origin.cause and
// Origin.cause_index; events/proto/cause.proto describes the fields.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/proto/cause.pb.h"

namespace skein::plan {

struct DecisionCause {
  Cause::Kind kind = Cause::UNKNOWN;
  std::string object = {};
  std::uint64_t index = 0;     // of the record with which the condition began; 0: none, or not known
  std::uint64_t revision = 0;  // the condition held in the state at this index
  std::uint64_t position = 0;
  std::vector<Cause::Kind> also_needed = {};

  // The condition began with this record, or before it.
  std::uint64_t latest_onset() const { return index != 0 ? index : revision; }
};

// The decision goes on from the previous record of the same object.
inline DecisionCause next_step(std::uint64_t revision) { return {Cause::NEXT_STEP, {}, revision}; }

}  // namespace skein::plan
