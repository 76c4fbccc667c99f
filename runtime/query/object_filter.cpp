#include "runtime/query/object_filter.h"

namespace skein {
namespace {

Result<Filters> parse_node_filters(const std::string& json) {
  auto filters = Filters::parse(json, {"id", "label", "node.label", "membership", "name", "role"});
  if (!filters) return filters;
  for (const std::string& role : filters->values("role"))
    if (role != "worker" && role != "manager") return invalid("Invalid role filter: '" + role + "'");
  for (const std::string& membership : filters->values("membership"))
    if (membership != "accepted" && membership != "pending")
      return invalid("Invalid membership filter: '" + membership + "'");
  return filters;
}

Result<Filters> parse_filters_of(Aggregate kind, const std::string& json) {
  if (kind == Aggregate::node) return parse_node_filters(json);
  if (kind == Aggregate::service) return Filters::parse(json, {"id", "label", "mode", "name", "runtime"});
  return Filters::parse(json, {"id", "label", "name", "names"});
}

std::string_view mode_in_filters(const ServiceSpec& spec) {
  if (spec.has_global()) return "global";
  if (spec.has_global_job()) return "global-job";
  return spec.has_replicated_job() ? "replicated-job" : "replicated";
}

// `role` is the role that the node has, not the one that it is to get. Every node in the log has been accepted.
bool matches_node(const Filters& filters, const Node& node) {
  return filters.labels("label", node.description().engine_labels()) &&
         filters.labels("node.label", node.spec().labels()) &&
         filters.exact("role", node.role() == MANAGER ? "manager" : "worker") &&
         filters.exact("membership", "accepted");
}

}  // namespace

Result<ObjectFilter> ObjectFilter::parse(Aggregate kind, const std::string& json) {
  auto filters = parse_filters_of(kind, json);
  if (!filters) return filters.refusal();
  return ObjectFilter{kind, *std::move(filters)};
}

bool ObjectFilter::matches(const Object& object) const {
  if (!filters_.prefix("id", object.id()) || !filters_.prefix("name", object.name())) return false;
  if (const NodePtr node = object.as<Node>()) return matches_node(filters_, *node);
  if (!filters_.labels("label", object.labels())) return false;
  if (const ServicePtr service = object.as<Service>())
    return filters_.exact("mode", mode_in_filters(service->spec())) && filters_.exact("runtime", "container");
  return filters_.exact("names", object.name());
}

std::vector<Object> ObjectFilter::select(const View& view) const {
  std::vector<Object> objects = view.objects(kind_);
  std::erase_if(objects, [this](const Object& object) { return !matches(object); });
  return objects;
}

}  // namespace skein
