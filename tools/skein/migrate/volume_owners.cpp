#include "tools/skein/migrate/volume_owners.h"

#include <algorithm>

#include "events/base/text_encoding.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/stored_fields.h"
#include "events/domain/volume_homes.h"
#include "tools/skein/migrate/cluster_objects.h"
#include "tools/skein/migrate/engine_listing.h"

namespace skein::cli {
namespace {

// Also those that it only reads, and those that it has no replica for at present.
std::set<std::string> volumes_followed_by(const MigrationStep& step, const ServiceSpec& spec) {
  std::set<std::string> names;
  for (const ObjectName& need : step.needs)
    if (need.kind == ObjectKind::volume && service::mounts_in_any_slot(spec, need.name) &&
        !service::has_on_each_node(spec, need.name))
      names.insert(need.name);
  return names;
}

bool has_plain_volume(EngineClient& engine, const std::string& name) {
  const Result<Json> volume = engine.get("/volumes/" + percent_encode(name));
  return volume && is_plain_volume(*volume);
}

}  // namespace

Result<void> become_owner_of_volumes(Session& session, const MigrationStep& service,
                                     const std::set<std::string>& copied) {
  const Result<ServiceSpec> spec = service_spec_of(service);
  if (!spec) return spec.refusal();
  const std::set<std::string> owned = volumes_followed_by(service, *spec);
  if (owned.empty()) return {};
  const auto answer = all_of(access_of(session), control::CLUSTER);
  const auto state = session.client->node_state();
  if (!answer || !state) return answer ? state.refusal() : answer.refusal();
  const auto storage = singleton_in<Storage>(answer->cluster());
  EngineClient engine = session.engine();
  for (const std::string& name : owned) {
    const bool writes = std::ranges::any_of(spec->task().container().mounts(), [&](const Mount& mount) {
      return !mount.read_only() && (mount.source() == name || mount.source().contains("{{"));
    });
    const auto is_followed = [&](const VolumeHome* home) {
      return !home->node_id().empty() && (home->service() == service.name ? !copied.contains(name) : !writes);
    };
    if (std::ranges::any_of(volume_homes::of_volume(storage, name), is_followed) || !has_plain_volume(engine, name))
      continue;
    Command command;
    command.mutable_release_volume()->set_volume(name);
    command.mutable_release_volume()->set_service(service.name);
    command.mutable_release_volume()->set_node_id(state->node_id());
    if (const auto done = session.client->submit(std::move(command)); !done) return done.refusal();
  }
  return {};
}

}  // namespace skein::cli
