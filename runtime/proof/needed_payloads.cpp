#include "runtime/proof/needed_payloads.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <cstddef>
#include <set>

#include "events/domain/payload_refs.h"

namespace skein {
namespace {

constexpr std::size_t kOwnersNamed = 10;

std::string owners_of(const std::vector<NeededPayload>& payloads) {
  std::set<std::string> owners;
  for (const NeededPayload& payload : payloads) owners.insert(payload.owner);
  std::string text;
  for (std::size_t named = 0; const std::string& owner : owners)
    if (named++ < kOwnersNamed) text += (text.empty() ? "" : ", ") + owner;
  if (owners.size() > kOwnersNamed) text += " and " + std::to_string(owners.size() - kOwnersNamed) + " more";
  return text;
}

}  // namespace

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
  const ClusterPtr cluster = state.cluster();
  if (!cluster) return needed;
  for (const KeptContent& kept : cluster->kept())
    add(kept.payload(),
        (kept.secret() ? "an earlier version of secret " : "an earlier version of config ") + kept.name());
  add(cluster->worker_token_payload(), "the join token of workers");
  add(cluster->manager_token_payload(), "the join token of managers");
  for (const std::string& digest : payloads_in_part(*cluster)) add(digest, "a key of the swarm");
  return needed;
}

LostPayloads lost_payloads(const EventLog& log, const std::vector<NeededPayload>& needed) {
  LostPayloads lost;
  for (const NeededPayload& one : needed) {
    Result<Payload> payload = log.payload(one.digest);
    if (payload)
      OPENSSL_cleanse(payload->mutable_data()->data(), payload->data().size());
    else
      (payload.refusal().code == Errc::not_found ? lost.missing : lost.damaged).push_back(one);
  }
  return lost;
}

Result<void> report_lost(const LostPayloads& lost) {
  if (lost.damaged.empty() && lost.missing.empty()) return {};
  std::string text = "the event log is damaged: ";
  if (!lost.damaged.empty()) text += "a payload cannot be verified, of " + owners_of(lost.damaged) + "; ";
  if (!lost.missing.empty()) text += "a payload is missing, of " + owners_of(lost.missing) + "; ";
  return Refusal{Errc::fault, text +
                                  "if another manager has it, remove this one from the swarm and join it again; "
                                  "otherwise remove and purge a secret or config, rotate a token, or restore a backup"};
}

// A payload is erased after the state has stopped needing it.
Result<void> check_needed_payloads(const EventLog& log, Gateway& gateway) {
  std::vector<NeededPayload> needed;
  const auto read_needed = [&needed](const View& state) { needed = needed_payloads(state); };
  gateway.read(read_needed);
  LostPayloads lost = lost_payloads(log, needed);
  if (lost.missing.empty()) return report_lost(lost);
  gateway.read(read_needed);
  std::set<std::string> still_needed;
  for (const NeededPayload& one : needed) still_needed.insert(one.digest);
  std::erase_if(lost.missing, [&](const NeededPayload& one) { return !still_needed.contains(one.digest); });
  return report_lost(lost);
}

}  // namespace skein
