#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "events/domain/service.h"
#include "runtime/api/json/containers/container_networks_json.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/json/service_spec_json.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/query/spec_owners.h"

namespace skein {
namespace {

std::string without_prefix_length(const std::string& address) { return address.substr(0, address.find('/')); }

// IPv6 addresses have colons. `of`: a task, or what is like one.
template <class Attached>
std::string address_on(const Attached& of, const std::string& network_id, bool v6 = false) {
  for (const TaskNetwork& attached : of.networks())
    for (const std::string& address : attached.addresses())
      if (attached.network_id() == network_id && (address.find(':') != std::string::npos) == v6) return address;
  return {};
}

Json container_entry(const std::string& name, const std::string& endpoint, const std::string& v4,
                     const std::string& v6) {
  return Json{{"Name", name},
              {"EndpointID", endpoint},
              {"MacAddress", mac_address(v4)},
              {"IPv4Address", v4},
              {"IPv6Address", v6}};
}

std::string vip_on(const Service& service, const std::string& network_id) {
  for (const VirtualIp& address : service.endpoint().virtual_ips())
    if (address.network_id() == network_id) return without_prefix_length(address.addr());
  return {};
}

Json service_entry(const Network& network, const Service& service, const NetworkUsers& users) {
  Json tasks = Json::array();
  const auto service_of = [](const NetworkUsers::User& user) -> const std::string& { return user.task->service_id(); };
  const std::span of_service{std::ranges::lower_bound(users.users, service.id(), {}, service_of),
                             std::ranges::upper_bound(users.users, service.id(), {}, service_of)};
  for (const NetworkUsers::User& user : of_service) {
    tasks.push_back(Json{{"Name", task_name(*user.task, user.service)},
                         {"EndpointID", user.task->id()},
                         {"EndpointIP", without_prefix_length(address_on(*user.task, network.id()))},
                         {"Info", {{"Host IP", user.node_addr}}}});
  }
  Json ports = Json::array();
  for (const PortConfig& port : service.endpoint().ports())
    ports.push_back("Target: " + std::to_string(port.target_port()) +
                    ", Publish: " + std::to_string(port.published_port()));
  return Json{{"VIP", vip_on(service, network.id())},
              {"Ports", std::move(ports)},
              {"LocalLBIndex", 0},
              {"Tasks", std::move(tasks)}};
}

}  // namespace

NetworkUsers users_of(const View& view, const Network& network) {
  NetworkUsers out;
  for (const NodePtr& node : view.nodes()) {
    const auto& containers = node->attached();
    const bool attaching = std::any_of(containers.begin(), containers.end(), [&](const AttachedContainer& container) {
      return !address_on(container, network.id()).empty();
    });
    if (attaching) out.attaching.push_back(node);
    if (network.spec().ingress()) out.nodes.push_back(node);
  }
  const auto may_use_it = [&network](const ServiceSpec& spec) {
    return network.spec().ingress() ||
           std::ranges::count(service::networks(spec), network.id(), &NetworkAttachmentConfig::target) > 0;
  };
  for (const std::string& id : owners_of_specs(view, may_use_it)) {
    const ServicePtr service = view.service(id);
    if (!service) continue;
    bool used = !vip_on(*service, network.id()).empty();
    for (const TaskPtr& task : view.tasks_of_service(service->id())) {
      if (task->status().state() != TASK_RUNNING || address_on(*task, network.id()).empty()) continue;
      const NodePtr node = view.node(task->node_id());
      out.users.push_back({task, service->spec().name(), node ? node->status().addr() : std::string{}});
      used = true;
    }
    if (used) out.services.push_back(service);
  }
  return out;
}

std::set<std::string> networks_with_users(const View& view) {
  std::set<std::string> ids;
  const auto add = [&ids](const auto& user) {
    for (const TaskNetwork& attached : user.networks())
      if (!attached.addresses().empty()) ids.insert(attached.network_id());
  };
  for (const NodePtr& node : view.nodes()) std::ranges::for_each(node->attached(), add);
  for (const ServicePtr& service : view.services()) {
    for (const VirtualIp& address : service->endpoint().virtual_ips())
      if (!address.addr().empty()) ids.insert(address.network_id());
    for (const TaskPtr& task : view.tasks_of_service(service->id()))
      if (task->status().state() == TASK_RUNNING) add(*task);
  }
  return ids;
}

void add_container(Json& into, const std::string& network_id, const ContainerRecord& container) {
  if (!container.running) return;
  const bool on_bridge = container.task->networks().empty() && network_id == kBridgeNetwork && is_on_bridge(container);
  const std::string address = on_bridge ? container.address : address_on(*container.task, network_id);
  const bool has_none = (network_id == kHostNetwork || network_id == kNoNetwork) && is_on(*container.task, network_id);
  if (address.empty() && !has_none) return;
  into["Containers"][container.id] = container_entry(container.name, endpoint_id(container.id, network_id), address,
                                                     address_on(*container.task, network_id, true));
}

void add_users(Json& into, const Network& network, const NetworkUsers& users, const std::string& node_id,
               bool verbose) {
  Json containers = Json::object();
  std::map<std::string, std::string> peers;  // node id -> address
  for (const NetworkUsers::User& user : users.users) {
    peers.emplace(user.task->node_id(), user.node_addr);
    if (user.task->node_id() != node_id || user.task->status().container_id().empty()) continue;
    containers[user.task->status().container_id()] =
        container_entry(task_name(*user.task, user.service), user.task->id(), address_on(*user.task, network.id()),
                        address_on(*user.task, network.id(), true));
  }
  for (const NodePtr& node : users.nodes) {
    peers.emplace(node->id(), node->status().addr());
    if (node->id() == node_id && !node->ingress_address().empty())
      containers["ingress-sbox"] = container_entry("ingress-endpoint", node_id, node->ingress_address(), "");
  }
  for (const NodePtr& node : users.attaching) peers.emplace(node->id(), node->status().addr());
  into["Containers"] = std::move(containers);
  for (const auto& [id, address] : peers) into["Peers"].push_back(Json{{"Name", id.substr(0, 12)}, {"IP", address}});
  if (!verbose) return;
  into["Services"] = Json::object();
  for (const ServicePtr& service : users.services)
    into["Services"][service->spec().name()] = service_entry(network, *service, users);
}

}  // namespace skein
