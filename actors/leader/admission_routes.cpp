// The checks of Admission that concern HTTP routes.
#include <fmt/format.h>

#include <algorithm>

#include "actors/leader/admission.h"
#include "actors/plan/route/route_files.h"
#include "events/domain/decision.h"
#include "events/domain/spec/route_labels.h"

namespace skein {
namespace {

// A published port does not pass the proxy.
Result<void> check_guarded_ports(const ServiceSpec& spec) {
  const Result<std::vector<RouteSpec>> routes = route::parse_routes(spec);
  if (!routes) return {};  // the service's decider refuses it
  for (const RouteSpec& route : *routes) {
    const auto publishes_it = [&](const PortConfig& port) {
      return port.protocol() == PortConfig::TCP && port.target_port() == route.port();
    };
    if ((!route.passwords().empty() || !route.allowed().empty()) &&
        std::ranges::any_of(spec.endpoint().ports(), publishes_it))
      return Refusal{
          Errc::invalid,
          fmt::format("the route of {0} has passwords or allow, but anybody could reach its port {1} because "
                      "the service publishes it; remove it from the ports, or type --publish-rm {1}",
                      route.hosts(0), route.port())};
  }
  return {};
}

}  // namespace

FilePtr Admission::route_file(const plan::RouteFile& wanted) const {
  for (const std::string& name : wanted.names)
    if (const auto named = names_.find({wanted.kind(), name}); named != names_.end())
      return file(wanted.kind(), named->second);
  return nullptr;
}

bool Admission::has_route_with(const ServiceSpec& spec, const std::string& file_id) const {
  return std::ranges::any_of(plan::route_files(spec), [&](const plan::RouteFile& wanted) {
    const FilePtr found = route_file(wanted);
    return found && found->id() == file_id;
  });
}

// A content that cannot be read, or the stand-in for it in a rehearsal, is not checked. Neither is one that the service
// uses already, so that a bad version of it does not prevent other changes.
Result<void> Admission::check_route_files(const ServicePtr& before, const ServiceSpec& spec, const World& world) const {
  const std::vector<plan::RouteFile> used = before ? plan::route_files(before->spec()) : std::vector<plan::RouteFile>{};
  for (const plan::RouteFile& wanted : plan::route_files(spec)) {
    const FilePtr found = route_file(wanted);
    const std::string subject =
        fmt::format("label {}: {} {}", wanted.label, aggregate_name(wanted.kind()), wanted.names.back());
    if (!found || claims_.is_going(found->id())) return Refusal{Errc::invalid, subject + " not found"};
    const auto is_same = [&](const plan::RouteFile& each) {
      return each.label == wanted.label && each.names == wanted.names;
    };
    if (std::ranges::any_of(used, is_same)) continue;
    const Result<Payload> content = world.payload(found->spec().payload());
    if (!content || !payload_matches(*content)) continue;
    if (const Result<void> valid = plan::check_route_file(wanted.use, content->data()); !valid)
      return Refusal{Errc::invalid, subject + ": " + valid.refusal().text};
  }
  return {};
}

Result<void> Admission::check_routes(const std::string& service_id, const ServiceSpec& spec, const World& world) const {
  if (Result<void> free = host_paths_.check(service_id, spec); !free) return free;
  if (!route::has_routes(spec)) return {};
  if (Result<void> closed = check_guarded_ports(spec); !closed) return closed;
  return check_route_files(service(service_id), spec, world);
}

}  // namespace skein
