#include "runtime/api/handlers/cluster_volume_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "events/domain/spec/volume_options.h"
#include "events/domain/volume_homes.h"
#include "runtime/api/access_objects.h"
#include "runtime/api/handlers/cluster_volume_users.h"
#include "runtime/containers/random_hex.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kVolumeRemovalWait{5};
constexpr std::chrono::milliseconds kVolumeRemovalLook{50};

ClusterVolumePtr cluster_volume_at(Gateway& gateway, const std::string& typed) {
  return read(gateway, [&](const View& view) { return find_cluster_volume(view, typed); });
}

Refusal no_cluster_volume(const std::string& typed) { return {Errc::not_found, "get " + typed + ": no such volume"}; }

// Only a volume that a service owns leads the first task, and with it the pool, to this node.
Result<void> check_adoption(const ApiContext& context, Gateway& gateway, const std::string& name) {
  const Result<Volume> own = context.volumes.find(name);
  if (!own || own->driver == volume::kDriver) return {};
  const StoragePtr storage = read(gateway, [](const View& view) { return view.storage(); });
  const auto is_here = [&](const VolumeHome* home) { return home->node_id() == gateway.node_id(); };
  const bool is_plain = !is_other_driver(own->driver);
  if (is_plain && storage && std::ranges::any_of(volume_homes::of_volume(*storage, name), is_here)) return {};
  return Refusal{Errc::conflict, "create " + name + ": this node has a volume of that name with the driver " +
                                     own->driver + ", whose data would not be taken over" +
                                     (is_plain ? " because no service owns it" : "") +
                                     "; remove it, or choose another name"};
}

// Until the cluster's volume has its first owner, a plain one of its name may be its future content.
bool has_both_kinds(const ApiContext& context, const std::string& name) {
  const Result<Volume> own = context.volumes.find(name);
  if (!own || is_other_driver(own->driver)) return false;
  const std::shared_ptr<Gateway> gateway = context.gateway();
  if (!gateway) return context.volumes.is_local_and_built_in(name);
  const ClusterVolumePtr found = cluster_volume_at(*gateway, name);
  return found && found->spec().name() == name && !found->owner().empty() && !found->removing();
}

// A repeated `volume create` succeeds, as in Docker, unless one of its options would have no effect.
Result<Response> show_existing_volume(const ApiContext& context, const ClusterVolume& existing,
                                      const VolumeSpec& wanted) {
  LabelList merged = wanted.options();
  for (const Label& option : existing.spec().options())
    if (std::ranges::count(wanted.options(), option.key(), &Label::key) == 0) *merged.Add() = option;
  const Result<volume::Options> options = volume::parse_options(merged);
  if (!options) return options.refusal();
  if (*options == volume::options_of(existing.spec().options()))
    return show_cluster_volume(context, existing.id(), 201);
  return Refusal{Errc::conflict, fmt::format("create {0}: a volume of that name exists with other options; choose "
                                             "another name, or change them with \"skein volume update {0}\"",
                                             wanted.name())};
}

}  // namespace

ClusterVolumePtr cluster_volume_meant(const ApiContext& context, const std::string& typed) {
  const std::shared_ptr<Gateway> gateway = context.gateway();
  ClusterVolumePtr found = gateway ? cluster_volume_at(*gateway, typed) : nullptr;
  if (!found) return nullptr;
  const Result<Volume> own = context.volumes.find(typed);
  return own && own->driver != volume::kDriver ? nullptr : found;
}

Result<void> check_cluster_volume_mounts(const ApiContext& context, const ContainerSpec& container) {
  for (const Mount& mount : container.mounts()) {
    const std::string& name = mount.source();
    if (mount.type() != Mount::VOLUME || name.empty()) continue;
    if (mount.volume_driver().empty() && has_both_kinds(context, name))
      return Refusal{Errc::conflict, "this node has a plain volume " + name +
                                         ", and the cluster has one of the driver skein; choose one with "
                                         "--volume-driver local or skein, or with volume-driver in --mount"};
    const ClusterVolumePtr meant = cluster_volume_meant(context, name);
    if (!meant || meant->spec().name() != name || context.volumes.find(name)) continue;
    if (const auto gateway = context.gateway(); gateway && gateway->node_id() == meant->owner()) continue;
    const std::string where = meant->owner().empty() ? "has no node yet" : "is on node " + meant->owner_hostname();
    return Refusal{Errc::conflict,
                   "volume " + name + " " + where + "; \"skein volume move " + name + " NODE\" brings it to another"};
  }
  return {};
}

