#include "runtime/node/config/request_budget.h"

#include "events/base/duration.h"
#include "events/base/sizes.h"
#include "runtime/node/daemon_config.h"

namespace skein {

Result<entry::RequestBudget> request_budget(const DaemonConfig& config) {
  constexpr std::int64_t kBytesMin = 1 << 20;
  const auto bytes = parse_size(config.requests_keep_size);
  if (!bytes) return invalid("--requests-keep-size: " + bytes.refusal().text);
  if (*bytes != 0 && *bytes < kBytesMin) return invalid("--requests-keep-size: give 0, or 1MiB or more");
  const auto age_ns = parse_duration(config.requests_keep_age);
  if (!age_ns) return invalid("--requests-keep-age: " + age_ns.refusal().text);
  if (*age_ns < 0) return invalid("--requests-keep-age cannot be negative");
  return entry::RequestBudget{*bytes, *age_ns};
}

}  // namespace skein
