// The data of the console's pages that compare specs: two moments, the versions of a service, and the plan for going
// back to a moment. None of them changes anything. Values are hidden from readers.
// Threads: blocks the caller's. Errors: those of diff_specs(), service_versions() and prepare_revert().
#pragma once
#include "runtime/console/page_request.h"

namespace skein {

Result<Json> comparison(const PageRequest& page);     // from the moment `from` to `at`
Result<Json> versions_page(const PageRequest& page);  // of `service`, oldest first

// What `skein revert --to AT` would do, for `stack`, `service` or the whole cluster. Access rules are not checked,
// because somebody else may give the command, and no registry is asked.
Result<Json> plan_page(const PageRequest& page);

}  // namespace skein
