// Reads the flags for the request log of an entry node. Pure. Errors (invalid): the text names the flag.
#pragma once
#include "events/base/result.h"
#include "runtime/entry/request_files.h"

namespace skein {

struct DaemonConfig;

Result<entry::RequestBudget> request_budget(const DaemonConfig& config);

}  // namespace skein
