// Copies the fields of a singleton (events/views/singletons.h) from and to the message that stores them under the same
// names: a joined Cluster, a Snapshot or a StateDelta. Pure; any thread.
#pragma once
#include "events/domain/stamp.h"
#include "events/proto/state.pb.h"

namespace skein {

// Copies those of `fields` that hold text or messages. REQUIRES: both messages have them.
void copy_fields(const google::protobuf::Descriptor& fields, const google::protobuf::Message& from,
                 google::protobuf::Message& to, int except_number = 0);

// `joined` is from a snapshot, a stored state or an answer.
template <class State>
State singleton_in(const Cluster& joined) {
  State state;
  copy_fields(*State::descriptor(), joined, state);
  if constexpr (requires { state.revision(); }) stamp_changed(state, {joined.revision(), joined.updated_at_ns()});
  return state;
}

}  // namespace skein
