#include "runtime/query/image_locations.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "events/domain/image_pins.h"

namespace skein {
namespace {

using LocationsDeadline = std::chrono::steady_clock::time_point;
using NumberedLocations = std::vector<std::pair<std::size_t, ImageLocation>>;  // with the place in the question

// nullopt: the node did not answer in full. What it says is checked, since it may be any worker.
std::optional<NumberedLocations> read_locations(LogInflow& inflow, const Node& node, std::size_t asked,
                                                LocationsDeadline deadline) {
  NumberedLocations locations;
  for (std::size_t messages = 0; messages <= asked; ++messages) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto lines = inflow.next(std::max(left, std::chrono::milliseconds{0}));
    if (!lines || !lines->error().empty()) return std::nullopt;
    for (const wire::TaskLogLine& line : lines->lines()) {
      const auto number = static_cast<std::size_t>(line.at_ns());
      if (number >= asked || (!locations.empty() && number <= locations.back().first)) return std::nullopt;
      locations.emplace_back(
          number, ImageLocation{node.id(), line.task_id(), !line.text().empty(), image_pins::supplies_images(node),
                                WallTime{line.own_since_ns()}, line.architecture()});
    }
    if (lines->end()) return locations;
  }
  return std::nullopt;
}

}  // namespace

Result<ImageLocations> locate_images(Gateway& gateway, const std::vector<std::string>& references) {
  std::vector<NodePtr> nodes;
  gateway.read([&](const View& view) { nodes = view.nodes(); });
  return locate_images(gateway, references, nodes);
}

Result<ImageLocations> locate_images(Gateway& gateway, const std::vector<std::string>& references,
                                     const std::vector<NodePtr>& nodes) {
  if (references.size() > kImagesAskedMax)
    return invalid("at most " + std::to_string(kImagesAskedMax) + " images can be located at once");
  ImageLocations found;
  wire::LogOrder order;
  for (const std::string& reference : references)
    if (found.of.try_emplace(reference).second) order.add_images_asked(reference);
  if (found.of.empty()) return found;
  std::vector<std::unique_ptr<LogInflow>> answers;
  for (const NodePtr& node : nodes) {
    order.set_node_id(node->id());
    answers.push_back(node->status().state() == NodeStatus::READY ? gateway.read_logs(order) : nullptr);
  }
  const LocationsDeadline deadline = std::chrono::steady_clock::now() + kImageLocationsWait;
  for (std::size_t at = 0; at < nodes.size(); ++at) {
    auto locations = answers[at] ? read_locations(*answers[at], *nodes[at], found.of.size(), deadline) : std::nullopt;
    if (!locations) {
      found.silent.push_back(nodes[at]->id());
      continue;
    }
    for (auto& [number, location] : *locations)
      found.of[order.images_asked(static_cast<int>(number))].push_back(std::move(location));
  }
  return found;
}

}  // namespace skein
