// docker create, start and container prune: containers of this node alone. What else they have in common with tasks'
// containers is in live_handlers.cpp and exec_handlers.cpp.
#include "events/base/text.h"
#include "runtime/api/api_version.h"
#include "runtime/api/handlers/cluster_volume_calls.h"
#include "runtime/api/handlers/container_uses.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/other_containers.h"
#include "runtime/api/handlers/prune_failure.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/containers/standalone_ports.h"
#include "runtime/api/json/containers/update_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/query_time.h"
#include "runtime/api/random_name.h"
#include "runtime/containers/logs/log_spool.h"
#include "runtime/containers/oci/masked_paths.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/images/manifest.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

// [a-zA-Z0-9][a-zA-Z0-9_.-]+
bool is_name(const std::string& name) {
  return name.size() >= 2 && is_alphanumeric(name.front()) && is_alphanumeric_or(name, "_.-");
}

Result<std::string> name_for(const ApiContext& context, std::string typed) {
  if (typed.starts_with('/')) typed.erase(0, 1);
  if (typed.empty()) return random_service_name(context.rng) + std::to_string(context.rng.below(1000));
  if (is_name(typed)) return typed;
  return Refusal{Errc::invalid, "Invalid container name (" + typed + "), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed"};
}

// "linux/amd64", "linux/arm/v7"; empty: any.
Result<void> fits_platform(const Image& image, const std::string& typed, const std::string& wanted) {
  if (wanted.empty() || image.architecture.empty()) return {};
  const auto platform = images::parse_platform(wanted);
  if (!platform) return platform.refusal();
  if (images::runs_on({image.os, image.architecture, image.variant}, *platform)) return {};
  const std::string actual = image.os + "/" + image.architecture;
  return Refusal{Errc::not_found, "image with reference " + typed +
                                      " was found but does not match the specified platform: " + "wanted " + wanted +
                                      ", actual: " + actual};
}

Result<StandaloneWanted> read_wanted(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const HostFacts facts = context.node.facts();
  StandaloneWanted wanted = standalone_from_json(JsonReader{*body, "ContainerConfig", fault}, facts.cgroups);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  add_older_defaults(version_of(request), wanted.spec.common, wanted.spec.options);
  return wanted;
}

void add_texts(const std::vector<std::string>& texts, Texts& into) {
  for (const std::string& text : texts) *into.Add() = text;
}

// Docker's merge: the image's command goes with its entrypoint, and labels of `docker run` win.
void add_of_image(const ImageConfig& image, StandaloneWanted& wanted) {
  ContainerSpec& spec = *wanted.spec.common.mutable_spec()->mutable_container();
  const bool has_entrypoint = !spec.command().empty() && !clears_entrypoint(spec);
  if (!has_entrypoint && spec.args().empty()) add_texts(image.cmd, *spec.mutable_args());
  if (spec.command().empty()) add_texts(image.entrypoint, *spec.mutable_command());
  for (const auto& [key, value] : image.labels) {
    const auto same = [&key = key](const Label& label) { return label.key() == key; };
    if (std::any_of(spec.labels().begin(), spec.labels().end(), same)) continue;
    Label& label = *spec.add_labels();
    label.set_key(key);
    label.set_value(value);
  }
}

// What its image and the other containers of the node add to it.
Result<void> complete(const ApiContext& context, const Image& image, StandaloneWanted& wanted) {
  ContainerSpec& spec = *wanted.spec.common.mutable_spec()->mutable_container();
  add_of_image(image.config, wanted);
  for (const std::string& target : image.config.volumes)
    wanted.spec.options["Volumes"][target] = nlohmann::json::object();
  if (auto fine = check_cluster_volume_mounts(context, spec); !fine) return fine;
  if (auto added = add_volumes_from(context.containers, wanted.volumes_from, spec); !added) return added;
  if (auto fine = check_links(context.containers, wanted.links); !fine) return fine;
  if (auto fine = check_lenders(context.containers, wanted.spec.options); !fine) return fine;
  expose_ports(image.config.exposed_ports, wanted);
  settle_ports(wanted);
  if (!wanted.spec.options.contains("MaskedPaths") && !wanted.spec.options.value("Privileged", false))
    wanted.spec.options["MaskedPaths"] = masked_paths();
  return {};
}

