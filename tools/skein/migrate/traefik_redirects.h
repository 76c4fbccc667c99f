// Finds out whether the middlewares redirectRegex send all requests for a host to another one. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

struct RedirectPattern {
  std::string regex, replacement;  // as Go's regexp takes them
};

// Whether it can only tell URLs apart by their scheme and host.
bool ignores_paths(const RedirectPattern& pattern);
// The value of the label `redirect`; empty: no pattern matches. Refused: the result depends on the path.
Result<std::string> redirect_target(const std::vector<RedirectPattern>& patterns, bool is_secure,
                                    const std::string& host);

}  // namespace skein::cli
