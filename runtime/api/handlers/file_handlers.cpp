#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_list.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/query/object_filter.h"

namespace skein {
namespace {

// Secrets and configs differ in their words, their commands and in whether data is shown.
struct Kind {
  bool secret;
  Aggregate aggregate;
};

constexpr Kind kSecrets{true, Aggregate::secret};
constexpr Kind kConfigs{false, Aggregate::config};

Json named_driver(const std::string& name, const Labels& options) {
  Json out{{"Name", name}};
  put(out, "Options", options);
  return out;
}

Json file_to_json(const File& file, const std::string* data) {
  const FileSpec& spec = file.spec();
  Json out = object_head(file);
  Json shown{{"Name", spec.name()}, {"Labels", labels_json(spec.labels())}};
  if (data) shown["Data"] = base64(*data);
  if (!spec.driver().empty()) shown["Driver"] = named_driver(spec.driver(), spec.driver_options());
  if (!spec.templating().empty()) shown["Templating"] = Json{{"Name", spec.templating()}};
  out["Spec"] = std::move(shown);
  return out;
}

Result<Json> show(const Kind& kind, Gateway& gateway, const File& file) {
  if (kind.secret) return file_to_json(file, nullptr);  // never its data
  auto data = gateway.payload(file.spec().payload());
  if (!data) return data.refusal();
  return file_to_json(file, &*data);
}

FileSpec spec_from_json(const JsonReader& from) {
  FileSpec spec;
  spec.set_name(from.text("Name"));
  from.labels("Labels", spec.mutable_labels());
  const JsonReader driver = from.object("Driver");
  spec.set_driver(driver.text("Name"));
  driver.labels("Options", spec.mutable_driver_options());
  spec.set_templating(from.object("Templating").text("Name"));
  return spec;
}

constexpr Unsupported kFileUnsupported[] = {{"Templating.Options", "the template driver golang has no options"}};

struct SentFile {
  FileSpec spec;
  std::string data;
  bool has_data = false;
};

Result<SentFile> sent_file(const Request& request, const Kind& kind) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, kind.secret ? "SecretSpec" : "ConfigSpec", fault};
  SentFile sent{spec_from_json(from), from.bytes("Data"), from.has("Data")};
  refuse_unsupported(from, kFileUnsupported);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  return sent;
}

template <const Kind& kind>
Result<Response> list_files(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const auto filter = ObjectFilter::parse(kind.aggregate, request.target.query.get("filters"));
  if (!filter) return filter.refusal();
  JsonList out;
  for (const Object& file : read(**gateway, [&](const View& view) { return filter->select(view); })) {
    auto shown = show(kind, **gateway, *file.as<File>());
    if (!shown) return shown.refusal();
    out.add(*shown);
  }
  return std::move(out).response();
}

Result<FilePtr> find(const Kind& kind, Gateway& gateway, const Request& request) {
  const auto found = read(gateway, [&](const View& view) { return view.find(kind.aggregate, request.capture("id")); });
  if (!found) return found.refusal();
  return found->as<File>();
}

template <const Kind& kind>
Result<Response> inspect_file(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto file = find(kind, **gateway, request);
  if (!file) return file.refusal();
  auto shown = show(kind, **gateway, **file);
  if (!shown) return shown.refusal();
  return json_response(*shown);
}

template <class Create>
void fill_create(Create* into, SentFile& sent) {
  *into->mutable_spec() = std::move(sent.spec);
  into->set_data(std::move(sent.data));
}

template <const Kind& kind>
Result<Response> create_file(const ApiContext& context, const Request& request) {
  auto gateway = manager_for_command(context);
  if (!gateway) return gateway.refusal();
  auto sent = sent_file(request, kind);
  if (!sent) return sent.refusal();
  Command command;
  if (kind.secret)
    fill_create(command.mutable_create_secret(), *sent);
  else
    fill_create(command.mutable_create_config(), *sent);
  auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return json_response(Json{{"ID", outcome->object_id()}}, 201);
}

template <class Relabel>
void fill_relabel(Relabel* into, SentFile& sent, std::uint64_t revision) {
  into->set_expected_revision(revision);
  *into->mutable_spec() = std::move(sent.spec);
  into->set_has_data(sent.has_data);
  into->set_data(std::move(sent.data));
}

template <const Kind& kind>
Result<Response> update_file(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto revision = revision_of(request);
  if (!revision) return revision.refusal();
  auto sent = sent_file(request, kind);
  if (!sent) return sent.refusal();
  auto file = find(kind, **gateway, request);
  if (!file) return file.refusal();
  Command command;
  if (kind.secret) {
    fill_relabel(command.mutable_relabel_secret(), *sent, *revision);
    command.mutable_relabel_secret()->set_secret_id((*file)->id());
  } else {
    fill_relabel(command.mutable_relabel_config(), *sent, *revision);
    command.mutable_relabel_config()->set_config_id((*file)->id());
  }
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(200);
}

template <const Kind& kind>
Result<Response> remove_file(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto file = find(kind, **gateway, request);
  if (!file) return file.refusal();
  Command command;
  if (kind.secret)
    command.mutable_remove_secret()->set_secret_id((*file)->id());
  else
    command.mutable_remove_config()->set_config_id((*file)->id());
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(204);
}

}  // namespace

ApiHandlers file_handlers() {
  return {
      {{"GET", "/secrets", "secret ls", Effect::read}, list_files<kSecrets>},
      {{"POST", "/secrets/create", "secret create", Effect::command, {}, Body::json}, create_file<kSecrets>},
      {{"GET", "/secrets/{id}", "secret inspect", Effect::read, kById}, inspect_file<kSecrets>},
      {{"POST", "/secrets/{id}/update", "secret update", Effect::command, kById, Body::json}, update_file<kSecrets>},
      {{"DELETE", "/secrets/{id}", "secret rm", Effect::command, kById}, remove_file<kSecrets>},
      {{"GET", "/configs", "config ls", Effect::read}, list_files<kConfigs>},
      {{"POST", "/configs/create", "config create", Effect::command, {}, Body::json}, create_file<kConfigs>},
      {{"GET", "/configs/{id}", "config inspect", Effect::read, kById}, inspect_file<kConfigs>},
      {{"POST", "/configs/{id}/update", "config update", Effect::command, kById, Body::json}, update_file<kConfigs>},
      {{"DELETE", "/configs/{id}", "config rm", Effect::command, kById}, remove_file<kConfigs>},
  };
}

}  // namespace skein
