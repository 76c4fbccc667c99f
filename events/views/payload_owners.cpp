#include "events/views/payload_owners.h"

#include <cstddef>
#include <set>

#include "events/domain/payload_refs.h"
#include "events/domain/service.h"

namespace skein {

std::string owners_of(const std::vector<NeededPayload>& payloads) {
  constexpr std::size_t kOwnersNamed = 10;
  std::set<std::string> owners;
  for (const NeededPayload& payload : payloads) owners.insert(payload.owner);
  std::string text;
  for (std::size_t named = 0; const std::string& owner : owners)
    if (named++ < kOwnersNamed) text += (text.empty() ? "" : ", ") + owner;
  if (owners.size() > kOwnersNamed) text += " and " + std::to_string(owners.size() - kOwnersNamed) + " more";
  return text;
}

std::vector<NeededPayload> needed_payloads(const View& state) {
  std::vector<NeededPayload> needed;
  std::set<std::string> seen;
  const auto add = [&](const std::string& digest, const std::string& owner) {
    if (!digest.empty() && seen.insert(digest).second) needed.push_back({digest, owner});
  };
  for (const FilePtr& secret : state.secrets()) add(secret->spec().payload(), "secret " + secret->spec().name());
  for (const FilePtr& config : state.configs()) add(config->spec().payload(), "config " + config->spec().name());
  for (const Object& certificate : state.objects(Aggregate::certificate))
    for (const std::string& digest : payloads_in_part(certificate.message()))
      add(digest, "certificate " + certificate.name());
  const ClusterPtr cluster = state.joined_cluster();
  if (!cluster) return needed;
  for (const KeptContent& kept : state.kept_contents()->kept())
    add(kept.payload(),
        (kept.secret() ? "an earlier version of secret " : "an earlier version of config ") + kept.name());
  add(cluster->worker_token_payload(), "the join token of workers");
  add(cluster->manager_token_payload(), "the join token of managers");
  add(cluster->root_ca_key_payload(), "the key of the swarm's CA");
  add(cluster->unlock_key_payload(), "the unlock key");
  for (const std::string& digest : payloads_in_part(*cluster)) add(digest, "a key of the swarm");
  return needed;
}

void add_registry_logins(const View& state, std::vector<NeededPayload>& needed) {
  for (const ServicePtr& service : state.services()) {
    for (const std::string& digest :
         std::set{service::auth_of(service->spec()), service::auth_of(service->previous_spec())})
      if (!digest.empty()) needed.push_back({digest, "the registry login of service " + service->spec().name()});
  }
}

}  // namespace skein
