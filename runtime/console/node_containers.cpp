#include "runtime/console/node_containers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "runtime/api/api_context.h"
#include "runtime/api/remote/node_request.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

// filters={"is-task":["false"]}
constexpr const char* kStandaloneList = "/containers/json?all=1&filters=%7B%22is-task%22%3A%5B%22false%22%5D%7D";
constexpr std::int64_t kCreatedMax_s = std::int64_t{1} << 33;

// Another node has written the document, so any member may be missing or of another type.
const nlohmann::json& listed_member(const nlohmann::json& object, const char* key) {
  static const nlohmann::json kNone;
  const auto found = object.find(key);
  return found == object.end() ? kNone : *found;
}
std::string listed_text(const nlohmann::json& value) { return value.is_string() ? value.get<std::string>() : ""; }
std::int64_t listed_number(const nlohmann::json& value) {
  return value.is_number_integer() ? value.get<std::int64_t>() : 0;
}

Json standalone_row_json(const nlohmann::json& container) {
  const auto text = [&](const char* key) { return listed_text(listed_member(container, key)); };
  const nlohmann::json& names = listed_member(container, "Names");
  const std::string name = names.is_array() && !names.empty() ? listed_text(names.front()) : "";
  std::set<std::string> ports, volumes, networks;
  for (const nlohmann::json& port : listed_member(container, "Ports"))
    if (const std::int64_t published = listed_number(listed_member(port, "PublicPort")); published != 0)
      ports.insert(fmt::format("{}→{}/{}", published, listed_number(listed_member(port, "PrivatePort")),
                               listed_text(listed_member(port, "Type"))));
  for (const nlohmann::json& mount : listed_member(container, "Mounts"))
    volumes.insert(listed_text(listed_member(mount, "Name")));
  volumes.erase("");
  for (const auto& each : listed_member(listed_member(container, "NetworkSettings"), "Networks").items())
    networks.insert(each.key());
  const std::int64_t created_s =
      std::clamp<std::int64_t>(listed_number(listed_member(container, "Created")), 0, kCreatedMax_s);
  return {{"id", text("Id")},         {"name", name.starts_with('/') ? name.substr(1) : name},
          {"image", text("Image")},   {"state", text("State")},
          {"status", text("Status")}, {"created", time_json(created_s * 1'000'000'000)},
          {"ports", ports},           {"volumes", volumes},
          {"networks", networks}};
}

Result<nlohmann::json> list_on_this_node(const Answer& engine, const Request& request) {
  const Result<Target> target = parse_target(kStandaloneList);
  if (!target) return target.refusal();
  Request list = request;
  list.method = "GET";
  list.target = *target;
  list.captured.clear();
  const Response response = engine(list);
  Result<nlohmann::json> json = read_json(response.body);
  if (!json || response.status == 200) return json;
  return Refusal{Errc::fault, listed_text(listed_member(*json, "message"))};
}

}  // namespace

Result<Json> standalone_containers_of_node(Gateway& gateway, const Answer& engine, const Request& request) {
  const Result<NodePtr> node =
      read(gateway, [&](const View& view) { return view.find_node(request.target.query.get("node")); });
  if (!node) return node.refusal();
  const Result<nlohmann::json> listed =
      (*node)->id() == gateway.node_id() ? list_on_this_node(engine, request)
                                         : get_from_node(gateway, (*node)->id(), kStandaloneList, caller_of(request));
  if (!listed) return listed.refusal();
  Json out = Json::array();
  for (const nlohmann::json& container : *listed) out.push_back(standalone_row_json(container));
  return out;
}

}  // namespace skein
