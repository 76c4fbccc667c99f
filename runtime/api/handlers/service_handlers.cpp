#include "events/domain/image_choice.h"
#include "events/domain/service.h"
#include "runtime/api/api_version.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/container_spec_json.h"
#include "runtime/api/json/json_list.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/json/service_spec_json.h"
#include "runtime/api/json/service_support.h"
#include "runtime/api/random_name.h"
#include "runtime/query/object_filter.h"

namespace skein {
namespace {

struct CountedService {
  ServicePtr service;
  ServiceCounts counts;
};

std::vector<CountedService> select_services(const View& view, const ObjectFilter& filter, bool count) {
  std::vector<CountedService> out;
  const std::optional<TaskCounter> counter = count ? std::make_optional<TaskCounter>(view) : std::nullopt;
  for (const Object& each : filter.select(view)) {
    const ServicePtr service = each.as<Service>();
    out.push_back({service, counter ? counter->count(*service) : ServiceCounts{}});
  }
  return out;
}

Result<Response> list_services(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const Query& query = request.target.query;
  const auto filter = ObjectFilter::parse(Aggregate::service, query.get("filters"));
  if (!filter) return filter.refusal();
  const bool count = query.flag("status") && version_of(request) >= ApiVersion{1, 41};
  const ServiceShow show{.defaults = query.flag("insertDefaults")};
  JsonList out;
  for (const CountedService& each : read(**gateway, [&](const View& v) { return select_services(v, *filter, count); }))
    out.add(service_to_json(*each.service, {.defaults = show.defaults, .counts = count ? &each.counts : nullptr}));
  return std::move(out).response();
}

Result<ServicePtr> find_service(Gateway& gateway, const Request& request) {
  return read(gateway, [&](const View& view) { return view.find_service(request.capture("id")); });
}

Result<Response> inspect_service(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto service = find_service(**gateway, request);
  if (!service) return service.refusal();
  return json_response(service_to_json(**service, {.defaults = request.target.query.flag("insertDefaults")}));
}

// What is sent as X-Registry-Auth is passed on as it is, after a look at whether it is one.
Result<std::string> registry_auth(const Request& request) {
  std::string header = request.header("X-Registry-Auth");
  auto parsed = parse_registry_auth(header);
  if (!parsed) return parsed.refusal();
  const bool anonymous = parsed->username.empty() && parsed->password.empty() && parsed->identity_token.empty() &&
                         parsed->registry_token.empty();
  return anonymous ? std::string{} : header;  // the CLI sends an empty object when it knows no credential
}

Result<ServiceSpec> spec_of(const Request& request, const ServiceSpec* set) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "ServiceSpec", fault};
  ServiceSpec spec = set ? changed_service_from_json(from, *set) : new_service_from_json(from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  drop_newer_fields(spec, version_of(request));
  return spec;
}

Json warnings_json(const Outcome& outcome, std::vector<std::string> of_spec) {
  of_spec.insert(of_spec.begin(), outcome.warnings().begin(), outcome.warnings().end());
  return of_spec;
}

Result<Response> create_service(const ApiContext& context, const Request& request) {
  auto gateway = manager_for_command(context);
  if (!gateway) return gateway.refusal();
  auto spec = spec_of(request, nullptr);
  if (!spec) return spec.refusal();
  auto auth = registry_auth(request);
  if (!auth) return auth.refusal();
  if (spec->name().empty()) spec->set_name(random_service_name(context, **gateway));
  std::vector<std::string> warnings = unheeded(spec->task().container());
  Command command;
  *command.mutable_create_service()->mutable_spec() = std::move(*spec);
  command.mutable_create_service()->set_registry_auth(*auth);
  auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return json_response(Json{{"ID", outcome->object_id()}, {"Warnings", warnings_json(*outcome, std::move(warnings))}},
                       201);
}

Result<void> read_how(const Query& query, UpdateService& update) {
  const std::string rollback = query.get("rollback");
  if (!rollback.empty() && rollback != "previous" && rollback != "none")
    return Refusal{Errc::invalid, "unrecognized rollback option " + rollback};
  const std::string from = query.get("registryAuthFrom");
  if (!from.empty() && from != "spec" && from != "previous-spec")
    return Refusal{Errc::invalid, "unsupported registryAuthFrom value"};
  update.set_rollback(rollback == "previous");
  update.set_auth_from(from == "previous-spec" ? UpdateService::PREVIOUS_SPEC : UpdateService::SPEC);
  return {};
}

Result<Response> update_service(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto revision = revision_of(request);
  if (!revision) return revision.refusal();
  auto service = find_service(**gateway, request);
  auto spec = spec_of(request, service ? &(*service)->spec() : nullptr);
  if (!spec) return spec.refusal();
  auto auth = registry_auth(request);
  if (!auth) return auth.refusal();
  Command command;
  UpdateService& wish = *command.mutable_update_service();
  if (auto how = read_how(request.target.query, wish); !how) return how.refusal();
  if (!service) return service.refusal();
  wish.set_service_id((*service)->id());
  wish.set_expected_revision(*revision);
  wish.set_registry_auth(*auth);
  std::vector<std::string> warnings = unheeded(spec->task().container());
  *wish.mutable_spec() = std::move(*spec);
  if (wish.spec().name().empty()) wish.mutable_spec()->set_name((*service)->spec().name());
  // `docker service update` says which login applies, and `docker service scale` does not.
  const bool is_scaling =
      request.target.query.get("registryAuthFrom").empty() && request.header("X-Registry-Auth").empty();
  image_choice::inherit(wish, (*service)->spec(), is_scaling);
  auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return json_response(Json{{"Warnings", warnings_json(*outcome, std::move(warnings))}});
}

Result<Response> remove_service(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto service = find_service(**gateway, request);
  if (!service) return service.refusal();
  Command command;
  command.mutable_remove_service()->set_service_id((*service)->id());
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(200);
}

}  // namespace

ApiHandlers service_handlers() {
  return {
      {{"GET", "/services", "service ls", Effect::read}, list_services},
      {{"POST", "/services/create", "service create", Effect::command, {}, Body::json}, create_service},
      {{"GET", "/services/{id}", "service inspect", Effect::read, kServiceId}, inspect_service},
      {{"POST", "/services/{id}/update?rollback=previous", "service rollback", Effect::command, kServiceId, Body::json},
       update_service},
      {{"POST", "/services/{id}/update", "service update", Effect::command, kServiceId, Body::json}, update_service},
      {{"DELETE", "/services/{id}", "service rm", Effect::command, kServiceId}, remove_service},
  };
}

}  // namespace skein
