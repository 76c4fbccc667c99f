#include "actors/plan/network/network_updates.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>

#include "actors/plan/network/attachments.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

constexpr std::size_t kShortId = 12;
constexpr std::size_t kContainerId = 64;

// A node reports the id, and it becomes a name for all: nothing else may come in by that way.
bool is_container_id(const std::string& text) {
  return text.size() == kContainerId && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

std::string without_port(const std::string& addr) {
  const auto colon = addr.rfind(':');
  return addr.find(':') == colon ? addr.substr(0, colon) : addr;  // an IPv6 address has more than one
}

std::string name_of(const Task& task, const ServiceSpec& spec) {
  const bool slotted = service::is_replicated(spec);
  return fmt::format("{}.{}.{}", spec.name(), slotted ? std::to_string(task.slot()) : task.node_id(), task.id());
}

MeshTask mesh_task(const Task& task, const SpecVersion& spec) {
  MeshTask shown;
  shown.set_id(task.id());
  shown.set_service_id(task.service_id());
  shown.set_node_id(task.node_id());
  shown.set_name(name_of(task, spec.spec()));
  const std::string& hostname = spec.spec().task().container().hostname();
  if (!hostname.empty()) shown.add_names(hostname);
  const std::string& container = task.status().container_id();
  if (is_container_id(container)) {
    shown.add_names(container);
    shown.add_names(container.substr(0, kShortId));
  }
  for (const TaskNetwork& network : task.networks())
    if (!network.addresses().empty()) *shown.add_networks() = network;
  shown.set_serving(task.status().state() == TASK_RUNNING && is_runnable_desired(task.desired()));
  return shown;
}

MeshTask mesh_task(const std::string& node_id, const AttachedContainer& container) {
  MeshTask shown;
  shown.set_id(container.id());
  shown.set_node_id(node_id);
  shown.set_name(container.name());
  for (const TaskNetwork& network : container.networks())
    if (!network.addresses().empty()) *shown.add_networks() = network;
  for (const TaskNetwork& network : container.networks())
    for (const std::string& alias : network.aliases()) shown.add_names(alias);
  shown.set_serving(true);
  return shown;
}

std::string encoded_task(MeshTask task) {
  NetworkChanges one;
  *one.add_tasks() = std::move(task);
  return one.SerializeAsString();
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

std::shared_ptr<const NetworkUpdates::TaskGroup> NetworkUpdates::group_of(const MeshTask& task) {
  auto group = std::make_shared<TaskGroup>();
  group->service_id = task.service_id();
  for (const TaskNetwork& network : task.networks()) group->networks.push_back(network.network_id());
  const auto service = services_.find(task.service_id());
  if (service == services_.end()) return group;
  std::shared_ptr<const TaskGroup>& newest = service->second.group;
  if (!newest || *newest != *group) newest = std::move(group);
  return newest;
}

bool NetworkUpdates::is_withheld(const KnownTask& task) const {
  if (task.node->silent) return true;
  const auto service = task.was_canary ? services_.find(task.group->service_id) : services_.end();
  return service != services_.end() && service->second.withholds_canary &&
         service->second.canary_tasks.contains(*task.id);
}

void NetworkUpdates::note_task(KnownTask& task) {
  const std::uint64_t before = task.digest;
  const bool is_gone = task.encoded.empty() || task.node->down;
  task.is_withheld = is_withheld(task);
  task.digest = is_gone ? 0 : XXH3_64bits_withSeed(task.encoded.data(), task.encoded.size(), task.is_withheld ? 1 : 0);
  for (const std::string& network_id : task.group->networks) {
    const auto network = networks_.find(network_id);
    if (network == networks_.end()) continue;
    network->second.digest += task.digest - before;
    if (network->second.news.tasks.empty()) restless_networks_.insert(network_id);
    network->second.news.tasks.insert(*task.id);
  }
}

void NetworkUpdates::turn(KnownNode& node, const std::string& network_id) {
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

void NetworkUpdates::keys_are(std::vector<NetworkKey> keys) {
  keys_ = std::move(keys);
  for (const auto& [id, network] : networks_)
    if (is_encrypted(id)) news_on(id)->keys = true;
}

void NetworkUpdates::node_is(const Node& node) {
  auto& [key, known] = *nodes_.try_emplace(node.id()).first;
  known.id = &key;
  NetworkChanges one;
  MeshNode& shown = *one.add_nodes();
  shown.set_id(node.id());
  shown.set_addr(without_port(node.status().addr()));
  shown.set_ingress_address(node.ingress_address());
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
  (known.listens || !known.tasks.empty() ? new_nodes_ : joined_nodes_).insert(node.id());
}

bool NetworkUpdates::is_held_elsewhere(const std::string& node_id, const std::string& id) const {
  const auto known = tasks_.find(id);
  return known != tasks_.end() && (*known->second.node->id != node_id || !known->second.group->service_id.empty());
}

// Others reach such a container as they reach a task, by its name; no service leads to it.
void NetworkUpdates::attached_are(const Node& node) {
  std::set<std::string> gone = std::exchange(nodes_.at(node.id()).attached, {});
  for (const AttachedContainer& container : node.attached()) {
    if (is_held_elsewhere(node.id(), container.id())) continue;
    gone.erase(container.id());
    nodes_.at(node.id()).attached.insert(container.id());
    const MeshTask shown = mesh_task(node.id(), container);
    std::string encoded = encoded_task(shown);
    const auto known = tasks_.find(container.id());
    if (known != tasks_.end() && known->second.encoded == encoded) continue;
    forget_task(container.id());  // it may be on other networks now
    KnownTask& added = add_task(shown);
    added.encoded = std::move(encoded);
    note_task(added);
  }
  for (const std::string& id : gone) forget_task(id);
}

void NetworkUpdates::node_gone(const std::string& id) {
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return;
  for (const auto& [number, task] : Tasks{node->second.tasks}) forget_task(*task->id);
  nodes_.erase(id);
  restless_nodes_.erase(id);
  new_nodes_.insert(id);
}

void NetworkUpdates::network_is(const NetworkPtr& network) {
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
void NetworkUpdates::canary_is(const Service& service, KnownService& known) {
  const Canary& canary = service.canary();
  const bool withholds = canary.active() && (canary.percent() == 0 || route::has_routes(service.spec()));
  if (std::exchange(known.withholds_canary, withholds) != withholds)
    for (const std::string& id : known.canary_tasks)
      if (const auto task = tasks_.find(id); task != tasks_.end()) note_task(task->second);
  known.canary_above = canary.active() ? canary.baseline_version() : 0;
  if (!canary.active()) known.canary_tasks.clear();
}

void NetworkUpdates::service_is(const Service& service) {
  std::set<std::string> on;
  for (const VirtualIp& vip : service.endpoint().virtual_ips()) on.insert(vip.network_id());
  for (const ServiceSpec* spec : {&service.spec(), &service.previous_spec()})  // tasks of either may run
    for (const TaskNetwork& network : attachments_of(*spec, ingress_id_)) on.insert(network.network_id());
  std::string encoded = encoded_service(service);
  KnownService& before = services_[service.id()];
  canary_is(service, before);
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

void NetworkUpdates::task_is(const Task& task, const SpecVersion& spec) {
  if (!may_hold_resources(task) || !nodes_.contains(task.node_id())) return forget_task(task.id());
  MeshTask shown = mesh_task(task, spec);
  if (shown.networks().empty()) return;
  auto known = tasks_.find(task.id());
  if (known != tasks_.end() && known->second.group->service_id.empty()) {  // a container was logged by a task's id
    known->second.node->attached.erase(task.id());
    forget_task(task.id());
    known = tasks_.end();
  }
  KnownTask& kept = known == tasks_.end() ? add_task(shown) : known->second;
  if (const auto service = services_.find(task.service_id()); service != services_.end())
    if (KnownService& of = service->second; of.canary_above != 0 && task.spec_version() > of.canary_above) {
      of.canary_tasks.insert(task.id());
      kept.was_canary = true;
    }
  std::string encoded = encoded_task(std::move(shown));
  if (kept.encoded == encoded) return;
  kept.encoded = std::move(encoded);
  note_task(kept);
}

void NetworkUpdates::task_gone(const std::string& id) { forget_task(id); }

// A task never moves to another node or network: it joins once, and leaves once. The caller sets `encoded`
// and calls note_task().
NetworkUpdates::KnownTask& NetworkUpdates::add_task(const MeshTask& shown) {
  KnownNode& node = nodes_.at(shown.node_id());
  auto& [id, task] = *tasks_.try_emplace(shown.id()).first;
  task = {{}, group_of(shown), &id, &node, ++tasks_added_};
  node.tasks.emplace_hint(node.tasks.end(), task.number, &task);
  if (joined_nodes_.contains(shown.node_id())) new_nodes_.insert(shown.node_id());
  for (const std::string& network_id : task.group->networks) {
    KnownNetwork& network = networks_[network_id];
    network.tasks.emplace_hint(network.tasks.end(), task.number, &task);
    if (network_id == ingress_id_ || ++node.interest.on[network_id] > 1) continue;
    network.nodes.push_back(&node);
    turn(node, network_id);
  }
  return task;
}

void NetworkUpdates::leave(const KnownTask& task) {
  KnownNode& node = *task.node;
  node.tasks.erase(task.number);
  for (const std::string& network_id : task.group->networks) {
    const auto network = networks_.find(network_id);
    if (network != networks_.end()) network->second.tasks.erase(task.number);
    const auto count = node.interest.on.find(network_id);
    if (count == node.interest.on.end() || --count->second > 0) continue;
    node.interest.on.erase(count);
    if (network != networks_.end()) std::erase(network->second.nodes, &node);
    turn(node, network_id);
  }
}

void NetworkUpdates::forget_task(const std::string& id) {
  const auto known = tasks_.find(id);
  if (known == tasks_.end()) return;
  known->second.encoded.clear();
  note_task(known->second);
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