Result<Response> create_standalone(const ApiContext& context, const Request& request) {
  auto wanted = read_wanted(context, request);
  if (!wanted) return wanted.refusal();
  const std::string& image = wanted->spec.common.spec().container().image();
  const auto found = context.images.find(image);
  if (!found) return found.refusal();  // the client pulls it, then
  if (auto fits = fits_platform(*found, image, request.target.query.get("platform")); !fits) return fits.refusal();
  const auto name = name_for(context, request.target.query.get("name"));
  if (!name) return name.refusal();
  if (auto whole = complete(context, *found, *wanted); !whole) return whole.refusal();
  const AccessObject made_one{"container", {}, *name, label_map(wanted->spec.common.spec().container().labels())};
  if (auto may = permit_of(request).ask_about(made_one); !may) return may.refusal();
  if (auto may = ask_about_uses(context, request, wanted->spec); !may) return may.refusal();
  wanted->spec.common.set_id(context.random_id());
  wanted->spec.name = *name;
  const auto made = context.standalone.create(std::move(wanted->spec));
  if (!made) return made.refusal();
  return json_response(Json{{"Id", *made}, {"Warnings", wanted->warnings}}, 201);
}

Result<Response> rename_standalone(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  if (!is_standalone(*container))
    return Refusal{Errc::conflict, "container " + container->name + " belongs to a service, which sets its name"};
  if (request.target.query.get("name").empty()) return Refusal{Errc::invalid, "Neither old nor new names may be empty"};
  const auto name = name_for(context, request.target.query.get("name"));
  if (!name) return name.refusal();
  if (*name == container->name)
    return Refusal{Errc::invalid, "Renaming a container with the same name as its current name"};
  if (auto renamed = context.standalone.rename(*container, *name); !renamed) return renamed.refusal();
  if (const auto now = context.containers.find(container->id))
    context.notify(*now, "rename", {{"oldName", "/" + container->name}});
  return plain_response(204);
}

Result<Response> update_standalone(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  const auto container = container_in_turn(context, request.capture("id"));
  if (!container) return container.refusal();
  if (!is_standalone(*container))
    return Refusal{Errc::conflict, "container " + container->name +
                                       " belongs to a service, which sets its limits: use docker service update"};
  if (version_of(request) < ApiVersion{1, 40}) body->erase("PidsLimit");  // these clients always send it
  auto update = updated_spec(*container, *body, context.node.facts().cgroups);
  if (!update) return update.refusal();
  if (auto changed = context.standalone.update(*container, std::move(update->spec)); !changed)
    return Refusal{changed.refusal().code, "Cannot update container " + container->id + ": " + changed.refusal().text};
  context.notify(*container, "update");
  return json_response(Json{{"Warnings", update->warnings}});
}

Result<Response> start_standalone(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  if (container->running && !is_standalone(*container)) return plain_response(304);
  if (!is_standalone(*container))
    return Refusal{Errc::conflict,
                   "container " + container->name + " belongs to a service, which replaces it; see docker service ps"};
  const auto started = context.standalone.run(*container, {ContainerCommand::Kind::start});
  if (!started) return started.refusal();
  return plain_response(started->is_unchanged ? 304 : 204);
}

Result<Response> prune_standalones(const ApiContext& context, const Request& request) {
  auto filters = Filters::parse(request.target.query.get("filters"), {"label", "label!", "until"});
  if (!filters) return filters.refusal();
  const auto until = pruned_until(*filters, context.clock.now());
  if (!until) return until.refusal();
  Json deleted = Json::array();
  std::uint64_t freed = 0;
  for (const ContainerRecord& container : context.containers.list()) {
    if (!is_standalone(container) || is_up(container) || !container.set_aside.empty() ||
        container.created.ns >= until->ns || !filters->labels("label", container.task->spec().container().labels()))
      continue;
    const AccessObject object = object_of(container);
    if (!permit_of(request).ask_to_prune("container rm", object)) continue;
    const std::uint64_t written = context.live.written_bytes(container.id) + log_disk_bytes(container.log_path);
    const ResourceLock unused = context.claims.lock_unused({NodeResource::Kind::container, container.task_id});
    if (!unused.held) continue;
    if (const auto removed = context.standalone.run(container, {ContainerCommand::Kind::prune}); !removed) {
      log_prune_failure("container", container.id, removed.refusal());
      continue;
    }
    permit_of(request).note_pruned(object);
    deleted.push_back(container.id);
    freed += written;
  }
  return json_response(Json{{"ContainersDeleted", std::move(deleted)}, {"SpaceReclaimed", freed}});
}

}  // namespace

ApiHandlers standalone_handlers() {
  return {
      {{"POST",
        "/containers/create",
        "container create",
        Effect::act,
        {RequestSubject::Kind::name, "?name"},
        Body::json},
       create_standalone},
      {{"POST", "/containers/prune", "container prune", Effect::act}, prune_standalones},
      {{"POST", "/containers/{id}/update", "container update", Effect::act, kContainerId, Body::json},
       update_standalone},
      {{"POST", "/containers/{id}/rename", "container rename", Effect::act, kContainerId}, rename_standalone},
      {{"POST", "/containers/{id}/start", "container start", Effect::act, kContainerId}, start_standalone},
  };
}

}  // namespace skein
