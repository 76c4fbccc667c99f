#include "runtime/query/network_filter.h"

#include <utility>

namespace skein {

NetworkSummary summary_of(const Network& of_swarm) {
  const NetworkSpec& spec = of_swarm.spec();
  const std::string driver = spec.driver().empty() ? "overlay" : spec.driver();
  return {of_swarm.id(), spec.name(), driver, "swarm", spec.labels(), of_swarm.predefined()};
}

Result<NetworkFilter> NetworkFilter::parse(const std::string& json) {
  auto filters = Filters::parse(json, {"driver", "id", "label", "name", "scope", "type", "dangling"});
  if (!filters) return filters.refusal();
  const auto dangling = filters->flag("dangling", false);
  if (!dangling) return dangling.refusal();
  NetworkFilter filter;
  if (filters->has("dangling")) filter.dangling_ = *dangling;
  filter.filters_ = *std::move(filters);
  return filter;
}

bool NetworkFilter::matches(const NetworkSummary& network, const std::function<bool()>& is_dangling) const {
  return filters_.exact("driver", network.driver) && filters_.matches("id", network.id) &&
         filters_.labels("label", network.labels) && filters_.matches("name", network.name) &&
         filters_.exact("scope", network.scope) && filters_.exact("type", network.builtin ? "builtin" : "custom") &&
         (!dangling_ || is_dangling() == *dangling_);
}

}  // namespace skein
