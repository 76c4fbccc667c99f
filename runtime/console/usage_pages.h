// The data of the console's overview and charts: problems, and what nodes and services consume.
//
// Nodes that give no figures are named in a `note`. Threads: blocks the caller's.
// Errors: invalid (a parameter), and those of read_status_at().
#pragma once
#include "runtime/console/page_request.h"

namespace skein {

Result<Json> status_page(const PageRequest& page);    // as `skein status` lists them
Result<Json> usage_page(const PageRequest& page);     // at present: of each node, or with `services` of each service
Result<Json> requests_page(const PageRequest& page);  // to each route, in the last minute
Result<Json> samples_page(const PageRequest& page);   // of `service` or `node`, for the last `seconds`; at most a day

}  // namespace skein
