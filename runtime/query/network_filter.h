// Filters and look-up of networks. A node lists its own networks, which are not in the View, together with those of
// the swarm. Source: moby daemon/network/filter.go. Pure; any thread.
#pragma once
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "events/views/view.h"
#include "runtime/query/filters.h"

namespace skein {

// What filters and look-up need to know of a network.
struct NetworkSummary {
  std::string id, name, driver, scope;
  Labels labels;
  bool builtin = false;
};
NetworkSummary summary_of(const Network& of_swarm);

class NetworkFilter {
 public:
  static Result<NetworkFilter> parse(const std::string& json);  // refused (invalid): as Filters::parse

  bool asks_for_dangling() const { return dangling_.has_value(); }
  // `is_dangling` (nothing uses the network) is called only if the answer depends on it.
  bool matches(const NetworkSummary& network, const std::function<bool()>& is_dangling) const;

 private:
  Filters filters_;
  std::optional<bool> dangling_;
};

// By full id, else exact name, else unique id prefix. `Summary` is NetworkSummary or derives from it.
template <class Summary>
Result<Summary> find_network(const std::vector<Summary>& networks, const std::string& typed) {
  for (const auto key : {&NetworkSummary::id, &NetworkSummary::name})
    if (const auto found = std::ranges::find(networks, typed, key); found != networks.end()) return *found;
  const auto has_prefix = [&](const Summary& each) { return each.id.starts_with(typed); };
  const auto matches = std::ranges::count_if(networks, has_prefix);
  if (matches > 1)
    return invalid("network " + typed + " is ambiguous (" + std::to_string(matches) +
                   " matches found based on ID prefix)");
  if (matches == 0) return Refusal{Errc::not_found, "network " + typed + " not found"};
  return *std::ranges::find_if(networks, has_prefix);
}

}  // namespace skein
