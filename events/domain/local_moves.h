// Moves of plain volumes between nodes (docs/dev/design/volumes.md). Part of Storage; the events are
// decided in actors/plan/volume. Pure.
#pragma once
#include <string>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::local_moves {

const VolumeMove* find(const Storage& state, const std::string& volume);  // nullptr: it is not being moved
void evolve(Storage& state, const Event& event, const RecordHead& head);

}  // namespace skein::local_moves
