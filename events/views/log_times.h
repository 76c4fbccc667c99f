// The times of records in a log whose time was set back (docs/dev/design/time.md).
//
// A record keeps the time that it was written with. If a later record has set the time back to before that, it counts
// as written at the moment of that correction. These corrected times never go back, so a search by time uses them.
// Pure; any thread.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

#include "events/base/clock.h"
#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"

namespace skein {

// `set_back`: View::set_back(). Its indexes and times both rise, so the first one after the record decides.
inline WallTime corrected_time(const std::vector<TimeSetBack>& set_back, const Record& record) {
  const auto later = std::ranges::upper_bound(set_back, record.index(), {}, &TimeSetBack::index);
  return {later == set_back.end() ? record.at_ns() : std::min(record.at_ns(), later->to_ns())};
}

}  // namespace skein
