// Asks the guard about the volumes and networks that a new container would get. Refused (forbidden): the text names the
// object and the rule. Threads: the request's own.
#pragma once
#include "runtime/api/api_context.h"

namespace skein {

// Also about those of a container whose network or processes it shares.
Result<void> ask_about_uses(const ApiContext& context, const Request& request, const StandaloneSpec& spec);

// By the name or id that was typed. Rules do not restrict the use of `bridge`, `host` and `none`.
Result<void> ask_to_use_network(const ApiContext& context, const Request& request, const std::string& typed);

}  // namespace skein
