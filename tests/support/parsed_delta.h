// What View::changes_of and View::whole_state have written, as View::from_deltas takes it.
#pragma once
#include <string>

#include "events/base/check.h"
#include "events/proto/history.pb.h"

namespace skein {

inline StateDelta parsed_delta(const std::string& bytes) {
  StateDelta delta;
  CHECK(delta.ParseFromString(bytes));
  return delta;
}

}  // namespace skein
