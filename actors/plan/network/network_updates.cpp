#include "actors/plan/network/network_updates.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/network/attachments.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/stamp.h"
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

MeshService mesh_service(const Service& service) {
  MeshService shown;
  shown.set_id(service.id());
  shown.set_name(service.spec().name());
  shown.set_mode(service.endpoint().spec().mode());
  *shown.mutable_virtual_ips() = service.endpoint().virtual_ips();
  for (const PortConfig& port : service.endpoint().ports())
    if (port.publish_mode() == PortConfig::INGRESS) *shown.add_ports() = port;
  shown.set_routed(route::has_routes(service.spec()));
  return shown;
}

}  // namespace

// ---- who is concerned ----------------------------------------------------------------------------------------------

NetworkUpdates::Names* NetworkUpdates::news_on(const std::string& network_id) {
  const auto network = networks_.find(network_id);
  if (network == networks_.end()) return nullptr;
  restless_networks_.insert(network_id);
  return &network->second.news;
}

void NetworkUpdates::note_task(const MeshTask& task) {
  for (const TaskNetwork& network : task.networks())
    if (Names* news = news_on(network.network_id())) news->tasks.insert(task.id());
}

void NetworkUpdates::turn(const std::string& node_id, const std::string& network_id, bool joins) {
  Interest& interest = nodes_.at(node_id).interest;
  joins ? void(interest.on.insert(network_id)) : void(interest.on.erase(network_id));
  interest.turned.insert(network_id);
  restless_nodes_.insert(node_id);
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
  KnownNode& known = nodes_[node.id()];
  MeshNode shown;
  shown.set_id(node.id());
  shown.set_addr(without_port(node.status().addr()));
  shown.set_ingress_address(node.ingress_address());
  const bool down = node.status().state() == NodeStatus::DOWN;
  const bool silent = node.status().state() == NodeStatus::DISCONNECTED;
  if (down != known.down || silent != known.silent)
    for (const std::string& id : known.tasks) note_task(tasks_.at(id));
  const bool back = known.down && !down;
  known.down = down;
  known.silent = silent;
  if (down) hearing_.erase(node.id());
  if (back && known.listens) listen(node.id());  // it missed what was told meanwhile
  attached_are(node);
  if (same(shown, known.shown)) return;
  known.shown = std::move(shown);
  new_nodes_.insert(node.id());
}

bool NetworkUpdates::is_held_elsewhere(const std::string& node_id, const std::string& id) const {
  const auto known = tasks_.find(id);
  return known != tasks_.end() && (known->second.node_id() != node_id || !known->second.service_id().empty());
}

// Others reach such a container as they reach a task, by its name; no service leads to it.
void NetworkUpdates::attached_are(const Node& node) {
  std::set<std::string> gone = std::exchange(nodes_.at(node.id()).attached, {});
  for (const AttachedContainer& container : node.attached()) {
    if (is_held_elsewhere(node.id(), container.id())) continue;
    gone.erase(container.id());
    nodes_.at(node.id()).attached.insert(container.id());
    MeshTask shown = mesh_task(node.id(), container);
    const auto known = tasks_.find(container.id());
    if (known != tasks_.end() && same(known->second, shown)) continue;
    forget_task(container.id());  // it may be on other networks now
    join(shown);
    note_task(tasks_[container.id()] = std::move(shown));
  }
  for (const std::string& id : gone) forget_task(id);
}

void NetworkUpdates::node_gone(const std::string& id) {
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return;
  for (const std::string& task : std::set<std::string>{node->second.tasks}) forget_task(task);
  nodes_.erase(id);
  hearing_.erase(id);
  restless_nodes_.erase(id);
  new_nodes_.insert(id);
}

void NetworkUpdates::network_is(const NetworkPtr& network) {
  if (network->spec().driver() != network::kOverlay) return void(node_networks_[network->id()] = network);
  networks_[network->id()].network = network;
  if (!network->spec().ingress()) return;
  ingress_id_ = network->id();
  news_on(network->id())->networks.insert(network->id());
}

