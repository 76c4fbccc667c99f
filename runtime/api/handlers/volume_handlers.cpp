#include <algorithm>
#include <map>
#include <set>

#include "events/domain/spec/volume_options.h"
#include "runtime/api/api_version.h"
#include "runtime/api/handlers/cluster_volume_calls.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/label_list.h"
#include "runtime/api/handlers/prune_failure.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/api/json/volume_json.h"
#include "runtime/containers/random_hex.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

std::map<std::string, std::string> as_map(const Labels& labels) {
  std::map<std::string, std::string> out;
  for (const Label& label : labels) out[label.key()] = label.value();
  return out;
}

VolumeSurvey survey_for_list(const ApiContext& context, const Filters& filters) {
  const std::shared_ptr<Gateway> gateway = context.gateway();
  if (!gateway || !filters.exact("driver", volume::kDriver)) return {};
  return survey_volumes(*gateway, context.clock.now());
}

Result<Response> list_volumes(const ApiContext& context, const Request& request) {
  auto filters = parse_volume_filters(request.target.query.get("filters"));
  if (!filters) return filters.refusal();
  auto dangling = filters->flag("dangling", false);
  if (!dangling) return dangling.refusal();
  const auto users = volume_users(context.containers);
  Json out = Json::array();
  const VolumeSurvey survey = survey_for_list(context, *filters);
  std::set<std::string> of_cluster;
  for (const ClusterVolumePtr& each : survey.volumes) of_cluster.insert(each->spec().name());
  VolumeListing listing =
      context.volumes.list_of([&](const std::string& driver) { return filters->exact("driver", driver); });
  for (const Volume& volume : listing.volumes) {
    const bool is_pool = volume.driver == volume::kDriver;
    if (is_pool && of_cluster.contains(volume.name)) continue;
    const bool fits = !filters->has("dangling") ||
                      (is_pool || users.contains(volume.name) || context.volumes.is_owned(volume.name)) != *dangling;
    if (fits && filters->matches("name", volume.name) && filters->labels("label", label_list(volume.labels)))
      out.push_back(volume_to_json(volume));
  }
  for (const ClusterVolumePtr& each : survey.volumes)
    if (Json shown = cluster_volume_to_json(survey.shown(*each)); cluster_volume_matches(*filters, shown))
      out.push_back(std::move(shown));
  if (!survey.volumes.empty() && !survey.has_status)
    listing.warnings.emplace_back("the leader has not answered: the ages of copies and problems are not known");
  const Json warnings = listing.warnings.empty() ? Json(nullptr) : Json(listing.warnings);
  return json_response(Json{{"Volumes", std::move(out)}, {"Warnings", warnings}});
}

Result<Response> inspect_volume(const ApiContext& context, const Request& request) {
  if (const ClusterVolumePtr meant = cluster_volume_meant(context, request.capture("name")))
    return show_cluster_volume(context, meant->id());
  const auto volume = context.volumes.inspect(request.capture("name"));
  if (!volume) return volume.refusal();
  return json_response(volume_to_json(*volume));
}

constexpr Unsupported kVolumeUnsupported[] = {
    {"ClusterVolumeSpec", "cluster volumes need the driver skein; CSI plugins are not available"}};

// Whoever creates a volume by name means an empty one. But Compose creates all volumes that its containers mount.
Result<void> check_creation_by_compose(const ApiContext& context, const Volume& wanted) {
  if (!wanted.labels.contains("com.docker.compose.volume") || !wanted.options.empty()) return {};
  Mount mount;
  mount.set_source(wanted.name);
  mount.set_volume_driver(wanted.driver);
  return context.volumes.check_place(mount);
}

