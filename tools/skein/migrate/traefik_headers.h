// Converts Traefik's middleware `headers` to the labels of a route. Pure. Source: Traefik's reference of it.
#pragma once
#include "tools/skein/migrate/traefik_handling.h"

namespace skein::cli {

// `is_of_file`: who may read labels has not seen its values so far.
Result<void> apply_headers(const TraefikOptions& options, bool is_of_file, TraefikHandling& handling);

}  // namespace skein::cli
