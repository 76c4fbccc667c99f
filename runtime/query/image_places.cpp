#include "runtime/query/image_places.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "events/domain/image_pins.h"

namespace skein {
namespace {

using PlacesDeadline = std::chrono::steady_clock::time_point;
using NumberedPlaces = std::vector<std::pair<std::size_t, ImagePlace>>;  // with the place in the question

// nullopt: the node did not answer in full. What it says is checked, since it may be any worker.
std::optional<NumberedPlaces> read_places(LogInflow& inflow, const Node& node, std::size_t asked,
                                          PlacesDeadline deadline) {
  NumberedPlaces places;
  for (std::size_t messages = 0; messages <= asked; ++messages) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto lines = inflow.next(std::max(left, std::chrono::milliseconds{0}));
    if (!lines || !lines->error().empty()) return std::nullopt;
    for (const wire::TaskLogLine& line : lines->lines()) {
      const auto number = static_cast<std::size_t>(line.at_ns());
      if (number >= asked || (!places.empty() && number <= places.back().first)) return std::nullopt;
      places.emplace_back(number,
                          ImagePlace{node.id(), line.task_id(), !line.text().empty(), image_pins::supplies_images(node),
                                     WallTime{line.own_since_ns()}, line.architecture()});
    }
    if (lines->end()) return places;
  }
  return std::nullopt;
}

}  // namespace

Result<ImagePlaces> locate_images(Gateway& gateway, const std::vector<std::string>& references) {
  std::vector<NodePtr> nodes;
  gateway.read([&](const View& view) { nodes = view.nodes(); });
  return locate_images(gateway, references, nodes);
}

Result<ImagePlaces> locate_images(Gateway& gateway, const std::vector<std::string>& references,
                                  const std::vector<NodePtr>& nodes) {
  if (references.size() > kImagesAskedMax)
    return invalid("at most " + std::to_string(kImagesAskedMax) + " images can be located at once");
  ImagePlaces found;
  wire::LogOrder order;
  for (const std::string& reference : references)
    if (found.of.try_emplace(reference).second) order.add_images_asked(reference);
  if (found.of.empty()) return found;
  std::vector<std::unique_ptr<LogInflow>> answers;
  for (const NodePtr& node : nodes) {
    order.set_node_id(node->id());
    answers.push_back(node->status().state() == NodeStatus::READY ? gateway.read_logs(order) : nullptr);
  }
  const PlacesDeadline deadline = std::chrono::steady_clock::now() + kImagePlacesWait;
  for (std::size_t at = 0; at < nodes.size(); ++at) {
    auto places = answers[at] ? read_places(*answers[at], *nodes[at], found.of.size(), deadline) : std::nullopt;
    if (!places) {
      found.silent.push_back(nodes[at]->id());
      continue;
    }
    for (auto& [number, place] : *places)
      found.of[order.images_asked(static_cast<int>(number))].push_back(std::move(place));
  }
  return found;
}

}  // namespace skein
