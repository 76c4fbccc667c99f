#include "events/domain/cluster.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/cluster_json.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/identity/cluster_root.h"
#include "runtime/identity/join_token.h"
#include "runtime/identity/key_lock.h"

namespace skein {
namespace {

constexpr const char* kLostToken = "LOST-rotate-this-token";

SwarmInit init_from_json(const JsonReader& from) {
  SwarmInit init;
  init.listen_addr = from.text("ListenAddr");
  init.advertise_addr = from.text("AdvertiseAddr");
  init.data_path_addr = from.text("DataPathAddr");
  init.data_path_port = from.natural32("DataPathPort");
  init.default_addr_pool = from.texts("DefaultAddrPool");
  init.subnet_size = from.natural32("SubnetSize");
  init.force_new_cluster = from.flag("ForceNewCluster");
  init.availability = read_availability(from, "Availability");
  init.spec = cluster_spec_from_json(from.object("Spec"), cluster::default_spec().task_history_limit());
  init.auto_lock_managers = from.flag("AutoLockManagers") || init.spec.auto_lock_managers();
  init.spec.set_auto_lock_managers(init.auto_lock_managers);
  return init;
}

SwarmJoin join_from_json(const JsonReader& from) {
  SwarmJoin join;
  join.listen_addr = from.text("ListenAddr");
  join.advertise_addr = from.text("AdvertiseAddr");
  join.data_path_addr = from.text("DataPathAddr");
  join.remote_addrs = from.texts("RemoteAddrs");
  join.join_token = from.text("JoinToken");
  join.availability = read_availability(from, "Availability");
  return join;
}

// The times of Raft are not to be chosen; to send back what is set asks for nothing.
void check_ticks(const JsonReader& raft, const ClusterSpec& set) {
  for (const auto& [key, ticks] :
       {std::pair{"ElectionTick", set.election_tick()}, {"HeartbeatTick", set.heartbeat_tick()}})
    if (const std::uint32_t wanted = raft.natural32(key); wanted != 0 && wanted != ticks)
      raft.complain(std::string{"Raft."} + key + " is not supported: these times cannot be configured; leave it at " +
                    std::to_string(ticks));
}

// A node that is in a swarm already is told that first.
void check_listen_addr(const ApiContext& context, const JsonReader& from) {
  if (from.text("ListenAddr").empty() && context.node.state().kind == LocalState::Kind::inactive)
    from.complain("invalid ListenAddr \"\": an address is needed, such as 0.0.0.0:2377");
}

constexpr Unsupported kAtInit[] = {
    {"Spec.CAConfig.SigningCACert",
     "to use your own root certificate, first create the swarm, then run: docker swarm ca --rotate --ca-cert"},
    {"Spec.CAConfig.SigningCAKey",
     "to use your own root certificate, first create the swarm, then run: docker swarm ca --rotate --ca-key"},
};

Result<Response> init(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "InitRequest", fault};
  const SwarmInit wanted = init_from_json(from);
  refuse_unsupported(from, kAtInit);
  check_ticks(from.object("Spec").object("Raft"), cluster::default_spec());
  check_listen_addr(context, from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  auto node_id = context.node.init(wanted, caller_of(request));
  if (!node_id) return node_id.refusal();
  return json_response(Json(*node_id));
}

Result<Response> join(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "JoinRequest", fault};
  const SwarmJoin wanted = join_from_json(from);
  check_listen_addr(context, from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (wanted.remote_addrs.empty()) return Refusal{Errc::invalid, "at least 1 RemoteAddr is required to join"};
  if (auto joined = context.node.join(wanted, caller_of(request)); !joined) return joined.refusal();
  return plain_response(200);
}

Result<Response> leave(const ApiContext& context, const Request& request) {
  if (auto left = context.node.leave(request.target.query.flag("force"), caller_of(request)); !left)
    return left.refusal();
  return plain_response(200);
}

Result<Response> unlock(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const std::string key = JsonReader{*body, "UnlockRequest", fault}.text("UnlockKey");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto unlocked = context.node.unlock(key); !unlocked) return unlocked.refusal();
  return plain_response(200);
}

Result<ClusterPtr> cluster_of(Gateway& gateway) {
  ClusterPtr cluster = read(gateway, [](const View& view) { return view.joined_cluster(); });
  if (!cluster) return as_rpc_error(Errc::unavailable, "the swarm is not initialized yet");
  return cluster;
}

// nullopt: the token in force is missing or damaged. A rotation replaces it, and clients read the swarm before that.
Result<std::optional<std::string>> token_of(Gateway& gateway, const std::string& payload) {
  Result<std::string> token = gateway.payload(payload);
  if (token) return std::optional{*std::move(token)};
  if (token.refusal().code != Errc::not_found && token.refusal().code != Errc::fault) return token.refusal();
  const auto now = cluster_of(gateway);
  if (!now) return now.refusal();
  const bool is_in_force = payload == (*now)->worker_token_payload() || payload == (*now)->manager_token_payload();
  if (!is_in_force) return token.refusal();
  return std::optional<std::string>{};
}

Result<Response> inspect_swarm(const ApiContext& context, const Request& /*request*/) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto cluster = cluster_of(**gateway);
  if (!cluster) return cluster.refusal();
  auto worker = token_of(**gateway, (*cluster)->worker_token_payload());
  if (!worker) return worker.refusal();
  auto manager = token_of(**gateway, (*cluster)->manager_token_payload());
  if (!manager) return manager.refusal();
  Json out = cluster_to_json(**cluster);
  out["JoinTokens"] = Json{{"Worker", worker->value_or(kLostToken)}, {"Manager", manager->value_or(kLostToken)}};
  return json_response(out);
}

