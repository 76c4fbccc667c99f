#include "actors/plan/route/host_path_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

bool publishes_web_port(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.endpoint().ports(), [](const PortConfig& port) {
    return port.protocol() == PortConfig::TCP &&
           (port.published_port() == route::kHttpPort || port.published_port() == route::kHttpsPort);
  });
}

template <class ById>
auto other_than(const ById& services, const std::string& id) {
  return std::ranges::find_if(services, [&id](const auto& each) { return each.first != id; });
}

}  // namespace

Result<void> HostPathTable::check(const std::string& service_id, const ServiceSpec& spec) const {
  const std::vector<std::string> host_paths = route::host_paths_of(spec);
  const auto refused = [](const std::string& why) { return Refusal{Errc::invalid, why}; };
  if (publishes_web_port(spec)) {
    const auto other = other_than(routed_, service_id);
    if (host_paths.empty() && other == routed_.end()) return {};
    return refused(
        fmt::format("the TCP ports 80 and 443 cannot be published, because the routes of service '{}' use them",
                    host_paths.empty() ? other->second.name : spec.name()));
  }
  if (const auto other = other_than(publishers_, service_id); !host_paths.empty() && other != publishers_.end())
    return refused(fmt::format("routes need the TCP ports 80 and 443, but service '{}' publishes one", other->second));
  for (const std::string& host_path : host_paths)
    if (const auto owner = owners_.find(host_path); owner != owners_.end() && owner->second != service_id)
      return refused(
          fmt::format("route {} is already in use by service '{}'", host_path, routed_.at(owner->second).name));
  return {};
}

void HostPathTable::hold(const std::string& service_id, const std::vector<const ServiceSpec*>& specs) {
  publishers_.erase(service_id);
  if (const auto before = routed_.extract(service_id); !before.empty())
    for (const std::string& host_path : before.mapped().host_paths) owners_.erase(host_path);
  for (const ServiceSpec* spec : specs) {
    if (spec == nullptr) continue;
    if (publishes_web_port(*spec)) publishers_[service_id] = spec->name();
    for (const std::string& host_path : route::host_paths_of(*spec)) {
      if (!owners_.emplace(host_path, service_id).second) continue;
      routed_[service_id].name = spec->name();
      routed_[service_id].host_paths.push_back(host_path);
    }
  }
}

}  // namespace skein::plan
