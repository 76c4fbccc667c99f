// The data of the console's page Compare: the specs that differ between two moments, with their authors.
// Threads: blocks the caller's. Errors: those of diff_specs().
#pragma once
#include <optional>
#include <string>

#include "actors/ports/gateway.h"
#include "runtime/api/json/json_out.h"

namespace skein {

// Without `to`: until now. `value_key`: as value_key() gives it for this reader.
Result<Json> comparison(Gateway& gateway, const std::optional<Moment>& from, const std::optional<Moment>& to,
                        const std::optional<std::string>& value_key);

}  // namespace skein
