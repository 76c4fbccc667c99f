// The data of the console's page Why: the sentence, its steps in words, the records, and the task that failed.
// Threads: blocks the caller's. Errors: invalid (no such kind), and those of why().
#pragma once
#include <optional>

#include "runtime/console/page_request.h"
#include "runtime/history/why.h"

namespace skein {

// For the captures `kind` and `id` of the request.
Result<Reasons> find_reasons(Gateway& gateway, const Request& request, const std::optional<Moment>& at);
Result<Json> why_page(const PageRequest& page);

}  // namespace skein
