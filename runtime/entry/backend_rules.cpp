#include "runtime/entry/backend_rules.h"

#include <fmt/format.h>

#include <chrono>

#include "events/base/text_encoding.h"

namespace skein::entry {
namespace {

// Refused requests do not count. An IPv6 client has a whole network.
constexpr const char* kRateLimitPart = R"(  http-request track-sc1 src,ipmask(32,64) table {}-rates
  acl too_many sc1_gpc0_rate ge {}
  http-request return status 429 hdr retry-after 1 content-type text/plain string "Too many requests.\n" if too_many
  http-request sc-inc-gpc0(1)
)";

// In base64, a value has no character that HAProxy interprets.
std::string header_rule(const char* phase, const RouteHeader& header) {
  if (header.value().empty()) return fmt::format("  {} del-header {}\n", phase, header.name());
  return fmt::format("  {} set-header {} %[str({}),b64dec]\n", phase, header.name(), base64(header.value()));
}

}  // namespace

std::string rate_limit_rules(const std::string& backend, const RouteSpec& route) {
  return route.rate_limit() == 0 ? "" : fmt::format(kRateLimitPart, backend, route.rate_limit());
}

std::string rate_limit_table(const std::string& backend, const RouteSpec& route) {
  if (route.rate_limit() == 0) return {};
  const auto period = std::chrono::floor<std::chrono::milliseconds>(std::chrono::nanoseconds{route.rate_period_ns()});
  return fmt::format("backend {}-rates\n  stick-table type ipv6 size 100k expire {}ms store gpc0_rate({}ms)\n", backend,
                     2 * period.count(), period.count());
}

std::string header_rules(const RouteSpec& route) {
  std::string text;
  for (const RouteHeader& header : route.request_headers()) text += header_rule("http-request", header);
  for (const RouteHeader& header : route.response_headers()) text += header_rule("http-after-response", header);
  return text;
}

// Without a limit, browsers would keep following a permanent redirect after its label is gone.
std::string redirect_rule(const RouteSpec& route) {
  if (route.redirect().empty()) return {};
  return fmt::format("  http-request return status 308 hdr location {}%[pathq] hdr cache-control max-age=3600\n",
                     route.redirect());
}

}  // namespace skein::entry
