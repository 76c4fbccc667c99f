#include "runtime/node/node_catalog.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "actors/plan/catalog/catalog_index.h"
#include "actors/plan/catalog/registration.h"
#include "runtime/access/listener_guard.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/http/listener.h"
#include "runtime/swarm/node_addresses.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

std::string own_address(const AssignedTask& task) {
  for (const TaskNetwork& network : task.networks())
    if (!network.addresses().empty()) return network.addresses(0).substr(0, network.addresses(0).find('/'));
  return {};
}

// Higher than all indexes before the daemon's restart, if there were fewer than kPerRecord changes a second.
std::uint64_t first_index() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto seconds = static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(now).count());
  return seconds * plan::CatalogIndex::kPerRecord;
}

Result<int> listen_for_catalog(const std::string& typed) {
  const Result<TcpAddress> address = tcp_address(typed);
  return address ? listen_loopback(address->host, address->port) : address.refusal();
}

}  // namespace

CatalogContainer catalog_entry(const ContainerRecord& container) {
  CatalogContainer entry;
  entry.set_id(container.id);
  if (!container.running || !is_standalone(container)) return entry;
  plan::RegistrationFacts facts;
  facts.image = container.image;
  for (const std::string& variable : container.env) plan::add_variable(variable, facts);
  for (const auto& [key, value] : container_labels(container)) facts.settings.emplace_back(key, value);
  const auto& ports = container.task->endpoint().ports();
  facts.ports.assign(ports.begin(), ports.end());
  for (CatalogService& service : plan::services_of(facts)) *entry.add_services() = std::move(service);
  entry.set_name(container.name);
  entry.set_own_address(own_address(*container.task));
  entry.set_standalone(true);
  entry.set_passing(!container.health || container.health->health == Health::healthy);
  if (container.health) entry.set_health(health_word(container.health->health));
  return entry;
}

CatalogImage image_entry(const ContainerRecord& container) {
  CatalogImage entry;
  if (!container.running || is_standalone(container) || container.task->endpoint().ports().empty()) return entry;
  const auto& spec = container.task->spec().container();
  for (const std::string& variable : container.env)
    if (variable.starts_with("SERVICE_") && std::ranges::find(spec.env(), variable) == spec.env().end())
      entry.add_variables(variable);
  entry.set_health_check(container.health && spec.healthcheck().test().empty());
  if (!entry.variables().empty() || entry.health_check()) entry.set_task_id(container.task_id);
  return entry;
}

CatalogNode lone_node(const std::string& engine_id, const std::string& hostname) {
  CatalogNode node;
  node.set_id(engine_id);
  node.set_name(hostname);
  const Result<std::string> address = choose_address();
  node.set_addr(address ? *address : "127.0.0.1");
  node.set_ready(true);
  node.set_manager_addr(join_host_port(node.addr(), kManagerPort));
  return node;
}

Result<std::unique_ptr<catalog::Catalog>> serve_catalog(const DaemonConfig& config, int listening) {
  if (config.catalog_addr.empty() && config.catalog_dns.empty()) return std::unique_ptr<catalog::Catalog>{};
  auto served = std::make_unique<catalog::Catalog>(ListenerGuard::check_origin, ListenerGuard::headers());
  if (listening >= 0) {
    served->serve_http(listening);
    spdlog::info("catalog: listening url=http://{}/v1/catalog/services", config.catalog_addr);
  }
  if (!config.catalog_dns.empty()) {
    const Result<int> streams = listen_for_catalog(config.catalog_dns);
    if (!streams) return streams.refusal();
    const Result<int> datagrams = mesh::dns_datagrams_beside(*streams);
    if (!datagrams) return datagrams.refusal();
    served->serve_dns(*datagrams, *streams);
    spdlog::info("catalog: listening dns={}", config.catalog_dns);
  }
  return served;
}

NodeCatalog::NodeCatalog(Parts parts) : parts_{std::move(parts)}, index_{first_index()} { read_containers(); }

void NodeCatalog::changed(const ContainerRecord* before, const ContainerRecord* after) {
  const CatalogContainer now = after == nullptr ? CatalogContainer{} : catalog_entry(*after);
  const CatalogImage image = after == nullptr ? CatalogImage{} : image_entry(*after);
  const std::string& id = after == nullptr ? before->id : after->id;
  const MutexLock lock{mutex_};
  follow(id, now);
  follow_image(id, image);
}

// changed() waits for the lock meanwhile, so what is read here is never older than what is known.
void NodeCatalog::read_containers() {
  const MutexLock lock{mutex_};
  std::set<std::string> gone;
  for (const auto& [id, container] : own_) gone.insert(id);
  for (const auto& [id, image] : images_) gone.insert(id);
  for (const ContainerRecord& container : parts_.containers.list()) {
    gone.erase(container.id);
    follow(container.id, catalog_entry(container));
    follow_image(container.id, image_entry(container));
  }
  for (const std::string& id : gone) {
    follow(id, {});
    follow_image(id, {});
  }
}

void NodeCatalog::follow(const std::string& id, const CatalogContainer& now) {
  CatalogReport changed;
  const auto known = own_.find(id);
  if (now.services().empty()) {
    if (known == own_.end()) return;
    own_.erase(known);
    changed.add_gone(id);
  } else {
    if (known != own_.end() && known->second.SerializeAsString() == now.SerializeAsString()) return;
    own_[id] = now;
    *changed.add_containers() = now;
  }
  if (report_) report_(std::move(changed));
  if (alone_) show_own();
}

void NodeCatalog::follow_image(const std::string& id, const CatalogImage& now) {
  CatalogReport changed;
  const auto known = images_.find(id);
  if (now.task_id().empty()) {
    if (known == images_.end()) return;
    changed.add_images_gone(known->second.task_id());
    images_.erase(known);
  } else {
    if (known != images_.end() && known->second.SerializeAsString() == now.SerializeAsString()) return;
    images_[id] = now;
    *changed.add_images() = now;
  }
  if (report_) report_(std::move(changed));
}

CatalogReport NodeCatalog::own_containers() const {
  CatalogReport report;
  report.set_complete(true);
  const MutexLock lock{mutex_};
  for (const auto& [id, container] : own_) *report.add_containers() = container;
  for (const auto& [id, image] : images_) *report.add_images() = image;
  return report;
}

void NodeCatalog::report_to(Report report) {
  const MutexLock lock{mutex_};
  report_ = std::move(report);
}

// ---- opening the sockets -------------------------------------------------------------------------------------------

void NodeCatalog::told(std::shared_ptr<const CatalogChanges> changes) {
  if (parts_.served) parts_.served->take(std::move(changes));
}

void NodeCatalog::leader_lost() {
  if (parts_.served) parts_.served->leader_lost();
}

void NodeCatalog::joined(const std::string& node_id) {
  const MutexLock lock{mutex_};
  alone_ = false;
  if (parts_.served) parts_.served->set_node(node_id);
}

void NodeCatalog::alone() {
  const MutexLock lock{mutex_};
  alone_ = true;
  show_own();
}

void NodeCatalog::show_own() {
  if (!parts_.served) return;
  auto all = std::make_shared<CatalogChanges>();
  const CatalogNode self = parts_.describe();
  all->set_complete(true);
  all->set_index(++index_);
  all->set_leader_id(self.id());
  *all->add_nodes() = self;
  for (const auto& [id, container] : own_) {
    *all->add_containers() = container;
    all->mutable_containers()->rbegin()->set_node_id(self.id());
  }
  parts_.served->set_node(self.id());
  parts_.served->take(std::move(all));
}

}  // namespace skein
