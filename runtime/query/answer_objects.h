// The objects in the Answer to a Query, for code that treats all kinds alike. Pure; any thread.
#pragma once
#include <functional>
#include <vector>

#include "events/proto/control.pb.h"
#include "runtime/query/joins.h"

namespace skein {

// The list in Answer whose elements are the kind's state message; nullptr if there is none.
const google::protobuf::FieldDescriptor* answer_field_of(Aggregate kind);

// These REQUIRE that the kind has a table. Secrets and configs share one list, so `kind` must be the one asked for.
void add_object(control::Answer& answer, const Object& object);
std::vector<Object> objects_in(const control::Answer& answer, Aggregate kind);
void keep_objects(control::Answer& answer, Aggregate kind, const std::function<bool(const Object&)>& keep);

// The answer's tasks in its order, as join_task() gives them from a View.
std::vector<JoinedTask> joined_tasks_in(const control::Answer& answer);

}  // namespace skein
