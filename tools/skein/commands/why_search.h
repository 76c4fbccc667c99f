// Explains why an object of any kind is in its state, for `why` and `log prove`.
#pragma once
#include <optional>

#include "events/base/result.h"
#include "tools/skein/session.h"

namespace skein::cli {

// A stack has no kind of its own, and the cluster cannot be explained.
inline constexpr control::Kind kWhyOfStack = control::CLUSTER;

// `wanted`: nullopt for any kind with this name. Existing objects are found at once, removed
// ones by searching the log.
Result<WhyReport> ask_why(Session& session, const control::WhyRequest& request, std::optional<control::Kind> wanted);

}  // namespace skein::cli
