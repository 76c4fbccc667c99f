#include "actors/plan/catalog/catalog_updates.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/catalog/registration.h"
#include "events/domain/service.h"
#include "events/domain/settings.h"
#include "events/domain/stamp.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

constexpr std::string_view kNodeMetaPrefix = "catalog.";  // other labels are not for readers

constexpr std::size_t kIdPart = 8;  // characters of a node's id, appended to a host name that is not unique

std::string host_of(const std::string& addr) {
  const auto colon = addr.rfind(':');
  return addr.find(':') == colon ? addr.substr(0, colon) : addr;  // an IPv6 address has more than one
}

bool has_health_check(const SpecVersion& spec) {
  const auto& test = spec.spec().task().container().healthcheck().test();
  return !test.empty() && test.Get(0) != "NONE";
}

bool has_begun(const Task& task) {
  const TaskState state = task.status().state();
  return !task.node_id().empty() && is_runnable_desired(task.desired()) &&
         (state == TASK_RUNNING || state == TASK_STARTING);
}

std::string container_name(const Task& task, const ServiceSpec& spec) {
  return fmt::format("{}.{}.{}", spec.name(),
                     service::is_replicated(spec) ? std::to_string(task.slot()) : task.node_id(), task.id());
}

// Prefers a network that the service names to the ingress network.
std::string own_address(const Task& task, const ServiceSpec& spec) {
  const auto& asked = service::networks(spec);
  std::string address;
  for (const TaskNetwork& network : task.networks()) {
    if (network.addresses().empty()) continue;
    std::string here = network.addresses(0).substr(0, network.addresses(0).find('/'));
    if (std::ranges::any_of(asked, [&](const auto& one) { return one.target() == network.network_id(); })) return here;
    if (address.empty()) address = here;
  }
  return address;
}

void add_labels(const google::protobuf::RepeatedPtrField<Label>& labels,
                std::vector<std::pair<std::string, std::string>>& into) {
  for (const Label& label : labels) into.emplace_back(label.key(), label.value());
}

template <class Ports>
std::vector<PortConfig> ports_of(const Ports& ports, PortConfig::PublishMode mode) {
  std::vector<PortConfig> out;
  for (const PortConfig& port : ports)
    if (port.publish_mode() == mode) out.push_back(port);
  return out;
}

bool same_ports(const std::vector<PortConfig>& a, const std::vector<PortConfig>& b) {
  return std::ranges::equal(a, b, [](const PortConfig& one, const PortConfig& other) { return same(one, other); });
}

}  // namespace

// ---- nodes ---------------------------------------------------------------------------------------------------------

// Names are unique: of the nodes with one host name, only the oldest is listed without a suffix.
std::string CatalogUpdates::name_of(const std::string& node_id, const KnownNode& node) const {
  const auto& all = hostnames_.at(node.hostname);
  return all.begin()->second == node_id ? node.hostname : node.hostname + "-" + node_id.substr(0, kIdPart);
}

void CatalogUpdates::rename_nodes(const std::string& hostname) {
  const auto all = hostnames_.find(hostname);
  if (all == hostnames_.end()) return;
  if (all->second.empty()) return void(hostnames_.erase(all));
  for (const auto& [created, id] : all->second) new_nodes_.insert(id);
}

void CatalogUpdates::set_node(const Node& node) {
  KnownNode now;
  now.shown.set_id(node.id());
  now.shown.set_addr(host_of(node.status().addr()));
  for (const Label& label : node.spec().labels())
    if (label.key().starts_with(kNodeMetaPrefix) && label.key() != kNodeMetaPrefix)
      (*now.shown.add_labels() = label).mutable_key()->erase(0, kNodeMetaPrefix.size());
  now.shown.set_ready(node.status().state() == NodeStatus::READY);
  if (node.role() == MANAGER) now.shown.set_manager_addr(node.manager().addr());
  now.hostname = node.description().hostname();
  now.created_at_ns = node.created_at_ns();
  const auto [at, is_new] = nodes_.try_emplace(node.id());
  KnownNode& known = at->second;
  if (same(now.shown, known.shown) && now.hostname == known.hostname) return;
  if (const std::string before = known.hostname; is_new || before != now.hostname) {
    if (const auto all = hostnames_.find(before); all != hostnames_.end())
      all->second.erase({known.created_at_ns, node.id()});
    hostnames_[now.hostname].emplace(now.created_at_ns, node.id());
    rename_nodes(before);
    rename_nodes(now.hostname);
  }
  known = std::move(now);
  new_nodes_.insert(node.id());
}

void CatalogUpdates::node_gone(const std::string& id) {
  images_.erase(id);
  if (const auto reports = reported_.extract(id); !reports.empty())
    for (const auto& [key, container] : reports.mapped()) new_reports_.emplace(id, key);
  const auto node = nodes_.extract(id);
  if (node.empty()) return;
  hostnames_.at(node.mapped().hostname).erase({node.mapped().created_at_ns, id});
  rename_nodes(node.mapped().hostname);
  new_nodes_.insert(id);
}

