// What a container of `docker run` asks of the node's processors. Reads what the kernel says of them. Errors: Docker's
// texts.
#pragma once
#include "events/base/result.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

// Refused: the node has not so many processors, or not those that are named.
Result<void> check_processors(const StandaloneSpec& spec);

}  // namespace skein
