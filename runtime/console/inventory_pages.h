// The data of the console's lists: what services use, HTTP routes with their certificates, and volumes.
//
// For the present, routes and volumes also have what only the leader knows; if it does not answer, they have a `note`.
// Threads: blocks the caller's. Errors: those of PageRequest::read().
#pragma once
#include "runtime/console/page_request.h"

namespace skein {

// [{service, kind, names}]: the service uses the first object of that kind that has one of these names or ids.
Result<Json> uses_page(const PageRequest& page);
Result<Json> images_page(const PageRequest& page);  // [{id and name of a service, image, running}]
Result<Json> routes_page(const PageRequest& page);
Result<Json> paths_page(const PageRequest& page);  // between nodes; only of the present
Result<Json> volumes_page(const PageRequest& page);

}  // namespace skein
