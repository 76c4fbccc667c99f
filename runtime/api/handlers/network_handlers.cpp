#include <algorithm>
#include <limits>
#include <optional>

#include "runtime/api/command_checks.h"
#include "runtime/api/handlers/container_uses.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/prune_failure.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/json_list.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/query_time.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/query/network_filter.h"

namespace skein {
namespace {

// A network of the swarm or of this node.
struct ShownNetwork : NetworkSummary {
  NetworkPtr swarm;                   // nullptr: a local one
  std::optional<LocalNetwork> local;  // engaged: a local one
};

ShownNetwork shown(NetworkPtr network) { return {summary_of(*network), std::move(network), std::nullopt}; }

ShownNetwork shown(const LocalNetwork& network) {
  const bool builtin = network.name == "bridge" || network.name == "host" || network.name == "none";
  return {
      {network.id, network.name, network.driver, "local", network.whole.spec().labels(), builtin}, nullptr, network};
}

// `gateway`: null on a worker, which knows those it takes part in. If one has `typed` as its id or name, a manager
// leaves out the others.
std::vector<ShownNetwork> swarm_networks(const ApiContext& context, Gateway* gateway, const std::string& typed) {
  const auto candidates = [&typed](const View& view) {
    const NetworkPtr exact = view.network(typed) ? view.network(typed) : view.network_named(typed);
    return exact ? std::vector{exact} : view.networks();
  };
  std::vector<ShownNetwork> out;
  for (NetworkPtr& network : gateway ? read(*gateway, candidates) : context.networks.carried_networks())
    out.push_back(shown(std::move(network)));
  return out;
}

// Includes every network that `typed` can mean.
std::vector<ShownNetwork> candidate_networks(const ApiContext& context, Gateway* gateway, const std::string& typed) {
  std::vector<ShownNetwork> out = swarm_networks(context, gateway, typed);
  for (const LocalNetwork& network : context.networks.local_networks()) out.push_back(shown(network));
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return out;
}

std::vector<ShownNetwork> all_networks(const ApiContext& context, Gateway* gateway) {
  return candidate_networks(context, gateway, {});
}

Result<ShownNetwork> look_up_network(const ApiContext& context, Gateway* gateway, const std::string& typed) {
  return find_network(candidate_networks(context, gateway, typed), typed);
}

// By what stands in the containers' records.
const std::string& attached_id(const ShownNetwork& network) {
  if (network.name == kHostNetwork || network.name == kNoNetwork) return network.name;
  if (network.swarm || network.local->whole.id().empty()) return network.id;
  return network.local->whole.id();
}

bool has_container(const ApiContext& context, const ShownNetwork& network) {
  const std::vector<ContainerRecord> containers = context.containers.list();
  return std::any_of(containers.begin(), containers.end(), [&](const ContainerRecord& container) {
    return container.task && (container.prepared || container.running) && is_on(*container.task, attached_id(network));
  });
}

// For one request, which reads the users of the swarm's networks at most once.
class DanglingNetworks {
 public:
  DanglingNetworks(const ApiContext& context, Gateway* gateway) : context_{context}, gateway_{gateway} {}

  bool contains(const ShownNetwork& network) {
    if (network.builtin || network.driver == "null") return false;  // Docker does not prune config-only networks
    if (network.local) return !network.local->whole.id().empty() && !has_container(context_, network);
    if (gateway_ == nullptr) return false;
    if (!used_) used_.emplace(read(*gateway_, [](const View& view) { return networks_with_users(view); }));
    return !used_->contains(network.id);
  }

