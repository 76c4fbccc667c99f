#include "runtime/catalog/blocking_query.h"

#include <algorithm>

#include "events/base/duration.h"

namespace skein::catalog {
namespace {

constexpr std::int64_t kWaitMax_ms = 600'000;

}  // namespace

Result<BlockingQuery> blocking_query(const Query& query) {
  BlockingQuery out;
  const auto index = query.natural("index");
  if (!index) return invalid("Invalid index");
  out.index = index->value_or(0);
  out.hash = query.get("hash");
  const std::string wait = query.get("wait");
  if (wait.empty()) return out;
  const bool is_negative = wait.starts_with('-');  // as in Go; it counts as none
  const Result<std::int64_t> ns = parse_duration(wait.substr(is_negative ? 1 : 0));
  if (!ns) return invalid("Invalid wait time");
  if (*ns > 0 && !is_negative) out.wait = std::chrono::milliseconds{std::min(*ns / 1'000'000, kWaitMax_ms)};
  return out;
}

}  // namespace skein::catalog
