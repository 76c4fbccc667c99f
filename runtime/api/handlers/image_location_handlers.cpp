// Which nodes have which images, for the plan of a revert and the rehearsal of a failure.
#include <algorithm>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/query/image_locations.h"

namespace skein {
namespace {

constexpr std::size_t kLocatedNameBytesMax = 512;

Result<Response> locate(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "LocateImages", fault};
  const std::vector<std::string> images = from.texts("Images");
  if (std::ranges::any_of(images, [](const std::string& name) { return name.size() > kLocatedNameBytesMax; }))
    from.complain("the name of an image has at most " + std::to_string(kLocatedNameBytesMax) + " characters");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  const Result<ImageLocations> locations = locate_images(**gateway, images);
  if (!locations) return locations.refusal();
  Json found = Json::array();
  for (const auto& [reference, nodes] : locations->of) {
    Json having = Json::array();
    for (const ImageLocation& location : nodes)
      having.push_back(
          Json{{"NodeID", location.node_id}, {"ImageID", location.image_id}, {"FromRegistry", location.from_registry}});
    found.push_back(Json{{"Image", reference}, {"Nodes", std::move(having)}});
  }
  return json_response(Json{{"Images", std::move(found)}, {"SilentNodes", locations->silent}});
}

}  // namespace

ApiHandlers image_location_handlers() {
  return {{{"POST", "/skein/v1/images/locate", "image locate", Effect::read, {}, Body::json}, locate}};
}

}  // namespace skein