 private:
  const ApiContext& context_;
  Gateway* const gateway_;
  std::optional<std::set<std::string>> used_;
};

AccessObject object_of(const ShownNetwork& network) {
  return {"network", network.id, network.name, label_map(network.labels)};
}

Json to_json(const ShownNetwork& network) {
  return network.swarm ? network_to_json(*network.swarm) : local_network_to_json(*network.local);
}

Result<Response> list_networks(const ApiContext& context, const Request& request) {
  const auto filter = NetworkFilter::parse(request.target.query.get("filters"));
  if (!filter) return filter.refusal();
  const auto gateway = context.gateway();
  DanglingNetworks dangling{context, gateway.get()};
  JsonList out;
  for (const ShownNetwork& network : all_networks(context, gateway.get()))
    if (filter->matches(network, [&] { return dangling.contains(network); })) out.add(to_json(network));
  return std::move(out).response();
}

// `--network host` asks with scope=swarm. Every node has these two of its own, so their id is their name everywhere.
std::vector<ShownNetwork> swarm_scope(const ApiContext& context, Gateway* gateway, const std::string& typed) {
  std::vector<ShownNetwork> out = swarm_networks(context, gateway, typed);
  for (LocalNetwork network : context.networks.local_networks()) {
    if (network.name != "host" && network.name != "bridge") continue;
    network.id = network.name;
    out.push_back(shown(network));
    out.back().scope = "swarm";
  }
  return out;
}

std::vector<ShownNetwork> of_scope(const ApiContext& context, Gateway* gateway, const std::string& scope,
                                   const std::string& typed) {
  if (scope == "swarm") return swarm_scope(context, gateway, typed);
  std::vector<ShownNetwork> networks = candidate_networks(context, gateway, typed);
  if (!scope.empty()) std::erase_if(networks, [&](const ShownNetwork& each) { return each.scope != scope; });
  return networks;
}

Result<Response> inspect_network(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  const auto gateway = context.gateway();
  auto network =
      find_network(of_scope(context, gateway.get(), query.get("scope"), request.capture("id")), request.capture("id"));
  if (!network) return network.refusal();
  // Of a network of the swarm that is not an overlay, only the node knows the subnet and the addresses.
  const bool is_in_log = network->swarm && gateway && network->driver == "overlay";
  if (network->swarm && !is_in_log)
    for (const NetworkPtr& here : context.networks.carried_networks())
      if (here->id() == network->id) network->swarm = here;
  Json out = to_json(*network);
  out["Scope"] = network->scope;
  if (is_in_log) {
    const NetworkUsers users = read(*gateway, [&](const View& view) { return users_of(view, *network->swarm); });
    add_users(out, *network->swarm, users, gateway->node_id(), query.flag("verbose"));
  }
  const std::string& id = attached_id(*network);
  const bool tasks_too = network->swarm && !is_in_log;  // else they were told by the View, or are on no local network
  for (const ContainerRecord& container : context.containers.list())
    if (tasks_too || is_standalone(container)) add_container(out, id, container);
  return json_response(out);
}

// What an overlay network cannot be.
void check_overlay(const JsonReader& from) {
  if (from.has("EnableIPv4") && !from.flag("EnableIPv4"))
    from.complain(
        "EnableIPv4 cannot be disabled: overlay networks always have IPv4 addresses, and with EnableIPv6 also IPv6 "
        "addresses");
  const std::string scope = from.text("Scope");
  if (!scope.empty() && scope != "swarm")
    from.complain("Scope \"" + scope + "\" is not supported: the scope of overlay networks is swarm");
}

bool is_local(const NetworkSpec& spec) {
  const std::string& driver = spec.driver();
  return driver.empty() || driver == "bridge" || driver == "macvlan" || driver == "ipvlan";
}

// A name means one network on a node, whether that is its own or the swarm's.
Result<void> check_name_is_free(const ApiContext& context, const std::string& name) {
  const auto has_name = [&name](const NetworkPtr& each) { return each->spec().name() == name; };
  const auto is_in = [&](const View& view) {
    const Result<NetworkPtr> found = view.find_network(name);
    if (!found && found.refusal().code == Errc::not_found) return false;
    return std::ranges::any_of(view.networks(), has_name);  // it may have been taken for an id
  };
  const auto gateway = context.gateway();
  const bool is_of_swarm =
      gateway ? read(*gateway, is_in) : std::ranges::any_of(context.networks.carried_networks(), has_name);
  if (!is_of_swarm && std::ranges::count(context.networks.local_networks(), name, &LocalNetwork::name) == 0) return {};
  return Refusal{Errc::already_exists, "network with name " + name + " already exists"};
}

// --config-only and --config-from each give a part of a network's settings.
Result<void> check_config_options(const JsonReader& from, const NetworkSpec& spec) {
  const auto forbidden = [](const char* text) { return Refusal{Errc::forbidden, text}; };
  if (from.flag("ConfigOnly") && !spec.config_from().empty())
    return forbidden("a configuration network cannot depend on another configuration network");
  if (from.flag("ConfigOnly") &&
      (spec.ingress() || spec.internal() || spec.attachable() || from.text("Scope") == "swarm"))
    return forbidden(
        "configuration network can only contain network specific fields. Network operator fields like [ ingress | "
        "internal | attachable | scope ] are not supported.");
  if (!spec.config_from().empty() && (!spec.ipam().empty() || !spec.driver_options().empty() || spec.ipv6()))
    return forbidden(
        "user-specified configurations are not supported if the network depends on a configuration network");
  return {};
}

// A network of this node.
Result<Response> create_local(const ApiContext& context, const JsonReader& from, const ReadFault& fault,
                              const NetworkSpec& spec) {
  if (from.has("EnableIPv4") && !from.flag("EnableIPv4"))
    from.complain(
        "EnableIPv4 cannot be disabled: local networks always have IPv4 addresses, and with EnableIPv6 also IPv6 "
        "addresses");
  if (const std::string scope = from.text("Scope"); !scope.empty() && scope != "local")
    from.complain("Scope \"" + scope + "\" is not supported: " + spec.driver() + " networks have scope local or swarm");
  if (from.flag("Ingress")) from.complain("Ingress network can only be of driver overlay");
  if (const std::string driver = spec.ipam_driver(); !driver.empty() && driver != "default")
    from.complain("IPAM.Driver \"" + driver + "\" is not supported: the only driver is \"default\"");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  auto id = context.networks.create_network(spec);
  if (!id) return id.refusal();
  const std::string driver = spec.driver().empty() ? "bridge" : spec.driver();
  context.notify({"network", "create", *id, {{"name", spec.name()}, {"type", driver}}, false, context.clock.now().ns});
  return json_response(Json{{"Id", *id}, {"Warning", ""}}, 201);
}

Result<Response> create_network(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "NetworkCreateRequest", fault};
  NetworkSpec spec = network_spec_from_json(from);
  const bool config_only = from.flag("ConfigOnly");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto may = permit_of(request).ask_about({"network", {}, spec.name(), label_map(spec.labels())}); !may)
    return may.refusal();
  if (auto known = check_network_name_and_driver(spec); !known) return known.refusal();
  if (auto fine = check_config_options(from, spec); !fine) return fine.refusal();
  if (auto free = check_name_is_free(context, spec.name()); !free) return free.refusal();
  if (config_only) spec.set_driver("null");
  if (config_only || (is_local(spec) && from.text("Scope") != "swarm")) return create_local(context, from, fault, spec);
  if (spec.driver().empty()) spec.set_driver("bridge");
  check_overlay(from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  auto gateway = manager_of(context);
  if (!gateway) return Refusal{Errc::forbidden, gateway.refusal().text};
  Command command;
  *command.mutable_create_network()->mutable_spec() = spec;
  auto outcome = submit(context, **gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return json_response(Json{{"Id", outcome->object_id()}, {"Warning", ""}}, 201);
}

Result<void> remove_local(const ApiContext& context, const ShownNetwork& network) {
  if (network.local->whole.id().empty() || network.builtin)
    return Refusal{Errc::forbidden, network.name + " is a pre-defined network and cannot be removed"};
  const Refusal in_use{Errc::forbidden, "error while removing network: network " + network.name + " id " + network.id +
                                            " has active endpoints"};
  if (has_container(context, network)) return in_use;
  if (auto removed = context.networks.remove_network(network.id); !removed)
    return removed.refusal().code == Errc::in_use ? in_use : removed.refusal();
  context.notify({"network",
                  "destroy",
                  network.id,
                  {{"name", network.name}, {"type", network.local->driver}},
                  false,
                  context.clock.now().ns});
  return {};
}

Result<Response> remove_network(const ApiContext& context, const Request& request) {
  auto network = look_up_network(context, context.gateway().get(), request.capture("id"));
  if (!network) return network.refusal();
  if (!network->swarm) {
    if (auto removed = remove_local(context, *network); !removed) return removed.refusal();
    return plain_response(204);
  }
  const auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  Command command;
  command.mutable_remove_network()->set_network_id(network->id);
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(204);
}

// ---- containers of this node alone ----------------------------------------------------------------------------------

// What stands before a container's networks can be changed by hand.
Result<void> may_rewire(const ContainerRecord& container) {
  if (is_standalone(container)) return {};
  return Refusal{Errc::forbidden, "container " + container.name +
                                      " belongs to a service, which defines its networks: " +
                                      "use \"docker service update --network-add\" or \"--network-rm\""};
}

// A worker knows the names of those networks of the swarm only that it takes part in; the leader knows all.
Result<std::string> connectable_id(const ApiContext& context, const std::string& typed) {
  const auto gateway = context.gateway();
  const auto network = look_up_network(context, gateway.get(), typed);
  if (!network && gateway) return network.refusal();
  if (!network) return typed;
  if (network->swarm || !network->local->whole.id().empty() || network->name == kNoNetwork)
    return attached_id(*network);
  if (network->name == "host")
    return Refusal{Errc::invalid, "container cannot be disconnected from host network or connected to host network"};
  return Refusal{Errc::forbidden, "containers cannot be connected to network " + network->name + " directly"};
}

struct Rewiring {
  ContainerTurn container;
  TaskNetwork network;  // by id, or as typed
  std::vector<TaskNetwork> others;
  bool connected = false;  // to `network`, now
  std::vector<std::string> links = {};
  nlohmann::json options = {};  // of the endpoint
};

Result<Rewiring> read_rewiring(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "NetworkConnectRequest", fault};
  const std::string typed = from.text("Container");
  const TaskNetwork wanted = attachment_from_json(request.capture("id"), from.object("EndpointConfig"));
  nlohmann::json options = endpoint_options_from_json(from.object("EndpointConfig"));
  if (auto fine = fault.result(); !fine) return fine.refusal();
  const auto id = connectable_id(context, request.capture("id"));
  if (!id) return id.refusal();
  const auto container = container_in_turn(context, typed);
  if (!container) return container.refusal();
  if (auto may = permit_of(request).ask_about(object_of(*container)); !may) return may.refusal();
  if (auto may = may_rewire(*container); !may) return may.refusal();
  Rewiring out{*container, wanted, {}, false};
  out.network.set_network_id(*id);
  out.links = from.object("EndpointConfig").texts("Links");
  out.options = std::move(options);
  if (container->task->networks().empty() && is_on_bridge(*container))
    out.others.emplace_back().set_network_id(std::string{kBridgeNetwork});  // of an earlier release
  for (const TaskNetwork& network : container->task->networks()) {
    const auto own = connectable_id(context, network.network_id());  // before its first start it has the typed name
    if ((own ? *own : network.network_id()) == *id)
      out.connected = true;
    else
      out.others.push_back(network);
  }
  return out;
}

// With `others` as its networks.
StandaloneSpec rewired_spec(const Rewiring& wiring) {
  StandaloneSpec spec = *wiring.container.standalone;
  spec.common.mutable_networks()->Assign(wiring.others.begin(), wiring.others.end());
  return spec;
}

std::string driver_of(const ApiContext& context, const std::string& id) {
  for (const LocalNetwork& each : context.networks.local_networks())
    if (each.id == id || each.whole.id() == id) return each.driver;
  return "overlay";
}

void tell_wiring(const ApiContext& context, const Rewiring& wiring, const char* action, const std::string& network) {
  context.notify({"network",
                  action,
                  wiring.network.network_id(),
                  {{"container", wiring.container.id},
                   {"name", network},
                   {"type", driver_of(context, wiring.network.network_id())}},
                  false,
                  context.clock.now().ns});
}

Result<Response> connect(const ApiContext& context, const Request& request) {
  auto wish = read_rewiring(context, request);
  if (!wish) return wish.refusal();
  if (auto may = ask_to_use_network(context, request, request.capture("id")); !may) return may.refusal();
  if (wish->connected && wish->container.running && is_network_of_swarm(wish->network.network_id()))
    return Refusal{Errc::forbidden,
                   "container " + wish->container.id + " is already attached to network " + request.capture("id")};
  if (wish->connected && wish->container.running)
    return Refusal{Errc::forbidden, "endpoint with name " + wish->container.name + " already exists in network " +
                                        request.capture("id")};
  StandaloneSpec spec = rewired_spec(*wish);
  *spec.common.add_networks() = wish->network;
  set_endpoint_options(spec, wish->network.network_id(), wish->options);
  for (const std::string& link : wish->links) spec.links.push_back(ContainerLink::parse(link));  // on every network
  if (auto set = context.standalone.set_networks(wish->container, std::move(spec)); !set) return set.refusal();
  tell_wiring(context, *wish, "connect", request.capture("id"));
  return plain_response(200);
}

Result<Response> disconnect(const ApiContext& context, const Request& request) {
  auto wish = read_rewiring(context, request);
  if (!wish) return wish.refusal();
  if (!wish->connected)
    return Refusal{Errc::forbidden,
                   "container " + wish->container.id + " is not connected to network " + request.capture("id")};
  if (auto set = context.standalone.set_networks(wish->container, rewired_spec(*wish)); !set) return set.refusal();
  tell_wiring(context, *wish, "disconnect", request.capture("id"));
  return plain_response(200);
}

// Networks that nobody uses. One that comes into use meanwhile refuses to go, and stays.
Result<Response> prune_networks(const ApiContext& context, const Request& request) {
  auto filters = Filters::parse(request.target.query.get("filters"), {"until", "label", "label!"});
  if (!filters) return filters.refusal();
  std::int64_t born_before_ns = std::numeric_limits<std::int64_t>::max();
  for (const std::string& until : filters->values("until")) {
    const auto time = time_before(until, context.clock.now());
    if (!time) return time.refusal();
    born_before_ns = std::min(born_before_ns, time->ns);
  }
  const auto gateway = context.gateway();
  DanglingNetworks dangling{context, gateway.get()};  // the leader refuses those that get a user meanwhile
  Json deleted = Json::array();
  for (const ShownNetwork& network : all_networks(context, gateway.get())) {
    const bool named = filters->labels("label", network.labels) &&
                       !(filters->has("label!") && filters->labels("label!", network.labels));
    const std::int64_t created_at_ns = network.swarm ? network.swarm->created_at_ns() : network.local->created_at_ns;
    if (!named || (network.swarm && network.swarm->spec().ingress()) || created_at_ns >= born_before_ns) continue;
    if (!dangling.contains(network)) continue;
    if (!permit_of(request).ask_to_prune("network rm", object_of(network))) continue;
    Command command;
    command.mutable_remove_network()->set_network_id(network.id);
    const auto failed = [&](const auto& removed) {
      if (!removed) log_prune_failure("network", network.name, removed.refusal());
      return !removed;
    };
    if (network.swarm ? failed(submit(context, *gateway, std::move(command), request))
                      : failed(remove_local(context, network)))
      continue;
    permit_of(request).note_pruned(object_of(network));
    deleted.push_back(network.name);
  }
  return json_response(Json{{"NetworksDeleted", std::move(deleted)}});
}

}  // namespace

Result<AccessObject> find_network_object(const ApiContext& context, const std::string& typed) {
  const auto network = look_up_network(context, context.gateway().get(), typed);
  if (!network) return network.refusal();
  return object_of(*network);
}

ApiHandlers network_handlers() {
  return {
      {{"GET", "/networks", "network ls", Effect::read}, list_networks},
      {{"POST", "/networks/create", "network create", Effect::act, {}, Body::json}, create_network},
      {{"POST", "/networks/prune", "network prune", Effect::act}, prune_networks},
      {{"POST", "/networks/{id}/connect", "network connect", Effect::act, kNetworkId, Body::json}, connect},
      {{"POST", "/networks/{id}/disconnect", "network disconnect", Effect::act, kNetworkId, Body::json}, disconnect},
      {{"GET", "/networks/{id}", "network inspect", Effect::read, kNetworkId}, inspect_network},
      {{"DELETE", "/networks/{id}", "network rm", Effect::act, kNetworkId}, remove_network},
  };
}

}  // namespace skein
