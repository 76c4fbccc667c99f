// Converts the values of --filter to the form that the Engine API and runtime/query take.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

// Each of `typed` is "key=value". Returns {"key":{"value":true}}, or an empty text for no filters.
// As in Docker's client, the key may have any case, spaces around both parts are dropped, and "" is no filter.
Result<std::string> filters_json(const std::vector<std::string>& typed);

}  // namespace skein::cli
