#include "runtime/catalog/catalog_state.h"

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"

namespace skein::catalog {
namespace {

bool same(const google::protobuf::MessageLite& a, const google::protobuf::MessageLite& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

std::vector<Instance> sorted(std::vector<Instance> instances) {
  std::vector<std::pair<std::string, Instance>> named;
  named.reserve(instances.size());
  for (const Instance& instance : instances)
    named.emplace_back(instance.node->shown.name() + "/" + instance.id(), instance);
  std::ranges::sort(named, {}, [](const auto& one) -> const std::string& { return one.first; });
  std::ranges::transform(named, instances.begin(), [](const auto& one) { return one.second; });
  return instances;
}

}  // namespace

std::string topic_of_service(const std::string& name) { return "service/" + lower_case(name); }
std::string topic_of_node(const std::string& name) { return "node/" + lower_case(name); }

std::string Instance::id() const {
  if (!service->id().empty()) return service->id();
  std::string id = node->shown.name() + ":" + container->shown.name() + ":" + std::to_string(service->inner_port());
  if (service->protocol() == PortConfig::UDP) id += ":udp";
  if (service->protocol() == PortConfig::SCTP) id += ":sctp";
  return id;
}

// ---- applying changes ----------------------------------------------------------------------------------------------

std::set<std::string> CatalogState::apply(const CatalogChanges& changes) {
  if (changes.complete()) partial_.Clear();  // the previous session may have ended in the middle of a message
  partial_.MergeFrom(changes);
  if (changes.more()) return {};
  const CatalogChanges whole = std::exchange(partial_, {});
  if (!whole.complete() && !is_known()) return {};
  index_ = std::max(whole.index(), told_ + 1);
  fold(whole);
  note_names();
  if (!touched_.empty()) touch(kEverything);
  if (floor_ == 0) floor_ = index_;
  told_ = std::max(told_, touched_.empty() ? whole.index() : index_);
  sweep_topics();
  tags_before_.clear();
  return std::exchange(touched_, {});
}

void CatalogState::fold(const CatalogChanges& changes) {
  if (changes.complete()) {
    leader_id_ = changes.leader_id();
    forget_others(changes);
  }
  for (const std::string& id : changes.nodes_gone()) node_gone(id);
  for (const CatalogNode& node : changes.nodes()) set_node(node);
  forget_unlisted(changes);
  for (const std::string& id : changes.containers_gone()) container_gone(id);
  const std::set<std::string> unreported{changes.unreported().begin(), changes.unreported().end()};
  for (const CatalogContainer& container : changes.containers())
    set_container(unreported.contains(container.node_id()) ? with_known_services(container) : container);
}

void CatalogState::forget_others(const CatalogChanges& complete) {
  std::set<std::string> nodes;
  std::set<std::string> containers;
  for (const CatalogNode& node : complete.nodes()) nodes.insert(node.id());
  for (const CatalogContainer& container : complete.containers()) containers.insert(container.id());
  const std::set<std::string> unreported{complete.unreported().begin(), complete.unreported().end()};
  std::vector<std::string> gone;
  for (const auto& [id, container] : containers_)
    if (!containers.contains(id) && !(container.shown.standalone() && unreported.contains(container.shown.node_id())))
      gone.push_back(id);
  for (const std::string& id : gone) container_gone(id);
  gone.clear();
  for (const auto& [id, node] : nodes_)
    if (!nodes.contains(id)) gone.push_back(id);
  for (const std::string& id : gone) node_gone(id);
}

// Removes containers that are missing in the first reports of nodes.
void CatalogState::forget_unlisted(const CatalogChanges& report) {
  std::set<std::string> listed;
  for (const CatalogContainer& container : report.containers()) listed.insert(container.id());
  for (const std::string& node_id : report.reported()) {
    const auto node = nodes_.find(node_id);
    if (node == nodes_.end()) continue;
    for (const std::string& id : std::set<std::string>{node->second.containers})
      if (containers_.at(id).shown.standalone() && !listed.contains(id)) container_gone(id);
  }
}

void CatalogState::set_node(const CatalogNode& node) {
  const auto [at, is_new] = nodes_.try_emplace(node.id());
  KnownNode& known = at->second;
  if (!is_new && same(known.shown, node)) return;
  if (!is_new) {
    touch_node(known);  // also under its old name
    const auto named = node_ids_.find(lower_case(known.shown.name()));
    if (named != node_ids_.end() && named->second == node.id()) node_ids_.erase(named);
  }
  known.shown = node;
  known.modified = index_;
  if (is_new) known.created = index_;
  node_ids_[lower_case(node.name())] = node.id();
  touch_node(known);
}

void CatalogState::node_gone(const std::string& id) {
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) return;
  for (const std::string& container : std::set<std::string>{node->second.containers}) container_gone(container);
  touch_node(node->second);
  const auto named = node_ids_.find(lower_case(node->second.shown.name()));
  if (named != node_ids_.end() && named->second == id) node_ids_.erase(named);
  nodes_.erase(node);
}

void CatalogState::set_container(const CatalogContainer& container) {
  const auto node = nodes_.find(container.node_id());
  if (node == nodes_.end()) return;
  const auto known = containers_.find(container.id());
  if (known != containers_.end() && same(known->second.shown, container)) return;
  const std::uint64_t created = known == containers_.end() ? index_ : known->second.created;
  container_gone(container.id());
  KnownContainer& now = containers_[container.id()];
  now = {container, created, index_};
  touch_services(now);
  node->second.containers.insert(container.id());
  for (const CatalogService& service : container.services()) {
    KnownService& named = services_[lower_case(service.name())];
    if (named.containers.empty()) named.name = service.name();
    named.containers.insert(container.id());
  }
}

// A new leader does not know yet what the images of a node's tasks set, so what an earlier one has told still holds.
CatalogContainer CatalogState::with_known_services(CatalogContainer container) const {
  const auto known = containers_.find(container.id());
  if (known == containers_.end()) return container;
  *container.mutable_services() = known->second.shown.services();
  container.set_health(known->second.shown.health());
  return container;
}

void CatalogState::container_gone(const std::string& id) {
  const auto container = containers_.find(id);
  if (container == containers_.end()) return;
  touch_services(container->second);
  for (const CatalogService& service : container->second.shown.services()) {
    const auto named = services_.find(lower_case(service.name()));
    if (named == services_.end()) continue;  // two ports with the same service name
    named->second.containers.erase(id);
    if (named->second.containers.empty()) services_.erase(named);
  }
  nodes_.at(container->second.shown.node_id()).containers.erase(id);
  containers_.erase(container);
}

// ---- topics --------------------------------------------------------------------------------------------------------

void CatalogState::touch(const std::string& topic) {
  touched_.insert(topic);
  topics_[topic] = index_;
}

void CatalogState::touch_node(const KnownNode& node) {
  touch(kAllNodes);
  touch(topic_of_node(node.shown.name()));
  for (const std::string& id : node.containers) touch_services(containers_.at(id));
}

// REQUIRES: called before the change, or the services have not changed.
void CatalogState::touch_services(const KnownContainer& container) {
  for (const CatalogService& service : container.shown.services()) {
    const std::string key = lower_case(service.name());
    if (!tags_before_.contains(key)) tags_before_[key] = tags_of(key);
    touch(topic_of_service(service.name()));
  }
  const auto node = nodes_.find(container.shown.node_id());
  if (node != nodes_.end()) touch(topic_of_node(node->second.shown.name()));
}

// A service without tags has the tag "", so that it differs from a missing service.
CatalogState::Tags CatalogState::tags_of(const std::string& key) const {
  const auto service = services_.find(key);
  if (service == services_.end()) return {};
  Tags tags{""};
  for (const std::string& id : service->second.containers)
    for (const CatalogService& port : containers_.at(id).shown.services())
      if (lower_case(port.name()) == key) tags.insert(port.tags().begin(), port.tags().end());
  return tags;
}

void CatalogState::note_names() {
  const bool changed = std::ranges::any_of(
      tags_before_, [this](const auto& service) { return tags_of(service.first) != service.second; });
  if (changed) touch(kServiceNames);
}

std::uint64_t CatalogState::index_of(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? floor_ : found->second;
}

void CatalogState::sweep_topics() {
  if (topics_.size() <= services_.size() + nodes_.size() + kGoneMax) return;
  std::erase_if(topics_, [this](const auto& topic) {
    const std::string& name = topic.first;
    const std::size_t slash = name.find('/');
    if (slash == std::string::npos) return false;
    const std::string key = name.substr(slash + 1);
    if (name.starts_with("service/") ? services_.contains(key) : node_ids_.contains(key)) return false;
    floor_ = std::max(floor_, topic.second);
    return true;
  });
}

// ---- queries -------------------------------------------------------------------------------------------------------

std::vector<std::string> CatalogState::service_names() const {
  std::vector<std::string> names;
  names.reserve(services_.size());
  for (const auto& [key, service] : services_) names.push_back(service.name);
  return names;
}

std::vector<const KnownNode*> CatalogState::nodes() const {
  std::vector<const KnownNode*> nodes;
  nodes.reserve(node_ids_.size());
  for (const auto& [name, id] : node_ids_) nodes.push_back(&nodes_.at(id));
  return nodes;
}

std::vector<Instance> CatalogState::instances_of(const std::string& service) const {
  std::vector<Instance> instances;
  const std::string key = lower_case(service);
  const auto found = services_.find(key);
  if (found == services_.end()) return instances;
  for (const std::string& id : found->second.containers) {
    const KnownContainer& container = containers_.at(id);
    for (const CatalogService& port : container.shown.services())
      if (lower_case(port.name()) == key)
        instances.push_back({&nodes_.at(container.shown.node_id()), &container, &port});
  }
  return sorted(std::move(instances));
}

std::vector<Instance> CatalogState::instances_on(const KnownNode& node) const {
  std::vector<Instance> instances;
  for (const std::string& id : node.containers)
    for (const CatalogService& port : containers_.at(id).shown.services())
      instances.push_back({&node, &containers_.at(id), &port});
  return sorted(std::move(instances));
}

const KnownNode* CatalogState::node_named(const std::string& name) const {
  const auto found = node_ids_.find(lower_case(name));
  return found == node_ids_.end() ? nullptr : &nodes_.at(found->second);
}

const KnownNode* CatalogState::node_with_id(const std::string& id) const {
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? nullptr : &found->second;
}

}  // namespace skein::catalog