// ---- services and their tasks --------------------------------------------------------------------------------------

void CatalogUpdates::set_cluster(const Cluster& cluster) {
  const bool is_on = settings::is_on(cluster.spec(), "catalog.service-names");
  if (std::exchange(has_service_names_, is_on) == is_on) return;
  for (const auto& [id, task] : tasks_) new_tasks_.insert(id);
}

void CatalogUpdates::set_service(const Service& service) {
  KnownService now;
  add_labels(service.spec().labels(), now.labels);
  now.ports = ports_of(service.endpoint().ports(), PortConfig::INGRESS);
  KnownService& known = services_[service.id()];
  if (now.labels == known.labels && same_ports(now.ports, known.ports)) return;
  now.tasks = std::move(known.tasks);
  known = std::move(now);
  new_tasks_.insert(known.tasks.begin(), known.tasks.end());
}

void CatalogUpdates::service_gone(const std::string& id) {
  const auto service = services_.extract(id);
  if (service.empty()) return;
  for (const std::string& task : service.mapped().tasks) task_gone(task);
}

void CatalogUpdates::set_task(const Task& task, const SpecPtr& spec) {
  const auto service = services_.find(task.service_id());
  if (!spec || service == services_.end() || !has_begun(task)) return task_gone(task.id());
  KnownTask now;
  now.shown.set_id(task.id());
  now.shown.set_node_id(task.node_id());
  now.shown.set_name(container_name(task, spec->spec()));
  now.shown.set_own_address(own_address(task, spec->spec()));
  now.shown.set_passing(task.status().state() == TASK_RUNNING);
  now.service_id = task.service_id();
  now.host_ports = ports_of(task.status().host_ports(), PortConfig::HOST);
  now.spec = spec;
  now.has_check = has_health_check(*spec);
  KnownTask& known = tasks_[task.id()];
  if (same(now.shown, known.shown) && same_ports(now.host_ports, known.host_ports)) return;
  known = std::move(now);
  service->second.tasks.insert(task.id());
  tasks_on_[task.node_id()].insert(task.id());
  new_tasks_.insert(task.id());
}

void CatalogUpdates::task_gone(const std::string& id) {
  const auto task = tasks_.extract(id);
  if (task.empty()) return;
  if (const auto service = services_.find(task.mapped().service_id); service != services_.end())
    service->second.tasks.erase(id);
  const auto on_node = tasks_on_.find(task.mapped().shown.node_id());
  on_node->second.erase(id);
  if (on_node->second.empty()) tasks_on_.erase(on_node);
  new_tasks_.insert(id);
}

// ---- standalone containers -----------------------------------------------------------------------------------------

void CatalogUpdates::forget_report(const std::string& node_id, const std::string& key) {
  if (reported_[node_id].erase(key) > 0) new_reports_.emplace(node_id, key);
}

void CatalogUpdates::images_are(const std::string& node_id, const CatalogReport& report) {
  std::map<std::string, CatalogImage>& all = images_[node_id];
  const auto changed = [this](const std::string& task) {
    if (tasks_.contains(task)) new_tasks_.insert(task);
  };
  std::set<std::string> gone{report.images_gone().begin(), report.images_gone().end()};
  if (report.complete())
    for (const auto& [task, image] : all) gone.insert(task);
  for (const CatalogImage& image : report.images()) {
    const auto known = all.find(image.task_id());
    if (image.ByteSizeLong() > kContainerBytesMax || (all.size() >= kReportedMax && known == all.end())) continue;
    gone.erase(image.task_id());
    if (known != all.end() && same(known->second, image)) continue;
    all[image.task_id()] = image;
    changed(image.task_id());
  }
  for (const std::string& task : gone)
    if (all.erase(task) > 0) changed(task);
}

// Followers keep the names that an earlier leader gave to the node's tasks, until these are told again.
void CatalogUpdates::first_report(const std::string& node_id) {
  new_reporters_.insert(node_id);
  if (const auto tasks = tasks_on_.find(node_id); tasks != tasks_on_.end())
    new_tasks_.insert(tasks->second.begin(), tasks->second.end());
}

void CatalogUpdates::reported(const std::string& node_id, const CatalogReport& report) {
  if (report.complete() || !report.images().empty() || !report.images_gone().empty()) images_are(node_id, report);
  const auto key_of = [&](const std::string& id) { return node_id + "/" + id; };
  const auto [reporter, is_new] = reported_.try_emplace(node_id);
  if (is_new) first_report(node_id);
  std::map<std::string, CatalogContainer>& all = reporter->second;
  std::set<std::string> gone;
  if (report.complete())
    for (const auto& [key, container] : all) gone.insert(key);
  for (const std::string& id : report.gone()) gone.insert(key_of(id));
  for (const CatalogContainer& container : report.containers()) {
    const std::string key = key_of(container.id());
    if (container.ByteSizeLong() > kContainerBytesMax || (all.size() >= kReportedMax && !all.contains(key))) continue;
    gone.erase(key);
    CatalogContainer shown = container;
    shown.set_id(key);
    shown.set_node_id(node_id);
    shown.set_standalone(true);
    if (const auto known = all.find(key); known != all.end() && same(known->second, shown)) continue;
    all[key] = std::move(shown);
    new_reports_.emplace(node_id, key);
  }
  for (const std::string& key : gone) forget_report(node_id, key);
}