Result<Response> show_cluster_volume(const ApiContext& context, const std::string& typed, int status) {
  const std::shared_ptr<Gateway> gateway = context.gateway();
  if (!gateway) return no_cluster_volume(typed);
  const VolumeSurvey survey = survey_volumes(*gateway, context.clock.now());
  for (const ClusterVolumePtr& each : survey.volumes)
    if (each->id() == typed || each->spec().name() == typed)
      return json_response(cluster_volume_to_json(survey.shown(*each)), status);
  return no_cluster_volume(typed);
}

Result<Response> create_cluster_volume(const ApiContext& context, const Request& request, const JsonReader& from,
                                       const ReadFault& fault) {
  Command command;
  VolumeSpec& spec = *command.mutable_create_volume()->mutable_spec();
  spec = volume_spec_from_json(from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (spec.name().empty()) spec.set_name(random_hex(64));
  const std::string name = spec.name();
  if (auto may = permit_of(request).ask_about({"volume", name, name, label_map(spec.labels())}); !may)
    return may.refusal();
  if (!context.gateway())
    return Refusal{Errc::unavailable,
                   "This node is not a swarm manager. Volumes of the driver skein belong to the cluster: create them "
                   "on a manager."};
  const auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const ClusterVolumePtr existing = cluster_volume_at(**gateway, name);
  if (existing && existing->removing())
    return Refusal{Errc::conflict, "create " + name + ": a volume of that name is still being removed"};
  if (existing) return show_existing_volume(context, *existing, spec);
  if (auto adopted = check_adoption(context, **gateway, name); !adopted) return adopted.refusal();
  const auto outcome = submit(context, **gateway, command, request);
  if (outcome) return show_cluster_volume(context, name, 201);
  if (outcome.refusal().code != Errc::already_exists) return outcome.refusal();
  if (auto fresh = (*gateway)->barrier(); !fresh) return fresh.refusal();
  const ClusterVolumePtr quicker = cluster_volume_at(**gateway, name);  // of another request
  return quicker ? show_existing_volume(context, *quicker, spec) : outcome.refusal();
}

Result<Response> update_cluster_volume(const ApiContext& context, const Request& request) {
  const auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const auto version = revision_of(request);
  if (!version) return version.refusal();
  const auto body = body_json(request);
  if (!body) return body.refusal();
  const ClusterVolumePtr state = cluster_volume_at(**gateway, request.capture("name"));
  if (!state)
    return Refusal{Errc::not_found,
                   "volume " + request.capture("name") + " not found: only volumes of the driver skein can be updated"};
  ReadFault fault;
  const JsonReader from = JsonReader{*body, "UpdateOptions", fault}.object("Spec");
  refuse_volume_changes(from, *state);
  Command command;
  UpdateVolume& update = *command.mutable_update_volume();
  update.set_volume_id(state->id());
  *update.mutable_spec() = state->spec();
  if (from.has("Availability") || from.object("AccessMode").has("Availability"))
    update.mutable_spec()->set_availability(read_volume_availability(from));
  if (auto fine = fault.result(); !fine) return fine.refusal();
  // Snapshots and copies raise the revision too, but do not outdate the spec that the client has read.
  if (*version < state->spec_index() || *version > state->revision())
    return as_rpc_error(Errc::out_of_sequence, "update out of sequence");
  update.set_expected_revision(state->revision());
  const auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return plain_response(200);
}

Result<void> remove_cluster_volume(const ApiContext& context, const Request& request, const std::string& id) {
  const auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  if (const ClusterVolumePtr state = cluster_volume_at(**gateway, id))
    if (auto unused = check_no_standalone_user(context, **gateway, *state, request); !unused) return unused;
  Command command;
  command.mutable_remove_volume()->set_volume_id(id);
  const auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome && outcome.refusal().code == Errc::in_use) return Refusal{Errc::conflict, outcome.refusal().text};
  if (!outcome) return outcome.refusal();
  const std::unique_ptr<LogTail> tail =
      (*gateway)->tail(read(**gateway, [](const View& view) { return view.index(); }));
  const auto deadline = std::chrono::steady_clock::now() + kVolumeRemovalWait;
  while (cluster_volume_at(**gateway, id) && std::chrono::steady_clock::now() < deadline)
    if (!tail->next(kVolumeRemovalLook)) break;
  return {};
}

}  // namespace skein