Result<Response> create_volume(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "CreateOptions", fault};
  if (from.text("Driver") == volume::kDriver) return create_cluster_volume(context, request, from, fault);
  Volume wanted{.name = from.text("Name"), .mountpoint = {}, .options = {}, .labels = {}};
  wanted.driver = from.text("Driver");
  Labels options;
  Labels labels;
  from.labels("DriverOpts", &options);
  from.labels("Labels", &labels);
  refuse_unsupported(from, kVolumeUnsupported);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  wanted.options = as_map(options), wanted.labels = as_map(labels);
  if (wanted.name.empty()) {
    wanted.name = random_hex(64);
    wanted.anonymous = true;
  }
  if (auto may = permit_of(request).ask_about(object_of(wanted)); !may) return may.refusal();
  if (const ClusterVolumePtr meant = cluster_volume_meant(context, wanted.name)) {
    if (wanted.driver.empty()) return show_cluster_volume(context, meant->id(), 201);
    return Refusal{Errc::conflict, "create " + wanted.name + ": a volume of that name exists with the driver skein"};
  }
  if (auto meant = check_creation_by_compose(context, wanted); !meant) return meant.refusal();
  const auto volume = context.volumes.create(std::move(wanted));
  if (!volume) return volume.refusal();
  return json_response(volume_to_json(*volume), 201);
}

Result<Response> remove_volume(const ApiContext& context, const Request& request) {
  const std::string& name = request.capture("name");
  const ClusterVolumePtr meant = cluster_volume_meant(context, name);
  const Result<void> removed = meant ? remove_cluster_volume(context, request, meant->id())
                                     : context.volumes.remove(name, request.target.query.flag("force"));
  const bool excused = !removed && removed.refusal().code == Errc::not_found && request.target.query.flag("force");
  if (!removed && !excused) return removed.refusal();
  return plain_response(204);
}

// A prune keeps such a marker: without it, the next migration would treat the incomplete copy as complete.
bool marks_unfinished_volume(const ApiContext& context, const Volume& marker) {
  const auto label = marker.labels.find(volume::kUnfinishedLabel);
  return label != marker.labels.end() && context.volumes.find(label->second);
}

// Anonymous ones alone, unless all are asked for (API 1.42). As with Docker, only those of the driver local.
Result<Response> prune_volumes(const ApiContext& context, const Request& request) {
  auto filters = Filters::parse(request.target.query.get("filters"), {"all", "label", "label!"});
  if (!filters) return filters.refusal();
  auto all = filters->flag("all", false);
  if (!all) return all.refusal();
  if (version_of(request) < ApiVersion{1, 42}) *all = true;  // older clients know of no other way
  const auto users = volume_users(context.containers);
  Json deleted = Json::array();
  std::uint64_t freed = 0;
  std::vector<Volume> volumes = context.volumes.list();
  // Markers come last, so that one prune removes both a volume and its marker.
  std::stable_partition(volumes.begin(), volumes.end(),
                        [](const Volume& each) { return !each.labels.contains(volume::kUnfinishedLabel); });
  for (const Volume& volume : volumes) {
    if (users.contains(volume.name) || marks_unfinished_volume(context, volume) || !(*all || volume.anonymous) ||
        !filters->labels("label", label_list(volume.labels)) || context.volumes.is_owned(volume.name))
      continue;
    if (!permit_of(request).ask_to_prune("volume rm", object_of(volume))) continue;
    const std::uint64_t bytes = context.volumes.size_bytes(volume.name);
    if (const auto removed = context.volumes.prune(volume.name); !removed) {
      log_prune_failure("volume", volume.name, removed.refusal());
      continue;
    }
    permit_of(request).note_pruned(object_of(volume));
    freed += bytes;
    deleted.push_back(volume.name);
  }
  return json_response(Json{{"VolumesDeleted", std::move(deleted)}, {"SpaceReclaimed", freed}});
}

}  // namespace

ApiHandlers volume_handlers() {
  return {
      {{"GET", "/volumes", "volume ls", Effect::read}, list_volumes},
      {{"POST", "/volumes/create", "volume create", Effect::act, {}, Body::json}, create_volume},
      {{"POST", "/volumes/prune", "volume prune", Effect::act}, prune_volumes},
      {{"GET", "/volumes/{name...}", "volume inspect", Effect::read, kVolumeName}, inspect_volume},
      {{"PUT", "/volumes/{name}", "volume update", Effect::command, kByName, Body::json}, update_cluster_volume},
      {{"DELETE", "/volumes/{name...}", "volume rm", Effect::act, kVolumeName}, remove_volume},
  };
}

}  // namespace skein
