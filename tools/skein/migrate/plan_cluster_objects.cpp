// Plans labels of nodes, secrets, configs and services.
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/plan_parts.h"
#include "tools/skein/migrate/service_definition.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

const Json* find_by_spec_name(const std::vector<Json>& list, const std::string& name) {
  for (const Json& each : list)
    if (text_part(part(each, "Spec"), "Name") == name) return &each;
  return nullptr;
}

// Labels that the node here lacks; existing labels keep their values.
Json lacking_labels(const Json& node, const Json& here) {
  const Json& known = part(here, "Spec", "Labels");
  Json out = Json::object();
  for (const auto& [key, value] : part(node, "Spec", "Labels").items())
    if (!known.is_object() || !known.contains(key)) out[key] = value;
  return out;
}

MigrationStep node_step(const Json& node, const std::vector<Json>& here) {
  MigrationStep step{.kind = ObjectKind::node, .name = node_hostname(node), .of_cluster = true};
  step.other_names = {text_part(node, "ID")};
  const Json* same = nullptr;
  for (const Json& each : here)
    if (node_hostname(each) == step.name) same = &each;
  if (same == nullptr) {
    step.state = State::left_out;
    step.note = "no node here has this name: skein node update --label-add";
    return step;
  }
  step.body = Json{{"ID", text_part(*same, "ID")}, {"Labels", lacking_labels(node, *same)}};
  if (step.body["Labels"].empty()) step.state = State::there;
  return step;
}

MigrationStep file_step(const Json& file, ObjectKind kind, const std::vector<Json>& here) {
  const Json& spec = part(file, "Spec");
  MigrationStep step{.kind = kind, .name = text_part(spec, "Name"), .body = spec, .of_cluster = true};
  step.other_names = {text_part(file, "ID")};
  const Json* same = find_by_spec_name(here, step.name);
  if (same == nullptr) return step;
  step.state = State::there;
  if (part(spec, "Data") == part(*same, "Spec", "Data")) return step;  // the data of secrets is not shown
  step.state = State::impossible;
  step.note = "the one here has other content, which is not replaced: give one of them another name";
  return step;
}

MigrationStep service_step(const Json& service, const BothEngines& engines, bool start) {
  MigrationStep step{.kind = ObjectKind::service, .name = text_part(part(service, "Spec"), "Name"), .of_cluster = true};
  step.other_names = {text_part(service, "ID")};
  ServiceDefinition definition = service_definition_of(service, engines.from, engines.to);
  step.needs = std::move(definition.needs);
  if (find_by_spec_name(engines.to.services, step.name) != nullptr) {
    step.state = State::there;
    return step;
  }
  step.body = std::move(definition.spec);
  step.note = std::move(definition.note);
  if (is_job(service) && !start) {
    step.state = State::left_out;
    step.note = "a job would run once more: --start";
  }
  return step;
}

}  // namespace

void plan_node_labels(const BothEngines& engines, MigrationSteps& into) {
  for (const Json& node : engines.from.nodes)
    if (!part(node, "Spec", "Labels").empty()) into.push_back(node_step(node, engines.to.nodes));
}

void plan_files(const BothEngines& engines, ObjectKind kind, MigrationSteps& into) {
  const bool secrets = kind == ObjectKind::secret;
  for (const Json& file : secrets ? engines.from.secrets : engines.from.configs)
    into.push_back(file_step(file, kind, secrets ? engines.to.secrets : engines.to.configs));
}

void plan_services(const BothEngines& engines, bool start, MigrationSteps& into) {
  for (const Json& service : engines.from.services) into.push_back(service_step(service, engines, start));
}

}  // namespace skein::cli
