// Keeps a migration from starting a service or container without the data that it has on the old swarm.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "events/domain/service.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/cluster_objects.h"
#include "tools/skein/migrate/plan_parts.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

// A plain volume that a service mounts.
struct OldVolumeUse {
  bool writable = false;
  const Json* last_task = nullptr;  // the newest that has had a container with it
  const Json* writer = nullptr;     // a task that runs
};
using OldVolumeUses = std::map<std::string, OldVolumeUse>;

void note_old_task(const Json& task, const ServiceSpec& spec, OldVolumeUses& uses) {
  const bool runs = text_part(part(task, "Status"), "State") == "running";
  if (!runs && text_part(part(task, "Status", "ContainerStatus"), "ContainerID").empty()) return;
  const auto slot = static_cast<std::uint64_t>(std::max<std::int64_t>(number_part(task, "Slot"), 0));
  for (const service::LocalVolume& volume : service::plain_volumes(spec, slot)) {
    OldVolumeUse& use = uses[volume.name];
    if (use.last_task == nullptr || text_part(*use.last_task, "CreatedAt") < text_part(task, "CreatedAt"))
      use.last_task = &task;
    if (runs && volume.writable) use.writer = &task;
  }
}

// Also those of slots that were scaled away, as far as an engine lists them.
OldVolumeUses old_uses_of(const MigrationStep& step, const ServiceSpec& spec, const BothEngines& engines) {
  OldVolumeUses uses;
  if (service::has_disposable_volumes(spec)) return uses;
  const std::uint64_t first = spec.has_replicated() || !service::is_job(spec) ? 1 : 0;
  for (std::uint64_t n = 0; n < std::max<std::uint64_t>(spec.replicated().replicas(), 1); ++n) {
    const std::size_t before = uses.size();
    for (const service::LocalVolume& volume : service::plain_volumes(spec, first + n))
      uses[volume.name].writable |= volume.writable;
    if (uses.size() == before) break;
  }
  if (uses.empty()) return uses;
  for (const std::vector<Json>* volumes : {&engines.from.volumes, &engines.to.volumes})
    for (const Json& volume : *volumes)
      if (service::mounts_in_any_slot(spec, text_part(volume, "Name"))) uses[text_part(volume, "Name")];
  for (const Json& task : engines.from.tasks)
    if (std::ranges::contains(step.other_names, text_part(task, "ServiceID"))) note_old_task(task, spec, uses);
  std::erase_if(uses, [&](const auto& entry) {
    const Json* listed = find_named(engines.from.volumes, entry.first);
    return entry.first.contains("{{") || (listed != nullptr && !is_plain_volume(*listed));
  });
  return uses;
}

std::string old_node_of(const Json& task, const EngineListing& from) {
  const Json* node = find_named(from.nodes, text_part(task, "NodeID"), "ID");
  return node == nullptr ? "a node that was removed" : node_hostname(*node);
}

// The volume of that name on the old engine, if any, is then not the service's.
bool is_on_other_node(const OldVolumeUse& use, const EngineListing& from) {
  return use.last_task != nullptr && text_part(*use.last_task, "NodeID") != from.node_id;
}

// Why the service must not start here; empty: it may.
std::string missing_data(const ServiceSpec& spec, const OldVolumeUses::value_type& entry, const BothEngines& engines,
                         const MigrationChoice& choice) {
  const auto& [name, use] = entry;
  const Json* here = find_named(engines.to.volumes, name);
  if (here != nullptr && text_part(*here, "Driver") == "local" && !is_plain_volume(*here)) return {};
  if (use.writer != nullptr)
    return fmt::format("its task on {} writes to volume {}: stop that first", old_node_of(*use.writer, engines.from),
                       name);
  const auto is_its_home = [&](const auto& home) {
    return home.first == name && (home.second == spec.name() || !use.writable);
  };
  if (std::ranges::any_of(choice.homes, is_its_home)) return {};
  const Json* listed = find_named(engines.from.volumes, name);
  const bool is_listed = listed != nullptr;
  const bool is_elsewhere =
      is_on_other_node(use, engines.from) && !(is_listed && service::has_on_each_node(spec, name));
  // Scaling to 0 removes the tasks, and with them the name of the node.
  const bool may_be_elsewhere = use.last_task == nullptr && engines.from.nodes.size() > 1 &&
                                (!is_listed || part(*listed, "UsageData", "Size") == Json(0));
  if ((!is_elsewhere && !may_be_elsewhere) || (!is_listed && here != nullptr)) return {};
  return fmt::format(
      "volume {} {}: take it over with the socket of that node; to use what is here instead: {}", name,
      is_elsewhere ? "is on " + old_node_of(*use.last_task, engines.from) : "may be on another node",
      is_listed ? fmt::format("skein volume release --service {} --node {} {}", spec.name(), engines.to.hostname, name)
                : "docker volume create " + name);
}

// A later run would take such a copy for the service's data.
void refuse_outdated_copy(const std::string& name, const std::string& cause, const EngineListing& from,
                          MigrationSteps& steps) {
  const auto mounts_it = [&](const Json& container) {
    return !is_of_service(container) && std::ranges::any_of(part(container, "Mounts"), [&](const Json& mount) {
      return text_part(mount, "Name") == name;
    });
  };
  if (std::ranges::any_of(from.containers, mounts_it)) return;
  for (MigrationStep& step : steps) {
    if (step.kind != ObjectKind::volume || step.name != name || step.state != State::wanted) continue;
    step.state = State::impossible;
    step.note = cause;
  }
}

}  // namespace

void plan_service_data(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& steps) {
  std::map<std::string, std::string> outdated;  // the cause, by volume
  std::set<std::string> current;
  for (MigrationStep& step : steps) {
    if (step.kind != ObjectKind::service || step.body.is_null()) continue;
    const Result<ServiceSpec> spec = service_spec_of(step);
    if (!spec) continue;  // its creation is refused
    if (service::has_disposable_volumes(*spec))
      std::erase_if(step.needs, [](const ObjectName& need) { return need.kind == ObjectKind::volume; });
    for (const auto& entry : old_uses_of(step, *spec, engines)) {
      const auto& [name, use] = entry;
      step.needs.push_back({ObjectKind::volume, name});
      if (!is_on_other_node(use, engines.from) || service::has_on_each_node(*spec, name))
        current.insert(name);
      else
        outdated[name] =
            fmt::format("the service {} has its data on {}", step.name, old_node_of(*use.last_task, engines.from));
      if (step.lacks_data.empty()) step.lacks_data = missing_data(*spec, entry, engines, choice);
    }
  }
  for (const auto& [name, cause] : outdated)
    if (!current.contains(name)) refuse_outdated_copy(name, cause, engines.from, steps);
}

void refuse_without_data(const std::set<std::string>& uncopied, const MigrationChoice& choice, MigrationSteps& steps) {
  for (MigrationStep& step : steps) {
    if (step.state != State::wanted || (step.kind != ObjectKind::service && !step.starts)) continue;
    for (const ObjectName& need : step.needs)
      if (need.kind == ObjectKind::volume && step.lacks_data.empty() && uncopied.contains(need.name) &&
          !choice.homes.contains({need.name, step.name}))
        step.lacks_data = "needs the volume " + need.name + ", which is not here: add volumes to --only";
    if (step.lacks_data.empty()) continue;
    step.state = State::impossible;
    step.note = step.lacks_data;
  }
}

}  // namespace skein::cli
