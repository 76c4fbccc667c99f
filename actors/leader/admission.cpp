#include "actors/leader/admission.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/network/attachments.h"
#include "events/domain/service.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/service_spec.h"
#include "events/domain/tunnel.h"
#include "events/store/log_level.h"

namespace skein {
namespace {

template <class Map>
typename Map::mapped_type find_or_null(const Map& map, std::string_view id) {
  const auto found = map.find(id);
  return found == map.end() ? nullptr : found->second;
}

}  // namespace

Admission::Admission(const LeaderSeed& seed)
    : cluster_{seed.cluster},
      singletons_{seed.singletons},
      log_level_{seed.log_level},
      nodes_{std::make_shared<const NodeTable>(seed.nodes)},
      removed_nodes_{seed.removed_nodes.begin(), seed.removed_nodes.end()} {
  for (const NodePtr& node : seed.nodes) note_node(node);
  for (const ServicePtr& service : seed.services) follow_service({Aggregate::service, service->id(), false, service});
  for (const NetworkPtr& network : seed.networks) follow({Aggregate::network, network->id(), false, network});
  for (const Object& each : seed.objects) follow({each.kind(), each.id(), false, each.state()});
}

// ---- following -----------------------------------------------------------------------------------------------------

void Admission::follow(const Change& change) {
  switch (change.kind) {
    case Aggregate::cluster:
      cluster_ = std::get<ClusterPtr>(change.state);
      return;
    case Aggregate::node:
      return follow_node(change);
    case Aggregate::service:
      return follow_service(change);
    case Aggregate::network:
      return follow_network(change);
    default:
      singletons_.follow(change.kind, change.state);
      if (row_of(change.kind).generic) follow_named(change, Object{change.kind, change.state}, objects_);
  }
}

void Admission::follow_log_level(const Event& event) {
  if (event.has_log_level_raised()) log_level_ = event.log_level_raised().level();
}

Result<void> Admission::check_can_manage(const NodeDescription& node) const {
  if (readable_level(node) >= log_level_) return {};
  return Refusal{Errc::failed_precondition,
                 "node " + node.hostname() + " runs skein " + node.engine_version() +
                     ", which cannot read the log of this swarm; update it before it becomes a manager"};
}

Result<void> Admission::check_tunnel(const ClusterSpec& spec, const NodePtr& joining,
                                     bool adds_encrypted_network) const {
  if (without_tunnel_.empty() && (!joining || tunnel::why_unable(*joining).empty())) return {};
  std::vector<NodePtr> all;
  if (joining) all.push_back(joining);
  nodes_->each([&all](const NodePtr& node) { all.push_back(node); });
  const auto is_encrypted = [](const auto& each) { return network::is_encrypted(each.second->spec()); };
  return tunnel::check_able(spec, all, adds_encrypted_network || std::ranges::any_of(networks_, is_encrypted));
}

void Admission::follow_node(const Change& change) {
  if (!change.removed) {
    const NodePtr& node = std::get<NodePtr>(change.state);
    nodes_ = std::make_shared<const NodeTable>(nodes_->with(node));
    return note_node(node);
  }
  nodes_ = std::make_shared<const NodeTable>(nodes_->without(change.id));
  without_tunnel_.erase(change.id);
  attaching_.erase(change.id);
  removed_nodes_.insert(change.id);
}

void Admission::note_node(const NodePtr& node) {
  without_tunnel_.erase(node->id());
  if (!tunnel::why_unable(*node).empty()) without_tunnel_.insert(node->id());
  attaching_.erase(node->id());
  if (!node->attached().empty()) attaching_.emplace(node->id(), node);
}

void Admission::follow_service(const Change& change) {
  count_replicas(change);
  follow_named(change, std::get<ServicePtr>(change.state), services_);
  hold_ports(change.id);
}

void Admission::follow_network(const Change& change) {
  const NetworkPtr& network = std::get<NetworkPtr>(change.state);
  if (change.removed || networks_.contains(change.id)) used_.reset();
  if (used_) used_->add(*network);
  follow_named(change, network, networks_);
  if (!network->spec().ingress()) return;
  const auto first = std::ranges::find_if(networks_, [](const auto& each) { return each.second->spec().ingress(); });
  ingress_id_ = first == networks_.end() ? "" : first->second->id();
}

void Admission::count_replicas(const Change& change) {
  if (const ServicePtr before = service(change.id)) replicas_ -= service::replicas_of(before->spec());
  if (!change.removed) replicas_ += service::replicas_of(std::get<ServicePtr>(change.state)->spec());
}

template <class Held>
void Admission::follow_named(const Change& change, Held state, ById<Held>& by_id) {
  std::pair name{change.kind, Object{change.kind, change.state}.name()};
  if (change.removed) {
    names_.erase(name);
    by_id.erase(change.id);
  } else {
    names_.insert_or_assign(std::move(name), change.id);
    by_id[change.id] = std::move(state);
  }
}

template <class Visit>
void Admission::each_spec(const Visit& visit) const {
  for (const auto& [id, service] : services_) {
    visit(service->spec());
    if (service->canary().active()) visit(service->previous_spec());
  }
  claims_.each_service(visit);
}

// ---- names and ports -----------------------------------------------------------------------------------------------

Result<void> Admission::claim_name(const std::string& command, Aggregate kind, const std::string& name) {
  if (!names_.contains({kind, name}) && claims_.take_name(command, kind, name)) return {};
  return Refusal{Errc::already_exists, kind == Aggregate::network
                                           ? fmt::format("network with name {} already exists", name)
                                           : fmt::format("name conflicts with an existing object: {} {} already exists",
                                                         aggregate_name(kind), name)};
}

Result<Endpoint> Admission::claim_ports(const std::string& service_id, const ServiceSpec& spec,
                                        const Command* command) {
  const ServicePtr now = service(service_id);
  Endpoint preferred = command != nullptr ? plan::preferred_ports(*command) : Endpoint{};
  if (now) preferred.MergeFrom(now->endpoint());
  Result<Endpoint> endpoint = ports_.resolve(service_id, spec.endpoint(), preferred);
  if (!endpoint) return endpoint;
  endpoint->clear_virtual_ips();
  ServiceSpec outline;  // what HostPathTable reads
  outline.set_name(spec.name());
  *outline.mutable_endpoint() = spec.endpoint();
  if (route::has_routes(spec)) *outline.mutable_labels() = spec.labels();
  claimed_ports_[service_id] = {std::move(outline), *endpoint};
  hold_ports(service_id);
  return endpoint;
}

void Admission::settle_ports(const std::string& service_id) {
  if (claimed_ports_.erase(service_id) > 0) hold_ports(service_id);
}

// What the log shows of the service, and what a command under way may make of that.
void Admission::hold_ports(const std::string& service_id) {
  const ServicePtr logged = service(service_id);
  const auto claimed = claimed_ports_.find(service_id);
  host_paths_.hold(service_id, {logged ? &logged->spec() : nullptr,
                                claimed == claimed_ports_.end() ? nullptr : &claimed->second.first});
  if (claimed == claimed_ports_.end()) {
    return logged ? ports_.hold(service_id, logged->spec().name(), logged->endpoint()) : ports_.release(service_id);
  }
  Endpoint both = claimed->second.second;
  if (logged) both.mutable_ports()->MergeFrom(logged->endpoint().ports());
  ports_.hold(service_id, claimed->second.first.name(), both);
}

// ---- references ----------------------------------------------------------------------------------------------------

std::string Admission::network_id(const std::string& id_or_name) const {
  if (networks_.contains(id_or_name) || id_or_name == network::kHost || id_or_name == network::kBridge)
    return id_or_name;
  const auto named = names_.find({Aggregate::network, id_or_name});
  return named == names_.end() ? "" : named->second;
}

std::shared_ptr<const Command> Admission::with_network_ids(std::shared_ptr<const Command> command) const {
  const bool creates = command->has_create_service();
  const ServiceSpec& asked = creates ? command->create_service().spec() : command->update_service().spec();
  if (service::networks(asked).empty()) return command;
  auto named = std::make_shared<Command>(*command);
  ServiceSpec& spec =
      creates ? *named->mutable_create_service()->mutable_spec() : *named->mutable_update_service()->mutable_spec();
  for (auto* list : {spec.mutable_networks(), spec.mutable_task()->mutable_networks()})
    for (NetworkAttachmentConfig& attachment : *list)
      if (std::string id = network_id(attachment.target()); !id.empty()) attachment.set_target(std::move(id));
  return named;
}

Result<std::shared_ptr<const Command>> Admission::with_contents(std::shared_ptr<const Command> command,
                                                                const Service& before) const {
  const bool creates = command->has_create_service();
  const ServiceSpec& asked = creates ? command->create_service().spec() : command->update_service().spec();
  if (command->update_service().rollback() || !file_versions::has_references(asked)) return command;
  auto pinned = std::make_shared<Command>(*command);
  ServiceSpec& spec =
      creates ? *pinned->mutable_create_service()->mutable_spec() : *pinned->mutable_update_service()->mutable_spec();
  if (!cluster_ || !(command->create_service().keeps_contents() || command->update_service().keeps_contents())) {
    file_versions::pin(spec, before, file_finder());
  } else if (auto pins = file_versions::keep_pins(spec, *kept(), file_finder()); !pins) {
    return pins.refusal();
  }
  return std::shared_ptr<const Command>{std::move(pinned)};
}

Result<void> Admission::check_files(const google::protobuf::RepeatedPtrField<FileReference>& files,
                                    Aggregate kind) const {
  std::vector<std::string> missing;
  for (const FileReference& file : files) {
    const Object known = object(kind, file.id());
    if (!known || known.name() != file.name() || claims_.is_going(file.id())) missing.push_back(file.name());
  }
  if (missing.empty()) return {};
  return Refusal{Errc::invalid, fmt::format("{}{} not found: {}", aggregate_name(kind), missing.size() == 1 ? "" : "s",
                                            fmt::join(missing, ", "))};
}

Result<void> Admission::check_references(const ServiceSpec& spec) const {
  for (const NetworkAttachmentConfig& attachment : service::networks(spec)) {
    const std::string id = network_id(attachment.target());
    if (id.empty() || claims_.is_going(id))
      return Refusal{Errc::not_found, fmt::format("network {} not found", attachment.target())};
    const auto network = networks_.find(id);
    if (network != networks_.end() && network->second->spec().ingress())
      return Refusal{Errc::invalid, "Service cannot be explicitly attached to the ingress network \"" +
                                        network->second->spec().name() + "\""};
  }
  if (route::needs_ingress(spec) && ingress_id_.empty())
    return Refusal{Errc::failed_precondition, "service needs ingress network, but no ingress network is present"};
  if (Result<void> ok = check_files(spec.task().container().secrets(), Aggregate::secret); !ok) return ok;
  if (Result<void> ok = check_files(spec.task().container().configs(), Aggregate::config); !ok) return ok;
  return cluster_ ? file_versions::check_pins(spec, *kept(), file_finder()) : Result<void>{};
}

Result<void> Admission::check_replicas(const std::string& service_id, const ServiceSpec& spec) const {
  const ServicePtr before = service(service_id);
  const std::uint64_t now = before ? service::replicas_of(before->spec()) : 0;
  const std::uint64_t wanted = service::replicas_of(spec);
  if (Result<void> few = wanted < now ? Result<void>{} : check_volume_limit(spec); !few) return few;
  if (wanted <= now || wanted > kReplicasMax) return {};  // what is too many for one service, its decider refuses
  const std::uint64_t total = replicas_ - now + wanted;
  if (total <= kSwarmReplicasMax) return {};
  return Refusal{Errc::invalid, fmt::format("too many replicas: all services together would have {}; a swarm has at "
                                            "most {}",
                                            total, kSwarmReplicasMax)};
}

// ---- networks, secrets, configs ------------------------------------------------------------------------------------

void Admission::UsedByNetworks::add(const Network& network) {
  if (network.vni() != 0) vnis.insert(std::ranges::upper_bound(vnis, network.vni()), network.vni());
  for (const IpamConfig& ipam : network.ipam()) subnets.add(ipam.subnet());
}

network::NetworkFacts Admission::network_facts() const {
  network::NetworkFacts facts;
  facts.ingress_id = ingress_id_;
  const auto note = [&facts](const auto& network) {
    if (network.vni() != 0) facts.used_vnis.push_back(network.vni());
    for (const IpamConfig& ipam : network.ipam()) facts.used_subnets.push_back(ipam.subnet());
  };
  if (!used_) {
    used_.emplace(UsedByNetworks{});
    for (const auto& [id, network] : networks_) used_->add(*network);
  }
  facts.used_subnets = used_->subnets.texts();
  facts.used_vnis = used_->vnis;
  claims_.each_network(note);
  if (cluster_) {
    facts.default_pool.assign(cluster_->default_addr_pool().begin(), cluster_->default_addr_pool().end());
    facts.subnet_size = cluster_->subnet_size();
  }
  return facts;
}

network::NetworkUse Admission::use_of_network(const std::string& id) const {
  network::NetworkUse use;
  std::set<std::string> services;
  const auto is_it = [&id](const TaskNetwork& network) { return network.network_id() == id; };
  each_spec([&](const ServiceSpec& spec) {
    if (std::ranges::any_of(plan::attachments_of(spec, ingress_id_), is_it)) services.insert(spec.name());
  });
  use.services.assign(services.begin(), services.end());
  for (const auto& [node_id, node] : attaching_)
    for (const AttachedContainer& container : node->attached())
      if (std::ranges::any_of(container.networks(), is_it)) use.tasks.push_back(container.name());
  return use;
}

std::vector<std::string> Admission::services_using(Aggregate kind, const std::string& id) const {
  std::set<std::string> names;
  each_spec([&](const ServiceSpec& spec) {
    const ContainerSpec& container = spec.task().container();
    const auto& files = kind == Aggregate::secret ? container.secrets() : container.configs();
    if (std::ranges::any_of(files, [&](const FileReference& file) { return file.id() == id; }) ||
        has_route_with(spec, id))
      names.insert(spec.name());
  });
  return {names.begin(), names.end()};
}

// ---- state ---------------------------------------------------------------------------------------------------------

ServicePtr Admission::service(std::string_view id) const { return find_or_null(services_, id); }
NetworkPtr Admission::network(std::string_view id) const { return find_or_null(networks_, id); }
FilePtr Admission::file(Aggregate kind, std::string_view id) const { return object(kind, id).as<File>(); }

file_versions::FindFile Admission::file_finder() const {
  return [this](bool secret, const std::string& id) {
    return file(secret ? Aggregate::secret : Aggregate::config, id).get();
  };
}

std::vector<Object> Admission::objects(Aggregate kind) const {
  std::vector<Object> all;
  for (const auto& [id, each] : objects_)
    if (each.kind() == kind) all.push_back(each);
  return all;
}

Object Admission::object(Aggregate kind, std::string_view id) const {
  if (kind == Aggregate::cluster) return {kind, cluster_};
  if (row_of(kind).is_singleton()) return {kind, singletons_.of(kind)};
  if (kind == Aggregate::network) return {kind, network(id)};
  const auto found = objects_.find(id);
  return found != objects_.end() && found->second.kind() == kind ? found->second : Object{};
}

}  // namespace skein
