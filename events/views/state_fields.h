// Reads and writes the states of one kind in a Snapshot or a StateDelta, whose field has the kind's plural as its name.
// Private to events/views.
#pragma once
#include <google/protobuf/reflection.h>

#include "events/base/check.h"
#include "events/views/view_state.h"

namespace skein {

inline const google::protobuf::FieldDescriptor* field_of_kind(const google::protobuf::Message& message,
                                                              const AggregateRow& row) {
  const auto* field = message.GetDescriptor()->FindFieldByName(row.plural);
  CHECK(field != nullptr, "Snapshot and StateDelta need a field for each aggregate that has a table");
  return field;
}

template <class State, class Visit>
void each_state_in(const google::protobuf::Message& message, const AggregateRow& row, const Visit& visit) {
  for (const State& state : message.GetReflection()->GetRepeatedFieldRef<State>(message, field_of_kind(message, row)))
    visit(state);
}

}  // namespace skein