// Who was on it is to hear of that yet.
void NetworkUpdates::network_gone(const std::string& id) {
  node_networks_.erase(id);
  Names* news = news_on(id);
  if (news == nullptr) return;
  news->networks.insert(id);
  networks_.at(id).network.reset();
  if (id != ingress_id_) return;
  ingress_id_.clear();
  for (const auto& [node_id, node] : nodes_) turn(node_id, id, false);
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
  KnownService known;
  known.shown = mesh_service(service);
  for (const VirtualIp& vip : service.endpoint().virtual_ips()) known.networks.insert(vip.network_id());
  for (const ServiceSpec* spec : {&service.spec(), &service.previous_spec()})  // tasks of either may run
    for (const TaskNetwork& network : attachments_of(*spec, ingress_id_)) known.networks.insert(network.network_id());
  KnownService& before = services_[service.id()];
  canary_is(service, before);
  if (same(known.shown, before.shown) && known.networks == before.networks) return;
  std::set<std::string> touched = before.networks;
  touched.insert(known.networks.begin(), known.networks.end());
  for (const std::string& id : touched) {
    Names* news = news_on(id);
    if (news == nullptr) continue;
    news->services.insert(service.id());
    std::set<std::string>& there = networks_.at(id).services;
    known.networks.contains(id) ? void(there.insert(service.id())) : void(there.erase(service.id()));
  }
  before.shown = std::move(known.shown);
  before.networks = std::move(known.networks);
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
  if (const auto service = services_.find(task.service_id()); service != services_.end())
    if (KnownService& of = service->second; of.canary_above != 0 && task.spec_version() > of.canary_above)
      of.canary_tasks.insert(task.id());
  auto known = tasks_.find(task.id());
  if (known != tasks_.end() && known->second.service_id().empty()) {  // a container was logged by a task's id
    nodes_.at(known->second.node_id()).attached.erase(task.id());
    forget_task(task.id());
    known = tasks_.end();
  }
  if (known != tasks_.end() && same(known->second, shown)) return;
  if (known == tasks_.end()) join(shown);
  note_task(tasks_[task.id()] = std::move(shown));
}

void NetworkUpdates::task_gone(const std::string& id) { forget_task(id); }

// A task never moves to another node or network: it joins once, and leaves once.
void NetworkUpdates::join(const MeshTask& task) {
  KnownNode& node = nodes_.at(task.node_id());
  node.tasks.insert(task.id());
  for (const TaskNetwork& attached : task.networks()) {
    KnownNetwork& network = networks_[attached.network_id()];
    network.tasks.insert(task.id());
    if (++node.count[attached.network_id()] > 1 || attached.network_id() == ingress_id_) continue;
    network.nodes.insert(task.node_id());
    turn(task.node_id(), attached.network_id(), true);
  }
}

void NetworkUpdates::leave(const MeshTask& task) {
  KnownNode& node = nodes_.at(task.node_id());
  node.tasks.erase(task.id());
  for (const TaskNetwork& attached : task.networks()) {
    const std::string& id = attached.network_id();
    const auto network = networks_.find(id);
    if (network != networks_.end()) network->second.tasks.erase(task.id());
    if (--node.count[id] > 0) continue;
    node.count.erase(id);
    if (network != networks_.end()) network->second.nodes.erase(task.node_id());
    if (id != ingress_id_) turn(task.node_id(), id, false);
  }
}

void NetworkUpdates::forget_task(const std::string& id) {
  const auto known = tasks_.find(id);
  if (known == tasks_.end()) return;
  note_task(known->second);
  leave(known->second);
  tasks_.erase(known);
}

// ---- telling -------------------------------------------------------------------------------------------------------

void NetworkUpdates::listen(const std::string& node_id) {
  const auto node = nodes_.find(node_id);
  if (node == nodes_.end()) return;
  node->second.listens = true;
  node->second.interest.knows_nothing = true;
  if (node->second.down) return;
  hearing_.insert(node_id);
  restless_nodes_.insert(node_id);
}

std::set<std::string> NetworkUpdates::with_news() const {
  if (!new_nodes_.empty() || restless_networks_.contains(ingress_id_)) return hearing_;
  std::set<std::string> ids = restless_nodes_;
  for (const std::string& id : restless_networks_) {
    const std::set<std::string>& on = networks_.at(id).nodes;
    ids.insert(on.begin(), on.end());
  }
  std::erase_if(ids, [this](const std::string& id) { return !hearing_.contains(id); });
  return ids;
}

