#include <set>

#include "runtime/catalog/answer_parts.h"
#include "runtime/catalog/catalog_json.h"

namespace skein::catalog {
namespace {

using nlohmann::json;

json node_of(const Instance& instance) { return node_json(*instance.node); }

// `kind`: an empty object or an empty list. The services are added to it.
CatalogAnswer with_services(const Asked& asked, const json& kind) {
  const Result<Filter> fits = filter_of(asked, agent_service_json);
  if (!fits) return text_answer(400, fits.refusal().text);
  const std::string topic = topic_of_node(asked.name);
  const KnownNode* const node = asked.state.node_named(asked.name);
  const json none = kind.is_array() ? json{{"Node", nullptr}, {"Services", nullptr}} : json{};
  if (node == nullptr) return json_answer(asked, none, topic);
  json services = kind;
  for (const Instance& instance : asked.state.instances_on(*node)) {
    json service = agent_service_json(instance);
    if (!(*fits)(service)) continue;
    if (services.is_array())
      services.push_back(std::move(service));
    else
      services[instance.id()] = std::move(service);
  }
  return json_answer(asked, {{"Node", node_json(*node)}, {"Services", std::move(services)}}, topic);
}

}  // namespace

CatalogAnswer datacenters(const Asked& asked) {
  CatalogAnswer out = json_answer(asked, json::array({kDatacenter}), kEverything);
  out.can_wait = false;
  return out;
}

// {"redis":["v1","prod"],"web":[]}
CatalogAnswer services(const Asked& asked) {
  const Result<Filter> fits = filter_of(asked, catalog_service_json);
  if (!fits) return text_answer(400, fits.refusal().text);
  const bool filtered = asked.query().has("filter");
  json names = json::object();
  for (const std::string& name : asked.state.service_names()) {
    std::set<std::string> tags;
    bool fitting = false;
    for (const Instance& instance : asked.state.instances_of(name)) {
      if (!has_metadata(asked, *instance.node) || (filtered && !(*fits)(catalog_service_json(instance)))) continue;
      tags.insert(instance.service->tags().begin(), instance.service->tags().end());
      fitting = true;
    }
    if (fitting) names[name] = tags;
  }
  return json_answer(asked, names, filtered || asked.query().has("node-meta") ? kEverything : kServiceNames);
}

CatalogAnswer service_instances(const Asked& asked) {
  return list_of(asked, asked.state.instances_of(asked.name), catalog_service_json, topic_of_service(asked.name));
}

CatalogAnswer nodes(const Asked& asked) {
  const Result<Filter> fits = filter_of(asked, node_of);
  if (!fits) return text_answer(400, fits.refusal().text);
  json list = json::array();
  for (const KnownNode* node : asked.state.nodes()) {
    json element = node_json(*node);
    if (has_metadata(asked, *node) && (*fits)(element)) list.push_back(std::move(element));
  }
  return json_answer(asked, list, kAllNodes);
}

CatalogAnswer nothing(const Asked& asked) { return json_answer(asked, json::array(), kEverything); }

CatalogAnswer node_with_services(const Asked& asked) { return with_services(asked, json::object()); }
CatalogAnswer node_with_service_list(const Asked& asked) { return with_services(asked, json::array()); }

}  // namespace skein::catalog
