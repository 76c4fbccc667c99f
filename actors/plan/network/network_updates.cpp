#include "actors/plan/network/network_updates.h"

#include <xxhash.h>

#include <algorithm>

#include "actors/plan/network/attachments.h"
#include "events/domain/entry_label.h"
#include "events/domain/network.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/task_state.h"
#include "events/domain/tunnel.h"

namespace skein::plan {
namespace {

std::string without_port(const std::string& addr) {
  const auto colon = addr.rfind(':');
  return addr.find(':') == colon ? addr.substr(0, colon) : addr;  // an IPv6 address has more than one
}

bool has_addresses(const Task& task) {
  return std::ranges::any_of(task.networks(), [](const TaskNetwork& network) { return !network.addresses().empty(); });
}

MeshNode::Relay relay_rank(const Node& node) {
  const auto label = std::ranges::find(node.spec().labels(), tunnel::kRelayLabel, &Label::key);
  if (label != node.spec().labels().end())
    return route::switch_in(label->value()).value_or(false) ? MeshNode::BY_LABEL : MeshNode::NO;
  return node.role() == MANAGER ? MeshNode::AS_MANAGER : MeshNode::NO;
}

std::string encoded_service(const Service& service) {
  NetworkChanges one;
  MeshService& shown = *one.add_services();
  shown.set_id(service.id());
  shown.set_name(service.spec().name());
  shown.set_mode(service.endpoint().spec().mode());
  *shown.mutable_virtual_ips() = service.endpoint().virtual_ips();
  for (const PortConfig& port : service.endpoint().ports())
    if (port.publish_mode() == PortConfig::INGRESS) *shown.add_ports() = port;
  shown.set_routed(route::has_routes(service.spec()));
  return one.SerializeAsString();
}

}  // namespace

// ---- who is concerned ----------------------------------------------------------------------------------------------

NetworkUpdates::Names* NetworkUpdates::news_on(const std::string& network_id) {
  const auto network = networks_.find(network_id);
  if (network == networks_.end()) return nullptr;
  restless_networks_.insert(network_id);
  return &network->second.news;
}

std::shared_ptr<const CommonTaskPart> NetworkUpdates::shared(CommonTaskPart common) {
  const auto service = services_.find(common.service_id);
  if (service == services_.end()) return std::make_shared<CommonTaskPart>(std::move(common));
  std::shared_ptr<const CommonTaskPart>& newest = service->second.common;
  if (!newest || *newest != common) newest = std::make_shared<CommonTaskPart>(std::move(common));
  return newest;
}

bool NetworkUpdates::is_withheld(const TaskEntry& entry) const {
  const auto& [id, task] = entry;
  if (task.node->silent) return true;
  const auto service = task.was_canary ? services_.find(task.common->service_id) : services_.end();
  return service != services_.end() && service->second.withholds_canary &&
         service->second.canary_tasks.contains(std::string_view{id});
}

void NetworkUpdates::note_task(TaskEntry& entry) {
  auto& [id, task] = entry;
  task.is_withheld = is_withheld(entry);
  std::uint64_t digest = 0;
  if (!task.node->down) {
    const std::string encoded = task.encoded(id);
    digest = XXH3_64bits(encoded.data(), encoded.size());
  }
  if (digest != task.digest) set_digest(entry, digest);
}

void NetworkUpdates::set_digest(TaskEntry& entry, std::uint64_t digest) {
  KnownTask& task = entry.second;
  const std::uint64_t before = std::exchange(task.digest, digest);
  const IdKey id{std::string{entry.first}};
  for (const std::string& network_id : task.common->networks) {
    KnownNetwork& network = networks_.find(network_id)->second;
    network.digest += digest - before;
    if (network.news.tasks.empty()) restless_networks_.insert(network_id);
    network.news.tasks.insert(id);
  }
}

// Any other node gets the whole when it is told next.
void NetworkUpdates::turn(KnownNode& node, const std::string& network_id) {
  if (!node.hears()) return;
  node.interest.turned.insert(network_id);
  restless_nodes_.insert(*node.id);
}

bool NetworkUpdates::is_encrypted(const std::string& network_id) const {
  const auto network = networks_.find(network_id);
  return network != networks_.end() && network->second.network &&
         network::is_encrypted(network->second.network->spec());
}

bool NetworkUpdates::any_encrypted() const {
  return std::any_of(networks_.begin(), networks_.end(), [&](const auto& one) { return is_encrypted(one.first); });
}

const Network* NetworkUpdates::find_network(const std::string& typed) const {
  const auto by_id = networks_.find(typed);
  if (by_id != networks_.end()) return by_id->second.network.get();
  for (const auto& [id, known] : networks_)
    if (known.network && known.network->spec().name() == typed) return known.network.get();
  for (const auto& [id, network] : node_networks_)
    if (id == typed || network->spec().name() == typed) return network.get();
  return nullptr;
}

Result<std::vector<TaskNetwork>> NetworkUpdates::attachable(
    const google::protobuf::RepeatedPtrField<TaskNetwork>& wanted) const {
  std::vector<TaskNetwork> out;
  for (const TaskNetwork& one : wanted) {
    const Network* network = find_network(one.network_id());
    if (network == nullptr) return Refusal{Errc::not_found, "network " + one.network_id() + " not found"};
    const std::string& name = network->spec().name();
    if (!network->spec().attachable())
      return Refusal{Errc::forbidden, "Could not attach to network " + name +
                                          ": rpc error: code = PermissionDenied desc = network " + name +
                                          " not manually attachable"};
    const bool twice = std::any_of(out.begin(), out.end(),
                                   [&](const TaskNetwork& other) { return other.network_id() == network->id(); });
    if (twice) continue;  // by id and by name
    TaskNetwork& named = out.emplace_back();
    named.set_network_id(network->id());
    *named.mutable_aliases() = one.aliases();
    *named.mutable_chosen() = one.chosen();
  }
  return out;
}

// ---- what the log says ---------------------------------------------------------------------------------------------

void NetworkUpdates::set_trust(const MeshTrust& trust) {
  NetworkChanges one;
  *one.mutable_trust() = trust;
  if (std::string encoded = one.SerializeAsString(); encoded != trust_) {
    trust_ = std::move(encoded);
    has_new_trust_ = true;
  }
}

void NetworkUpdates::keys_are(std::vector<NetworkKey> keys) {
  keys_ = std::move(keys);
  for (const auto& [id, network] : networks_)
    if (is_encrypted(id)) news_on(id)->keys = true;
}

void NetworkUpdates::set_node(const Node& node) {
  auto& [key, known] = *nodes_.try_emplace(node.id()).first;
  known.id = &key;
  known.inline_id = InlineId{node.id()};
  known.hostname = node.description().hostname();
  NetworkChanges one;
  MeshNode& shown = *one.add_nodes();
  shown.set_id(node.id());
  shown.set_addr(without_port(node.status().addr()));
  shown.set_ingress_address(node.ingress_address());
  shown.set_is_behind_nat(node.description().is_behind_nat());
  if (node.has_tunnel()) {
    *shown.mutable_tunnel() = node.tunnel();
    shown.set_tunnel_key(node.description().tunnel_key());
    shown.set_relay(relay_rank(node));
  }
  const bool down = node.status().state() == NodeStatus::DOWN;
  const bool silent = node.status().state() == NodeStatus::DISCONNECTED;
  const bool differs = down != known.down || silent != known.silent;
  const bool back = known.down && !down;
  known.down = down;
  known.silent = silent;
  if (differs)
    for (const auto& [number, task] : known.tasks) note_task(*task);
  if (back && known.listens) tell_whole(known);  // it missed what was told meanwhile
  attached_are(node);
  std::string encoded = one.SerializeAsString();
  if (encoded == known.encoded) return;
  known.encoded = std::move(encoded);
  const bool can_wait = known.tasks.empty() && (!known.listens || joined_nodes_.contains(node.id()));
  (can_wait ? joined_nodes_ : new_nodes_).insert(node.id());
}

bool NetworkUpdates::is_held_elsewhere(const std::string& node_id, const std::string& id) const {
  const auto known = tasks_.find(id);
  return known != tasks_.end() && (*known->second.node->id != node_id || !known->second.common->service_id.empty());
}

// Others reach such a container as they reach a task, by its name; no service leads to it.
void NetworkUpdates::attached_are(const Node& node) {
  std::set<std::string> gone = std::exchange(nodes_.at(node.id()).attached, {});
  for (const AttachedContainer& container : node.attached()) {
    if (is_held_elsewhere(node.id(), container.id())) continue;
    gone.erase(container.id());
    nodes_.at(node.id()).attached.insert(container.id());
    CommonTaskPart common = common_part(container);
    OwnTaskPart own = own_part(container);
    const auto known = tasks_.find(container.id());
    if (known != tasks_.end() && *known->second.common == common && known->second.own == own) continue;
    // A node that leaves a network and comes back gets all its tasks again.
    const bool stays = known != tasks_.end() && known->second.common->networks == common.networks;
    if (!stays) forget_task(container.id());
    TaskEntry& entry = stays ? *known : add_task(container.id(), node.id(), common);
    KnownTask& kept = entry.second;
    kept.common = shared(std::move(common));
    kept.own = std::move(own);
    kept.serves = true;
    note_task(entry);
  }
  for (const std::string& id : gone) forget_task(id);
}

void NetworkUpdates::node_gone(const std::string& id) {
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return;
  for (const auto& [number, task] : Tasks{node->second.tasks}) forget_task(task->first);
  nodes_.erase(id);
  restless_nodes_.erase(id);
  new_nodes_.insert(id);
}

void NetworkUpdates::set_network(const NetworkPtr& network) {
  if (network->spec().driver() != network::kOverlay) return void(node_networks_[network->id()] = network);
  networks_[network->id()].network = network;
  if (!network->spec().ingress()) return;
  ingress_id_ = network->id();
  news_on(network->id())->network = true;
}

// Who was on it is to hear of that yet.
void NetworkUpdates::network_gone(const std::string& id) {
  node_networks_.erase(id);
  Names* news = news_on(id);
  if (news == nullptr) return;
  news->network = true;
  networks_.at(id).network.reset();
  if (id != ingress_id_) return;
  ingress_id_.clear();
  for (auto& [node_id, node] : nodes_) turn(node, id);
}

// With routes, the canary's share is that of the requests that the entry nodes count.
void NetworkUpdates::follow_canary(const Service& service, KnownService& known) {
  const Canary& canary = service.canary();
  const bool withholds = canary.active() && (canary.percent() == 0 || route::has_routes(service.spec()));
  if (std::exchange(known.withholds_canary, withholds) != withholds)
    for (const std::string& id : known.canary_tasks)
      if (const auto task = tasks_.find(id); task != tasks_.end()) note_task(*task);
  known.canary_above = canary.active() ? canary.baseline_version() : 0;
  if (!canary.active()) known.canary_tasks.clear();
}

void NetworkUpdates::set_service(const Service& service) {
  std::set<std::string> on;
  for (const VirtualIp& vip : service.endpoint().virtual_ips()) on.insert(vip.network_id());
  for (const ServiceSpec* spec : {&service.spec(), &service.previous_spec()})  // tasks of either may run
    for (const TaskNetwork& network : attachments_of(*spec, ingress_id_)) on.insert(network.network_id());
  std::string encoded = encoded_service(service);
  KnownService& before = services_[service.id()];
  follow_canary(service, before);
  if (encoded == before.encoded && std::ranges::equal(on, before.networks)) return;
  std::set<std::string> touched = on;
  touched.insert(before.networks.begin(), before.networks.end());
  for (const std::string& id : touched) {
    Names* news = news_on(id);
    if (news == nullptr) continue;
    news->services.insert(service.id());
    IdSet& there = networks_.at(id).services;
    on.contains(id) ? void(there.insert(service.id())) : void(there.erase(service.id()));
  }
  before.encoded = std::move(encoded);
  before.networks.assign(on.begin(), on.end());
}

void NetworkUpdates::service_gone(const std::string& id) {
  const auto service = services_.find(id);
  if (service == services_.end()) return;
  for (const std::string& network_id : service->second.networks) {
    Names* news = news_on(network_id);
    if (news == nullptr) continue;
    news->services.insert(id);
    networks_.at(network_id).services.erase(id);
  }
  services_.erase(service);
}

void NetworkUpdates::set_task(const Task& task, const SpecVersion& spec) {
  if (!may_hold_resources(task) || !nodes_.contains(task.node_id())) return forget_task(task.id());
  if (!has_addresses(task)) return;
  auto known = tasks_.find(task.id());
  if (known != tasks_.end() && known->second.common->service_id.empty()) {  // a container was logged by a task's id
    known->second.node->attached.erase(task.id());
    forget_task(task.id());
    known = tasks_.end();
  }
  TaskEntry& entry =
      known == tasks_.end()
          ? add_task(task.id(), task.node_id(), common_part(task, spec.spec(), nodes_.at(task.node_id()).hostname))
          : *known;
  KnownTask& kept = entry.second;
  if (const auto service = services_.find(task.service_id()); service != services_.end())
    if (KnownService& of = service->second; of.canary_above != 0 && task.spec_version() > of.canary_above) {
      of.canary_tasks.insert(task.id());
      kept.was_canary = true;
    }
  OwnTaskPart own = own_part(task, spec.spec());
  const bool serves = task.status().state() == TASK_RUNNING && is_runnable_desired(task.desired());
  if (kept.own == own && kept.serves == serves) return;
  kept.own = std::move(own);
  kept.serves = serves;
  note_task(entry);
}

bool NetworkUpdates::has_task(const std::string& id) const {
  const auto known = tasks_.find(id);
  return known != tasks_.end() && !known->second.common->service_id.empty();
}

void NetworkUpdates::task_gone(const std::string& id) { forget_task(id); }

// A task's node, networks and spec never change: it joins once, and leaves once. The caller sets `own` and `serves`,
// and calls note_task().
NetworkUpdates::TaskEntry& NetworkUpdates::add_task(const std::string& id, const std::string& node_id,
                                                    CommonTaskPart common) {
  KnownNode& node = nodes_.at(node_id);
  TaskEntry& entry = *tasks_.try_emplace(InlineId{id}).first;
  KnownTask& task = entry.second;
  const std::uint64_t number = ++tasks_added_;
  task.common = shared(std::move(common));
  task.node = &node;
  task.number = number % (std::uint64_t{1} << kNumberBits);
  node.tasks.emplace_hint(node.tasks.end(), number, &entry);
  if (joined_nodes_.contains(node_id)) new_nodes_.insert(node_id);
  for (const std::string& network_id : task.common->networks) {
    auto& [network_key, network] = *networks_.try_emplace(network_id).first;
    network.tasks.emplace_hint(network.tasks.end(), number, &entry);
    if (network_id == ingress_id_ || ++node.interest.on[&network_key] > 1) continue;
    network.nodes.push_back(&node);
    turn(node, network_id);
  }
  return entry;
}

void NetworkUpdates::leave(const KnownTask& task) {
  KnownNode& node = *task.node;
  const std::uint64_t number = task.number;
  node.tasks.erase(number);
  for (const std::string& network_id : task.common->networks) {
    auto& [network_key, network] = *networks_.find(network_id);
    network.tasks.erase(number);
    const auto count = node.interest.on.find(&network_key);
    if (count == node.interest.on.end() || --count->second > 0) continue;
    node.interest.on.erase(count);
    std::erase(network.nodes, &node);
    turn(node, network_id);
  }
}

void NetworkUpdates::forget_task(std::string_view id) {
  const auto known = tasks_.find(id);
  if (known == tasks_.end()) return;
  set_digest(*known, 0);
  leave(known->second);
  tasks_.erase(known);
}

// ---- telling -------------------------------------------------------------------------------------------------------

void NetworkUpdates::tell_whole(KnownNode& node) {
  node.interest.knows_nothing = true;
  if (!node.down) restless_nodes_.insert(*node.id);
}

void NetworkUpdates::listen(const std::string& node_id, const TaskDigests& held) {
  const auto node = nodes_.find(node_id);
  if (node == nodes_.end()) return;
  node->second.listens = true;
  Interest& interest = node->second.interest;
  interest.held.clear();
  for (const TaskDigest& one : held)
    if (one.network_id() == ingress_id_ || interest.on.contains(one.network_id()))
      interest.held[one.network_id()] = one.digest();
  tell_whole(node->second);
}

}  // namespace skein::plan
