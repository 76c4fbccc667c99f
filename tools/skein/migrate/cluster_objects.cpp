#include "tools/skein/migrate/cluster_objects.h"

#include <algorithm>
#include <utility>

#include "events/domain/reasons.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/json/service_support.h"
#include "runtime/containers/oci/templates.h"
#include "tools/skein/client/converge.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/secret_values.h"
#include "tools/skein/rehearsal/cluster_copy.h"

namespace skein::cli {
namespace {

// Parses a step's body like the engine API does.
template <class Spec>
Result<Spec> read_body(const Json& body, const char* type, Spec (*read)(const JsonReader&)) {
  ReadFault fault;
  const auto document = nlohmann::json::parse(dump(body));
  Spec out = read(JsonReader{document, type, fault});
  if (auto fine = fault.result(); !fine) return fine.refusal();
  return out;
}

void add_label(const std::string& key, const Json& value, Labels& into) {
  Label& label = *into.Add();
  label.set_key(key);
  label.set_value(value.get<std::string>());
}

FileSpec file_spec(const Json& body) {
  FileSpec spec;
  spec.set_name(text_part(body, "Name"));
  spec.set_templating(text_part(part(body, "Templating"), "Name"));
  spec.set_driver(text_part(part(body, "Driver"), "Name"));
  for (const auto& [key, value] : part(body, "Labels").items()) add_label(key, value, *spec.mutable_labels());
  return spec;
}

// The trial on the copy and the real run may add the same note.
void add_note(const std::string& text, std::string& into) {
  if (into.find(text) == std::string::npos) into += (into.empty() ? "" : "; ") + text;
}

}  // namespace

Result<ServiceSpec> service_spec_of(const MigrationStep& service) {
  return read_body(service.body, "ServiceSpec", new_service_from_json);
}

bool is_subnet_taken(const Refusal& refusal) { return reasons::of(refusal) == Detail::subnet_taken; }

std::string other_subnet_note(const Json& network) {
  std::string subnets;
  for (const Json& each : part(network, "IPAM", "Config"))
    subnets += (subnets.empty() ? "" : ", ") + text_part(each, "Subnet");
  return "gets another subnet: " + subnets + " is in use here";
}

Result<void> ClusterObjects::create(MigrationStep& step, const std::string& content) {
  switch (step.kind) {
    case ObjectKind::network:
      return create_network(step);
    case ObjectKind::node:
      return add_labels(step);
    case ObjectKind::config:
      return create_file(step, from_base64(text_part(step.body, "Data")).value_or(""));
    case ObjectKind::secret:
      return create_file(step, content);
    default:
      return create_service(step);
  }
}

Result<Outcome> ClusterObjects::submit(MigrationStep& step, Command command) {
  auto outcome = cluster_.submit(std::move(command));
  if (outcome)
    for (const std::string& warning : outcome->warnings()) add_note(warning, step.note);
  return outcome;
}

// If the subnet is in use here, the network gets another one, because services reach each other by name.
Result<void> ClusterObjects::create_network(MigrationStep& step) {
  const auto spec = read_body(step.body, "NetworkCreateRequest", network_spec_from_json);
  if (!spec) return spec.refusal();
  Command command;
  *command.mutable_create_network()->mutable_spec() = *spec;
  const auto made = submit(step, command);
  if (made) return {};
  if (!is_subnet_taken(made.refusal()) || spec->ipam().empty()) return made.refusal();
  command.mutable_create_network()->mutable_spec()->clear_ipam();
  if (const auto again = submit(step, std::move(command)); !again) return again.refusal();
  add_note(other_subnet_note(step.body), step.note);
  return {};
}

Result<void> ClusterObjects::create_file(const MigrationStep& step, const std::string& content) {
  Command command;
  const auto fill = [&](auto* into) {
    *into->mutable_spec() = file_spec(step.body);
    into->set_data(content);
  };
  step.kind == ObjectKind::secret ? fill(command.mutable_create_secret()) : fill(command.mutable_create_config());
  const auto made = cluster_.submit(std::move(command));
  return made ? Result<void>{} : made.refusal();
}

Result<void> ClusterObjects::create_service(MigrationStep& step) {
  auto spec = service_spec_of(step);
  if (!spec) return spec.refusal();
  if (auto fine = check_templates(spec->task().container()); !fine) return fine;
  if (auto resolved = resolve_names(cluster_, *spec); !resolved) return resolved;
  Command command;
  command.mutable_create_service()->set_registry_auth(auth_of_(spec->task().container().image()));
  *command.mutable_create_service()->mutable_spec() = *std::move(spec);
  const auto made = submit(step, std::move(command));
  return made ? Result<void>{} : made.refusal();
}

Result<void> ClusterObjects::add_labels(const MigrationStep& step) {
  control::Question question;
  question.set_kind(control::NODES);
  question.add_typed(text_part(step.body, "ID"));
  const auto answer = cluster_.ask(question);
  if (!answer) return answer.refusal();
  if (answer->nodes().empty()) return Refusal{Errc::not_found, "node " + step.name + " has gone"};
  const skein::Node& node = answer->nodes(0);  // so it is not taken for the node of a template
  Command command;
  UpdateNode& update = *command.mutable_update_node();
  update.set_node_id(node.id());
  update.set_expected_revision(node.revision());
  *update.mutable_spec() = node.spec();
  for (const auto& [key, value] : part(step.body, "Labels").items())
    add_label(key, value, *update.mutable_spec()->mutable_labels());
  const auto done = cluster_.submit(std::move(command));
  return done ? Result<void>{} : done.refusal();
}

Result<void> try_on_copy(Session& session, const SecretValues& secrets, std::vector<MigrationStep>& steps) {
  const auto is_tried = [](const MigrationStep& step) {
    return step.of_cluster && step.state == MigrationStep::State::wanted;
  };
  if (std::ranges::none_of(steps, is_tried)) return {};
  const auto copy = ClusterCopy::take(session);
  if (!copy) return copy.refusal();
  ClusterObjects objects{(*copy)->access(), [](const std::string&) { return std::string{}; }};
  for (MigrationStep& step : steps) {
    if (!is_tried(step)) continue;
    const auto made = objects.create(step, secrets.knows(step.name) ? secrets.value(step.name) : "content");
    if (made) continue;
    step.state = MigrationStep::State::impossible;
    step.note = made.refusal().text;
  }
  return {};
}

}  // namespace skein::cli