// All of a network that is new to a node or that it has left; of that, what it knows of other networks stays.
void NetworkUpdates::add_news(const std::string& network_id, const Interest& interest, Names& names) const {
  const auto network = networks_.find(network_id);
  if (network == networks_.end()) return;
  const KnownNetwork& known = network->second;
  const auto add = [&](bool keys, const auto& networks, const auto& services, const auto& tasks) {
    names.keys |= keys;
    names.networks.insert(networks.begin(), networks.end());
    names.services.insert(services.begin(), services.end());
    names.tasks.insert(tasks.begin(), tasks.end());
  };
  if (!interest.knows_nothing) add(known.news.keys, known.news.networks, known.news.services, known.news.tasks);
  if (interest.knows_nothing || interest.turned.contains(network_id))
    add(is_encrypted(network_id), std::set{network_id}, known.services, known.tasks);
}

NetworkUpdates::Names NetworkUpdates::names_for(const Interest& interest) const {
  Names names;
  if (interest.knows_nothing) {
    for (const auto& [id, node] : nodes_) names.nodes.insert(names.nodes.end(), id);
  } else {
    names.nodes = new_nodes_;
  }
  std::set<std::string> networks = interest.on;
  networks.insert(interest.turned.begin(), interest.turned.end());
  networks.insert(ingress_id_);
  for (const std::string& id : networks) add_news(id, interest, names);
  return names;
}

MeshTask NetworkUpdates::as_told(const MeshTask& task) const {
  MeshTask told = task;
  const auto service = services_.find(task.service_id());
  const bool is_withheld = service != services_.end() && service->second.withholds_canary &&
                           service->second.canary_tasks.contains(task.id());
  told.set_serving(task.serving() && !is_withheld && !nodes_.at(task.node_id()).silent);
  return told;
}

NetworkChanges NetworkUpdates::changes_for(const Interest& interest) const {
  const auto concerns = [&](const std::string& id) { return id == ingress_id_ || interest.on.contains(id); };
  const Names names = names_for(interest);
  NetworkChanges changes;
  changes.set_complete(interest.knows_nothing);
  if (interest.knows_nothing) changes.set_data_path_port(data_path_port_);
  if (names.keys) *changes.mutable_keys() = {keys_.begin(), keys_.end()};
  for (const std::string& id : names.nodes) {
    const auto node = nodes_.find(id);
    node == nodes_.end() ? changes.add_nodes_gone(id) : void(*changes.add_nodes() = node->second.shown);
  }
  for (const std::string& id : names.networks) {
    const NetworkPtr& network = networks_.at(id).network;
    const bool there = network != nullptr && concerns(id);
    there ? void(*changes.add_networks() = *network) : changes.add_networks_gone(id);
  }
  for (const std::string& id : names.services) {
    const auto service = services_.find(id);
    const bool there = service != services_.end() &&
                       std::any_of(service->second.networks.begin(), service->second.networks.end(), concerns);
    there ? void(*changes.add_services() = service->second.shown) : changes.add_services_gone(id);
  }
  for (const std::string& id : names.tasks) {
    const auto task = tasks_.find(id);
    const bool there = task != tasks_.end() && !nodes_.at(task->second.node_id()).down &&
                       std::any_of(task->second.networks().begin(), task->second.networks().end(),
                                   [&](const TaskNetwork& network) { return concerns(network.network_id()); });
    there ? void(*changes.add_tasks() = as_told(task->second)) : changes.add_tasks_gone(id);
  }
  return changes;
}

void NetworkUpdates::forget_news() {
  new_nodes_.clear();
  for (const std::string& id : std::exchange(restless_networks_, {})) {
    KnownNetwork& network = networks_.at(id);
    const bool removed = !network.network && network.news.networks.contains(id);
    network.news = {};
    if (removed) networks_.erase(id);
  }
}

std::vector<NetworkTelling> NetworkUpdates::take() {
  std::map<Interest, std::vector<std::string>> audiences;
  for (const std::string& id : with_news()) {
    Interest& interest = nodes_.at(id).interest;
    audiences[interest].push_back(id);
    interest.knows_nothing = false;
    interest.turned.clear();
  }
  restless_nodes_.clear();
  std::vector<NetworkTelling> out;
  for (auto& [interest, node_ids] : audiences) out.push_back({std::move(node_ids), changes_for(interest)});
  forget_news();
  return out;
}

}  // namespace skein::plan
