#include "tools/skein/migrate/volume_owners.h"

#include <algorithm>
#include <vector>

#include "events/base/text_encoding.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/volume_homes.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/cluster_objects.h"

namespace skein::cli {
namespace {

std::set<std::string> volumes_owned_by(const ServiceSpec& spec) {
  std::set<std::string> names;
  for (std::uint64_t slot = 1; slot <= std::max<std::uint64_t>(spec.replicated().replicas(), 1); ++slot) {
    const std::size_t before = names.size();
    for (const service::LocalVolume& volume : service::local_volumes(spec, slot))
      if (service::owns(spec, volume)) names.insert(volume.name);
    if (names.size() == before) break;
  }
  return names;
}

bool has_plain_volume(EngineClient& engine, const std::string& name) {
  const Result<Json> volume = engine.get("/volumes/" + percent_encode(name));
  return volume && text_part(*volume, "Driver") == "local" && part(*volume, "Options").empty();
}

}  // namespace

Result<void> become_owner_of_volumes(Session& session, const MigrationStep& service,
                                     const std::set<std::string>& copied) {
  const Result<ServiceSpec> spec = service_spec_of(service);
  if (!spec) return spec.refusal();
  const std::set<std::string> owned = volumes_owned_by(*spec);
  if (owned.empty()) return {};
  const auto answer = all_of(access_of(session), control::CLUSTER);
  const auto state = session.client->node_state();
  if (!answer || !state) return answer ? state.refusal() : answer.refusal();
  EngineClient engine = session.engine();
  for (const std::string& name : owned) {
    const VolumeHome* home = volume_homes::find(answer->cluster(), {name, service.name});
    const bool has_owner = home != nullptr && !home->node_id().empty();
    if ((has_owner && !copied.contains(name)) || !has_plain_volume(engine, name)) continue;
    Command command;
    command.mutable_release_volume()->set_volume(name);
    command.mutable_release_volume()->set_service(service.name);
    command.mutable_release_volume()->set_node_id(state->node_id());
    if (const auto done = session.client->submit(std::move(command)); !done) return done.refusal();
  }
  return {};
}

}  // namespace skein::cli
