#include "runtime/query/route_rows.h"

#include <algorithm>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/domain/spec/route_labels.h"

namespace skein {

std::vector<std::string> RouteRow::options() const {
  std::vector<std::string> words;
  if (spec.maintenance()) words.emplace_back("maintenance");
  if (!spec.allowed().empty()) words.emplace_back("allow");
  if (!spec.passwords().empty()) words.emplace_back("passwords");
  if (!spec.certificate().empty()) words.emplace_back("certificate");
  if (spec.strips_path()) words.emplace_back("strip-path");
  if (spec.h2c() || spec.tls()) words.emplace_back(!spec.tls() ? "h2c" : spec.h2c() ? "grpcs" : "protocol=https");
  if (!spec.redirect().empty()) words.push_back("redirect=" + spec.redirect());
  if (!spec.request_headers().empty() || !spec.response_headers().empty()) words.emplace_back("headers");
  if (spec.rate_limit() != 0)
    words.push_back("rate-limit=" + std::to_string(spec.rate_limit()) + "/" + go_duration(spec.rate_period_ns()));
  if (!spec.sticky_cookie().empty()) words.emplace_back("sticky");
  if (spec.logs_nothing() || !spec.logged().empty()) words.emplace_back(spec.logs_nothing() ? "log=off" : "log");
  if (spec.timeout_ns() != 0) words.push_back("timeout=" + go_duration(spec.timeout_ns()));
  if (spec.idle_ns() != 0) words.push_back("idle-timeout=" + go_duration(spec.idle_ns()));
  return words;
}

std::string RouteRow::https() const { return lower_case(RouteSpec::Https_Name(spec.https())); }

std::string RouteRow::problem(const RouteStatus& status) const {
  const auto found = std::ranges::find(status.problems(), route::key_of(service->id(), spec), &RouteProblem::key);
  return found == status.problems().end() ? std::string{} : found->problem();
}

void add_route_rows(const Service& service, RouteRows& rows) {
  for (const RouteSpec& spec : route::routes_of(service.spec()))
    for (const std::string& host_path : route::host_paths_of(spec)) rows[host_path] = {&service, spec};
}

}  // namespace skein
