// The JSON Schema (2020-12) of the lines of /skein/v2/log: the common fields, and the body of each type of event as
// defined in events/proto/events.proto. New versions add types and fields; an incompatible change increases
// kLineSchema. Pure; any thread.
#pragma once
#include "runtime/api/json/json_out.h"

namespace skein {

Json log_line_schema();

}  // namespace skein
