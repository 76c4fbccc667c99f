#include "runtime/api/handlers/handlers.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

Result<Response> list_plugins(const ApiContext& /*context*/, const Request& request) {
  const auto filters = Filters::parse(request.target.query.get("filters"), {"capability", "enable"});
  if (!filters) return filters.refusal();
  return json_response(Json::array());
}

Result<Response> inspect_plugin(const ApiContext& /*context*/, const Request& request) {
  return Refusal{Errc::not_found, "plugin \"" + request.capture("name") + "\" not found"};
}

}  // namespace

// There are no managed plugins; `docker inspect` and shell completion ask all the same.
ApiHandlers plugin_handlers() {
  return {
      {{"GET", "/plugins", "plugin ls", Effect::read}, list_plugins},
      {{"GET", "/plugins/{name...}/json", "plugin inspect", Effect::read, kByName}, inspect_plugin},
  };
}

}  // namespace skein