// ---- changes for followers -----------------------------------------------------------------------------------------

void CatalogUpdates::forget_log() {
  nodes_.clear();
  hostnames_.clear();
  services_.clear();
  tasks_.clear();
  tasks_on_.clear();
  take();
  listed_.clear();
}

CatalogNode CatalogUpdates::as_told(const std::string& id, const KnownNode& node) const {
  CatalogNode told = node.shown;
  told.set_name(name_of(id, node));
  return told;
}

const CatalogImage* CatalogUpdates::image_of(const KnownTask& task) const {
  const auto node = images_.find(task.shown.node_id());
  if (node == images_.end()) return nullptr;
  const auto image = node->second.find(task.shown.id());
  return image == node->second.end() ? nullptr : &image->second;
}

// Without services: it is not listed, because it has not started yet.
CatalogContainer CatalogUpdates::as_told(const KnownTask& task) const {
  const KnownService& service = services_.at(task.service_id);
  const ContainerSpec& container = task.spec->spec().task().container();
  const CatalogImage* const image = image_of(task);
  const bool has_check = task.has_check || (image != nullptr && image->health_check());
  CatalogContainer told = task.shown;
  if (has_check) told.set_health(told.passing() ? "healthy" : "starting");
  if (!told.passing() && !has_check) return told;
  RegistrationFacts facts;
  if (image != nullptr)
    for (const std::string& variable : image->variables()) add_variable(variable, facts);
  facts.image = container.image();
  if (has_service_names_) facts.name = task.spec->spec().name();
  for (const std::string& variable : container.env()) add_variable(variable, facts);
  facts.settings.insert(facts.settings.end(), service.labels.begin(), service.labels.end());
  add_labels(container.labels(), facts.settings);
  facts.ports = service.ports;
  facts.ports.insert(facts.ports.end(), task.host_ports.begin(), task.host_ports.end());
  for (CatalogService& one : services_of(facts)) *told.add_services() = std::move(one);
  return told;
}

CatalogChanges CatalogUpdates::whole() const {
  CatalogChanges changes;
  changes.set_complete(true);
  for (const auto& [id, node] : nodes_) {
    *changes.add_nodes() = as_told(id, node);
    if (!reported_.contains(id)) changes.add_unreported(id);
  }
  for (const auto& [id, task] : tasks_)
    if (CatalogContainer told = as_told(task); !told.services().empty()) *changes.add_containers() = std::move(told);
  for (const auto& [node, containers] : reported_)
    for (const auto& [key, container] : containers) *changes.add_containers() = container;
  return changes;
}

CatalogChanges CatalogUpdates::take() {
  CatalogChanges changes;
  for (const std::string& id : std::exchange(new_nodes_, {})) {
    const auto node = nodes_.find(id);
    node == nodes_.end() ? changes.add_nodes_gone(id) : void(*changes.add_nodes() = as_told(id, node->second));
  }
  for (const std::string& id : std::exchange(new_tasks_, {})) {
    const auto task = tasks_.find(id);
    CatalogContainer told = task == tasks_.end() ? CatalogContainer{} : as_told(task->second);
    if (!told.services().empty()) {
      *changes.add_containers() = std::move(told);
      listed_.insert(id);
    } else if (listed_.erase(id) > 0) {
      changes.add_containers_gone(id);
    }
  }
  for (const std::string& id : std::exchange(new_reporters_, {})) changes.add_reported(id);
  for (const auto& [node_id, key] : std::exchange(new_reports_, {})) {
    const auto reports = reported_.find(node_id);
    const bool there = reports != reported_.end() && reports->second.contains(key);
    there ? void(*changes.add_containers() = reports->second.at(key)) : changes.add_containers_gone(key);
  }
  return changes;
}

bool has_news(const CatalogChanges& changes) {
  return !changes.nodes().empty() || !changes.nodes_gone().empty() || !changes.containers().empty() ||
         !changes.containers_gone().empty() || !changes.reported().empty();
}

std::vector<CatalogChanges> in_parts(CatalogChanges changes, std::size_t bytes_max) {
  google::protobuf::RepeatedPtrField<CatalogContainer> containers;
  containers.Swap(changes.mutable_containers());
  std::vector<CatalogChanges> parts{std::move(changes)};
  std::size_t bytes = 0;
  for (CatalogContainer& container : containers) {
    bytes += container.ByteSizeLong();
    if (bytes > bytes_max) {
      const std::uint64_t index = parts.back().index();
      parts.back().set_more(true);
      parts.emplace_back().set_index(index);
      bytes = container.ByteSizeLong();
    }
    *parts.back().add_containers() = std::move(container);
  }
  return parts;
}

}  // namespace skein::plan
