#include "runtime/catalog/answer_parts.h"

#include <algorithm>

#include "events/base/ascii.h"

namespace skein::catalog {
namespace {

using nlohmann::json;

// An instance that has every field that a filter may refer to.
struct Specimen {
  KnownNode node;
  KnownContainer container;
  CatalogService service;
  Specimen() {
    service.add_tags("");
    container.shown.set_health("healthy");
  }
};

}  // namespace

CatalogAnswer text_answer(int status, std::string text) {
  CatalogAnswer out;
  out.status = status;
  out.body = std::move(text);
  out.type = "text/plain; charset=utf-8";
  return out;
}

CatalogAnswer json_answer(const Asked& asked, const json& body, std::string topic) {
  CatalogAnswer out;
  out.body = body.dump(asked.query().has("pretty") ? 4 : -1, ' ', false, json::error_handler_t::replace);
  out.topic = std::move(topic);
  out.can_wait = true;
  return out;
}

Result<Filter> filter_of(const Asked& asked, const InstanceJson& to_json) {
  const std::string expression = asked.query().get("filter");
  if (expression.empty()) return Filter{[](const json&) { return true; }};
  static const Specimen kSpecimen;
  return parse_filter(expression, to_json({&kSpecimen.node, &kSpecimen.container, &kSpecimen.service}));
}

bool has_tags(const Asked& asked, const Instance& instance) {
  const std::vector<std::string> wanted = asked.query().all("tag");
  const auto& tags = instance.service->tags();
  return std::ranges::all_of(wanted, [&](const std::string& tag) {
    const auto same = [&](const std::string& one) { return lower_case(one) == lower_case(tag); };
    return tag.empty() || std::any_of(tags.begin(), tags.end(), same);
  });
}

bool has_metadata(const Asked& asked, const KnownNode& node) {
  const std::vector<std::string> wanted = asked.query().all("node-meta");
  const auto& labels = node.shown.labels();
  return std::ranges::all_of(wanted, [&](const std::string& pair) {
    const std::size_t colon = std::min(pair.find(':'), pair.size());
    return std::any_of(labels.begin(), labels.end(), [&](const Label& label) {
      return label.key() == pair.substr(0, colon) && label.value() == pair.substr(std::min(colon + 1, pair.size()));
    });
  });
}

CatalogAnswer list_of(const Asked& asked, const std::vector<Instance>& instances, const InstanceJson& to_json,
                      const std::string& topic) {
  const Result<Filter> fits = filter_of(asked, to_json);
  if (!fits) return text_answer(400, fits.refusal().text);
  json list = json::array();
  for (const Instance& instance : instances) {
    if (!has_tags(asked, instance) || !has_metadata(asked, *instance.node)) continue;
    json element = to_json(instance);
    if ((*fits)(element)) list.push_back(std::move(element));
  }
  return json_answer(asked, list, topic);
}

}  // namespace skein::catalog