Result<Response> unlock_key(const ApiContext& context, const Request& /*request*/) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto cluster = cluster_of(**gateway);
  if (!cluster) return cluster.refusal();
  const std::string& payload = (*cluster)->unlock_key_payload();
  if (payload.empty()) return json_response(Json{{"UnlockKey", ""}});
  auto key = (*gateway)->payload(payload);
  if (!key) return key.refusal();
  return json_response(Json{{"UnlockKey", *key}});
}

// SWMTKN-1-<digest of the root certificate>-<secret>: only the secret changes.
Result<std::string> rotated_token(const ApiContext& context, Gateway& gateway, const Cluster& cluster,
                                  const std::string& payload) {
  const auto current = token_of(gateway, payload);
  if (!current) return current.refusal();
  const std::optional<std::string>& token = *current;
  if (!token) return make_join_token(cluster.root_ca_cert_pem(), context.rng);
  return token->substr(0, token->rfind('-') + 1) + context.random_id();
}

// `docker swarm ca --rotate` counts ForceRotate up, or brings a certificate and its key.
Result<void> replace_root_if_asked(const ApiContext& context, Gateway& gateway, const Cluster& cluster,
                                   const JsonReader& ca, UpdateCluster& update) {
  const WantedRoot wanted{ca.text("SigningCACert"), ca.text("SigningCAKey")};
  const std::uint64_t forced = update.spec().ca_force_rotate();
  if (wanted.cert_pem.empty() && !wanted.key_pem.empty())
    return Refusal{Errc::invalid, "if a signing CA key is provided, the signing CA cert must also be provided"};
  if (wanted.cert_pem.empty() && (forced == 0 || forced == cluster.spec().ca_force_rotate())) return {};
  auto next = replace_root(
      cluster, [&gateway](const std::string& digest) { return gateway.payload(digest); }, wanted,
      gateway.cluster_time().value_or(context.clock.now()), context.rng);
  if (!next) return as_rpc_error(next.refusal().code, next.refusal().text);
  *update.mutable_new_root_ca() = *std::move(next);
  return {};
}

Result<void> rotate(const ApiContext& context, Gateway& gateway, const Cluster& cluster, const Query& query,
                    UpdateCluster& update) {
  if (query.flag("rotateWorkerToken")) {
    auto token = rotated_token(context, gateway, cluster, cluster.worker_token_payload());
    if (!token) return token.refusal();
    update.set_new_worker_token(*token);
  }
  if (query.flag("rotateManagerToken")) {
    auto token = rotated_token(context, gateway, cluster, cluster.manager_token_payload());
    if (!token) return token.refusal();
    update.set_new_manager_token(*token);
  }
  const bool turned_on = update.spec().auto_lock_managers() && !cluster.spec().auto_lock_managers();
  const bool rotated = update.spec().auto_lock_managers() && query.flag("rotateManagerUnlockKey");
  if (turned_on || rotated) update.set_new_unlock_key(make_unlock_key(context.rng));
  return {};
}

Result<Response> update_swarm(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto revision = revision_of(request);
  if (!revision) return revision.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  auto cluster = cluster_of(**gateway);
  if (!cluster) return cluster.refusal();
  ReadFault fault;
  Command command;
  UpdateCluster& wanted = *command.mutable_update_cluster();
  wanted.set_expected_revision(*revision);
  const JsonReader spec{*body, "Spec", fault};
  *wanted.mutable_spec() = cluster_spec_from_json(spec, (*cluster)->spec().task_history_limit());
  check_ticks(spec.object("Raft"), (*cluster)->spec());
  auto root = replace_root_if_asked(context, **gateway, **cluster, spec.object("CAConfig"), wanted);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (!root) return root.refusal();
  if (auto rotation = rotate(context, **gateway, **cluster, request.target.query, wanted); !rotation)
    return rotation.refusal();
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(200);
}

}  // namespace

ApiHandlers swarm_handlers() {
  return {
      {{"POST", "/swarm/init", "swarm init", Effect::act, {}, Body::json}, init},
      {{"POST", "/swarm/join", "swarm join", Effect::act, {}, Body::json}, join},
      {{"POST", "/swarm/leave", "swarm leave", Effect::act}, leave},
      {{"POST", "/swarm/unlock", "swarm unlock", Effect::act, {}, Body::json}, unlock},
      {{"POST", "/swarm/update", "swarm update", Effect::command, {}, Body::json}, update_swarm},
      {{"GET", "/swarm/unlockkey", "swarm unlock-key", Effect::act}, unlock_key},
      {{"GET", "/swarm", "swarm join-token", Effect::act}, inspect_swarm},
  };
}

}  // namespace skein
