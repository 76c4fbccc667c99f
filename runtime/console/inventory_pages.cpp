#include "runtime/console/inventory_pages.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "events/base/ascii.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/api/json/certificate_json.h"
#include "runtime/api/json/volume_words.h"

namespace skein {
namespace {

void add_uses_of(const Service& service, Json& out) {
  const ServiceSpec& spec = service.spec();
  const auto add = [&](const char* kind, const std::vector<std::string>& names) -> Json& {
    return out.emplace_back(Json{{"service", service.id()}, {"kind", kind}, {"names", names}});
  };
  const ContainerSpec& container = spec.task().container();
  for (const FileReference& file : container.secrets()) add("secret", {file.id()});
  for (const FileReference& file : container.configs()) add("config", {file.id()});
  for (const Mount& mount : container.mounts())
    if ((mount.type() == Mount::VOLUME || mount.type() == Mount::CLUSTER) && !mount.source().empty())
      put(add("volume", {mount.source()}), "driver", mount.volume_driver());
  for (const auto& network : spec.task().networks().empty() ? spec.networks() : spec.task().networks())
    add("network", {network.target()});
  for (const auto& address : service.endpoint().virtual_ips()) add("network", {address.network_id()});
  for (const RouteSpec& each : route::routes_of(spec)) {
    for (const std::string* typed : {&each.passwords(), &each.certificate()})
      if (!typed->empty()) add("secret", route::file_names(spec, *typed));
    if (!each.maintenance_page().empty()) add("config", route::file_names(spec, each.maintenance_page()));
  }
}

Json route_option_words(const RouteSpec& spec) {
  Json words = Json::array();
  if (spec.maintenance()) words.push_back("maintenance");
  if (!spec.allowed().empty()) words.push_back("allow");
  if (!spec.passwords().empty()) words.push_back("passwords");
  if (spec.strips_path()) words.push_back("strip-path");
  if (spec.h2c()) words.push_back("h2c");
  if (!spec.sticky_cookie().empty()) words.push_back("sticky");
  return words;
}

void add_routes_of(const Service& service, const RouteStatus& status, Json& out) {
  for (const RouteSpec& spec : route::routes_of(service.spec())) {
    const auto problem = std::ranges::find(status.problems(), route::key_of(service.id(), spec), &RouteProblem::key);
    for (const std::string& place : route::places_of(spec)) {
      Json& row = out.emplace_back(Json{{"place", place},
                                        {"service", service.id()},
                                        {"port", spec.port()},
                                        {"https", lower_case(RouteSpec::Https_Name(spec.https()))},
                                        {"options", route_option_words(spec)}});
      if (problem != status.problems().end()) row["error"] = problem->problem();
    }
  }
}

Json certificate_row_json(const SiteCertificate& state, const Cluster& cluster, WallTime now) {
  const CertificateHealth health = health_of_certificate(state, cluster, now);
  Json row{{"id", state.id()},
           {"name", state.spec().name()},
           {"state", health.state},
           {"source", certificate_source_name(state)},
           {"services", texts_json(state.services())}};
  if (state.has_facts()) row["expires"] = time_json(state.facts().not_after_ns());
  if (state.renew_ns() != 0) row["renewal"] = time_json(state.renew_ns());
  put(row, "message", health.error.empty() ? health.warning : health.error);
  return row;
}

Json entry_row_json(const EntryStatus& entry) {
  return {{"id", entry.node_id()},
          {"name", entry.hostname()},
          {"address", entry.addr()},
          {"state", lower_case(EntryStatus::State_Name(entry.state()))},
          {"error", entry.problem()}};
}

Json copy_row_json(const VolumeCopy& copy, const VolumeStatus& status) {
  Json row{{"node", copy.hostname()}};
  const auto seen = std::ranges::find(status.copies(), copy.node_id(), &VolumeCopyStatus::node_id);
  if (seen == status.copies().end()) return row;
  row["state"] = !seen->reachable() ? "silent" : seen->current() ? "current" : "behind";
  if (seen->data_at_ns() != 0) row["dataAt"] = time_json(seen->data_at_ns());
  put(row, "error", seen->error());
  return row;
}

Json volume_row_json(const ClusterVolume& state, const VolumeStatus& status) {
  Json row{{"id", state.id()},
           {"name", state.spec().name()},
           {"owner", state.owner_hostname()},
           {"availability", state.removing() ? "removing" : volume_availability_name(state.spec().availability())},
           {"copies", Json::array()},
           {"snapshots", Json::array()}};
  for (const VolumeCopy& copy : state.copies()) row["copies"].push_back(copy_row_json(copy, status));
  for (const VolumeSnapshot& each : state.snapshots()) {
    Json& snapshot = row["snapshots"].emplace_back(
        Json{{"number", each.number()}, {"kind", snapshot_kind_name(each.kind())}, {"node", each.hostname()}});
    if (each.at_ns() != 0) snapshot["taken"] = time_json(each.at_ns());
  }
  put(row, "stack", stack_in_labels(state.spec().labels()));
  put(row, "movesTo", state.move().has_restores() ? std::string{} : state.move().to_hostname());
  if (!state.backup().id().empty()) row["backup"] = time_json(state.backup().data_at_ns());
  put(row, "backupFailure", state.backup().failure());
  put(row, "used", std::uint64_t{status.used_bytes()});
  put(row, "size", std::uint64_t{status.pool_bytes()});
  put(row, "problem", status.problem());
  return row;
}

struct Inventory {
  ClusterPtr cluster;
  WallTime time;
  std::vector<ServicePtr> services;
  std::vector<Object> objects;
};

Result<Inventory> read_inventory(const PageRequest& page, Aggregate kind) {
  Inventory found;
  const Result<void> read = page.read([&](const View& view) {
    found = {view.cluster(), view.time(), view.services(), view.objects(kind)};
  });
  if (!read) return read.refusal();
  if (!found.cluster) found.cluster = std::make_shared<const Cluster>();
  return found;
}

// An empty outcome for the past, and if the leader does not answer; then `out` gets a note about `what`.
Outcome leaders_part(const PageRequest& page, Command command, const std::string& what, Json& out) {
  if (page.at) return {};
  Result<Outcome> outcome = page.ask_leader(std::move(command));
  if (outcome) return *std::move(outcome);
  out["note"] = "The state of " + what + " is not known: " + outcome.refusal().text;
  return {};
}

}  // namespace

Result<Json> uses_page(const PageRequest& page) {
  std::vector<ServicePtr> services;
  if (auto read = page.read([&](const View& view) { services = view.services(); }); !read) return read.refusal();
  Json out = Json::array();
  for (const ServicePtr& service : services) add_uses_of(*service, out);
  return out;
}

Result<Json> routes_page(const PageRequest& page) {
  const Result<Inventory> found = read_inventory(page, Aggregate::certificate);
  if (!found) return found.refusal();
  Json out{{"routes", Json::array()}, {"certificates", Json::array()}, {"entries", Json::array()}};
  Command command;
  command.mutable_read_route_status();
  const bool has_any =
      std::ranges::any_of(found->services, [](const ServicePtr& each) { return route::has_routes(each->spec()); });
  const Outcome live = has_any ? leaders_part(page, std::move(command), "the entry nodes", out) : Outcome{};
  for (const ServicePtr& service : found->services) add_routes_of(*service, live.route_status(), out["routes"]);
  const WallTime now = page.at ? found->time : page.now();
  const ValueKey key = page.value_key();
  const ClusterPtr cluster = shown_with(key, found->cluster);
  for (const Object& each : found->objects)
    out["certificates"].push_back(certificate_row_json(*shown_with(key, each.as<SiteCertificate>()), *cluster, now));
  for (const EntryStatus& entry : live.route_status().entries()) out["entries"].push_back(entry_row_json(entry));
  return out;
}

Result<Json> volumes_page(const PageRequest& page) {
  const Result<Inventory> found = read_inventory(page, Aggregate::volume);
  if (!found) return found.refusal();
  Json out{{"volumes", Json::array()}, {"homes", Json::array()}};
  Command command;
  command.mutable_read_volume_status();
  const Outcome live = found->objects.empty() ? Outcome{} : leaders_part(page, std::move(command), "the copies", out);
  const ValueKey key = page.value_key();
  const auto& statuses = live.volume_status().volumes();
  for (const Object& each : found->objects) {
    const auto status = std::ranges::find(statuses, each.id(), &VolumeStatus::volume_id);
    out["volumes"].push_back(volume_row_json(*shown_with(key, each.as<ClusterVolume>()),
                                             status == statuses.end() ? VolumeStatus::default_instance() : *status));
  }
  for (const VolumeHome& home : found->cluster->volumes())
    out["homes"].push_back(Json{{"volume", home.volume()}, {"service", home.service()}, {"node", home.hostname()}});
  return out;
}

}  // namespace skein
