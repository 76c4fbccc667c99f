// The values of ValueEdition::first, by which release 0.3 hides and erases:
//
//   variables, command and arguments, the command of a health check, options of volumes and log drivers,
//   the last output and health output of a failed task
//
// The digests of its records cover these places in this order, so nothing here can change. Pure; any thread.
#pragma once
#include "events/domain/values.h"

namespace skein {

// Of a Record, an Event or a ServiceSpec; other messages have none.
void visit_first_values(google::protobuf::Message& message, const ValueVisitor& visit);

}  // namespace skein
