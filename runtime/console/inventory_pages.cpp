#include "runtime/console/inventory_pages.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "events/base/ascii.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/query/leader_status.h"
#include "runtime/query/object_rows.h"
#include "runtime/query/path_rows.h"
#include "runtime/query/route_rows.h"
#include "runtime/query/service_uses.h"
#include "runtime/query/state_names.h"

namespace skein {
namespace {

Json route_row_json(const std::string& host_path, const RouteRow& route, const RouteStatus& status) {
  Json row{{"place", host_path},
           {"service", route.service->id()},
           {"key", route::key_of(route.service->id(), route.spec)},
           {"port", route.spec.port()},
           {"https", route.https()},
           {"options", route.options()}};
  put(row, "error", route.problem(status));
  return row;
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
  put(row, "message", health.message());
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

// Tasks of earlier versions have other images than their service.
std::map<std::string, int> running_by_image(const View& view, const Service& service) {
  std::map<std::string, int> running{{service.spec().task().container().image(), 0}};
  for (const TaskPtr& task : view.tasks_of_service(service.id())) {
    const NodePtr node = task->status().state() == TASK_RUNNING ? view.node(task->node_id()) : nullptr;
    if (!node || node->status().state() == NodeStatus::DOWN) continue;
    if (const SpecPtr spec = view.spec_of(*task)) ++running[spec->spec().task().container().image()];
  }
  return running;
}

struct Inventory {
  ClusterPtr cluster;
  StoragePtr storage;
  WallTime time;
  std::vector<ServicePtr> services;
  std::vector<Object> objects;
};

Result<Inventory> read_inventory(const PageRequest& page, Aggregate kind) {
  Inventory found;
  const Result<void> read = page.read([&](const View& view) {
    found = {view.joined_cluster(), view.storage(), view.time(), view.services(), view.objects(kind)};
  });
  if (!read) return read.refusal();
  if (!found.cluster) found.cluster = std::make_shared<const Cluster>();
  return found;
}

// Empty if the leader has not answered; then `out` gets a note about `what`.
template <class Status>
Status leaders_part(const PageRequest& page, Result<Status> status, const std::string& what, Json& out) {
  if (!status) {
    out["note"] = "The state of " + what + " is not known: " + status.refusal().text;
    return {};
  }
  if (const ValueKey key = page.value_key()) hide_values(*status, *key);
  return *std::move(status);
}

}  // namespace

Result<Json> uses_page(const PageRequest& page) {
  std::vector<ServicePtr> services;
  if (auto read = page.read([&](const View& view) { services = view.services(); }); !read) return read.refusal();
  Json out = Json::array();
  for (const ServicePtr& service : services)
    for (const ServiceUse& use : uses_of(*service))
      out.push_back(Json{{"service", service->id()}, {"kind", aggregate_name(use.kind)}, {"names", use.names}});
  return out;
}

Result<Json> images_page(const PageRequest& page) {
  Json out = Json::array();
  const Result<void> read = page.read([&](const View& view) {
    for (const ServicePtr& service : view.services())
      for (const auto& [image, running] : running_by_image(view, *service))
        out.push_back(
            Json{{"id", service->id()}, {"name", service->spec().name()}, {"image", image}, {"running", running}});
  });
  if (!read) return read.refusal();
  return out;
}

Result<Json> routes_page(const PageRequest& page) {
  const Result<Inventory> found = read_inventory(page, Aggregate::certificate);
  if (!found) return found.refusal();
  Json out{{"routes", Json::array()}, {"certificates", Json::array()}, {"entries", Json::array()}};
  RouteRows rows;
  for (const ServicePtr& service : found->services) add_route_rows(*service, rows);
  RouteStatus live;
  if (!page.at && !rows.empty()) live = leaders_part(page, query_route_status(page.gateway), "the entry nodes", out);
  for (const auto& [host_path, row] : rows) out["routes"].push_back(route_row_json(host_path, row, live));
  const WallTime now = page.at ? found->time : page.now();
  const ValueKey key = page.value_key();
  const ClusterPtr cluster = shown_with(key, found->cluster);
  for (const Object& each : found->objects)
    out["certificates"].push_back(certificate_row_json(*shown_with(key, each.as<SiteCertificate>()), *cluster, now));
  for (const EntryStatus& entry : live.entries()) out["entries"].push_back(entry_row_json(entry));
  return out;
}

Result<Json> paths_page(const PageRequest& page) {
  Json out{{"paths", Json::array()}};
  const PathStatus live = leaders_part(page, query_path_status(page.gateway), "the paths", out);
  put(out, "note", live.note());
  for (const PathRow& row : path_rows(live))
    out["paths"].push_back(Json{{"node", row.from_id},
                                {"to", row.to},
                                {"path", row.path},
                                {"by", row.by},
                                {"roundTrip", row.round_trip},
                                {"mtu", row.mtu},
                                {"traffic", row.traffic}});
  return out;
}

Result<Json> volumes_page(const PageRequest& page) {
  const Result<Inventory> found = read_inventory(page, Aggregate::volume);
  if (!found) return found.refusal();
  Json out{{"volumes", Json::array()}, {"mounts", Json::array()}};
  VolumeStatusList live;
  if (!page.at && !found->objects.empty())
    live = leaders_part(page, query_volume_status(page.gateway), "the copies", out);
  const ValueKey key = page.value_key();
  const VolumeUses uses = volume_uses(found->services, found->objects, *found->storage);
  const auto& statuses = live.volumes();
  for (const Object& each : found->objects) {
    const auto status = std::ranges::find(statuses, each.id(), &VolumeStatus::volume_id);
    out["volumes"].push_back(volume_row_json(*shown_with(key, each.as<ClusterVolume>()),
                                             status == statuses.end() ? VolumeStatus::default_instance() : *status));
    out["volumes"].back()["services"] = uses.of_cluster_volumes.at(each.name());
  }
  for (const NodeVolumeUse& use : uses.of_node_volumes)
    out["mounts"].push_back(Json{{"name", use.name},
                                 {"driver", use.driver},
                                 {"service", use.service_id},
                                 {"homes", use.homes},
                                 {"leftOn", use.left_on}});
  return out;
}

}  // namespace skein
