#include "runtime/api/json/containers/container_networks_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <map>
#include <set>

#include "runtime/api/json/enum_names.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/images/digest.h"
#include "runtime/images/image_store.h"

namespace skein {
namespace {

// "80/tcp"
std::string port_key(const Json& port) {
  return fmt::format("{}/{}", port["PrivatePort"].get<int>(), port["Type"].get<std::string>());
}

// The addresses on which the port is published; without one, all addresses of the node. SCTP has IPv4 only.
std::vector<std::string> published_on(const PortConfig& port) {
  if (!port.host_ip().empty()) return {port.host_ip()};
  return port.protocol() == PortConfig::SCTP ? std::vector<std::string>{"0.0.0.0"}
                                             : std::vector<std::string>{"0.0.0.0", "::"};
}

Json host_ports(const ContainerRecord& container) {
  Json out = Json::array();
  if (!container.task || !container.running || is_task_without_bridge(container)) return out;
  for (const PortConfig& port : container.task->endpoint().ports()) {
    if (port.publish_mode() != PortConfig::HOST) continue;
    for (const std::string& address : published_on(port))
      out.push_back(Json{{"IP", address},
                         {"PrivatePort", port.target_port()},
                         {"PublicPort", port.published_port()},
                         {"Type", name_of(port.protocol())}});
  }
  return out;
}

// Ports like "80/tcp" that the container exposes and the node does not publish.
std::vector<std::string> only_exposed(const ContainerRecord& container) {
  std::vector<std::string> out;
  if (!container.task || !container.running) return out;
  std::set<std::string> published;
  for (const Json& port : host_ports(container)) published.insert(port_key(port));
  for (std::string& port : exposed_ports(container))
    if (!published.contains(port)) out.push_back(std::move(port));
  return out;
}

struct Address {
  std::string ip;
  int prefix_length = 0;
};

Address address_of(const TaskNetwork& network, bool v6) {
  for (const std::string& text : network.addresses()) {
    if ((text.find(':') != std::string::npos) != v6) continue;
    const std::size_t slash = std::min(text.find('/'), text.size());
    Address address{text.substr(0, slash), 0};
    const std::string_view length = std::string_view{text}.substr(std::min(slash + 1, text.size()));
    std::from_chars(length.data(), length.data() + length.size(), address.prefix_length);
    return address;
  }
  return {};
}

KnownNetwork known(const NetworkNames& names, const std::string& id) {
  const auto found = names.find(id);
  KnownNetwork out = found == names.end() ? KnownNetwork{} : found->second;
  if (out.name.empty()) out.name = id;
  if (out.shown_id.empty()) out.shown_id = id;
  return out;
}

Json chosen_addresses(const TaskNetwork& network, const Address& address) {
  Json out = Json::object();
  for (const std::string& each : network.chosen())
    out[each.find(':') == std::string::npos ? "IPv4Address" : "IPv6Address"] = each;
  if (out.empty() && is_network_of_swarm(network.network_id())) out["IPv4Address"] = address.ip;
  return out.empty() ? Json(nullptr) : out;
}

// On the default bridge, links do not define names.
Json links_json(const ContainerRecord& container, const TaskNetwork& network) {
  if (!is_standalone(container) || network.network_id() == kBridgeNetwork) return nullptr;
  return typed_links(container.standalone.get());
}

// The names by which other containers on the network find it, in Docker's order and without duplicates.
Json dns_names(const ContainerRecord& container, const TaskNetwork& network) {
  if (!is_network_of_node(network.network_id()) && !is_network_of_swarm(network.network_id())) return nullptr;
  if (network.network_id() == kBridgeNetwork) return nullptr;
  Json names = Json::array({container.name});
  const auto add = [&](const std::string& name) {
    if (!name.empty() && std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  };
  for (const std::string& alias : network.aliases()) add(alias);
  add(container.id.substr(0, 12));
  add(container.hostname);
  return names;
}

void put_endpoint_options(const nlohmann::json& options, Json& endpoint) {
  for (const char* key : {"DriverOpts", "GwPriority"})
    if (options.contains(key)) endpoint[key] = options[key];
  if (options.contains("LinkLocalIPs")) endpoint["IPAMConfig"]["LinkLocalIPs"] = options["LinkLocalIPs"];
}

// A stopped container has no addresses on networks of the node.
Json endpoint_json(const ContainerRecord& container, TaskNetwork network, const KnownNetwork& of) {
  const bool is_there = container.prepared || container.running || is_network_of_swarm(network.network_id());
  if (!is_there) network.clear_addresses();
  const Address four = address_of(network, false), six = address_of(network, true);
  const bool has_chosen_mac = !network.mac().empty() && (container.started.ns == 0 || !four.ip.empty());
  const std::string endpoint = endpoint_id(container.id, network.network_id());
  Json out{{"IPAMConfig", chosen_addresses(network, four)},
           {"Links", links_json(container, network)},
           {"Aliases", network.aliases().empty() ? Json(nullptr) : texts_json(network.aliases())},
           {"MacAddress", has_chosen_mac ? network.mac() : mac_address(four.ip)},
           {"DriverOpts", nullptr},
           {"NetworkID", of.shown_id},
           {"EndpointID", four.ip.empty() ? "" : endpoint},
           {"Gateway", four.ip.empty() ? "" : of.gateway},
           {"IPAddress", four.ip},
           {"IPPrefixLen", four.prefix_length},
           {"IPv6Gateway", six.ip.empty() ? "" : of.ipv6_gateway},
           {"GlobalIPv6Address", six.ip},
           {"GlobalIPv6PrefixLen", six.prefix_length},
           {"DNSNames", dns_names(container, network)}};
  put_endpoint_options(endpoint_options(container.standalone.get(), network.network_id()), out);
  return out;
}

Json port_map(const ContainerRecord& container) {
  std::map<std::string, Json> out;  // Json finds a key by a linear search
  for (const Json& port : host_ports(container))
    out[port_key(port)].push_back(
        Json{{"HostIp", port["IP"]}, {"HostPort", std::to_string(port["PublicPort"].get<int>())}});
  for (const std::string& port : only_exposed(container)) out[port] = nullptr;
  return Json::object_t{out.begin(), out.end()};
}

}  // namespace

std::vector<std::string> exposed_ports(const ContainerRecord& container) {
  if (!is_standalone(container) && container.image_config) return container.image_config->exposed_ports;
  const nlohmann::json exposed = run_options(container).value("ExposedPorts", nlohmann::json::object());
  std::vector<std::string> ports;
  for (const auto& entry : exposed.items()) ports.push_back(entry.key());
  return ports;
}

bool is_only_on_gateway_bridge(const ContainerRecord& container) {
  const auto has_addresses = [](const TaskNetwork& each) { return !each.addresses().empty(); };
  return !is_standalone(container) && !container.address.empty() &&
         std::ranges::none_of(container.task->networks(), has_addresses);
}

bool is_task_without_bridge(const ContainerRecord& container) {
  return !is_standalone(container) && container.address.empty() &&
         std::ranges::any_of(container.task->networks(),
                             [](const TaskNetwork& each) { return is_network_of_swarm(each.network_id()); });
}

std::string endpoint_id(const std::string& container_id, const std::string& network_id) {
  return images::hex_of(images::sha256_of(container_id + "/" + network_id));
}

std::string mac_address(const std::string& address) {
  std::string mac = "02:42";
  const char* at = address.data();
  const char* const end = at + std::min(address.find('/'), address.size());
  if (at == end) return {};
  for (unsigned octet = 0; at < end; ++at) {
    const auto [rest, error] = std::from_chars(at, end, octet);
    if (error != std::errc{}) return {};
    mac += fmt::format(":{:02x}", octet);
    at = rest;
  }
  return mac;
}

std::string network_mode(const ContainerRecord& container, const NetworkNames& names) {
  if (!is_standalone(container)) return "default";
  const std::string owner = network_owner(*container.task);
  if (!owner.empty()) return std::string{kContainerNetwork} + owner;  // by id: it may get another name
  const nlohmann::json& options = run_options(container);
  if (!options.contains("NetworkMode") && !container.task->networks().empty())  // of an earlier release
    return known(names, container.task->networks(0).network_id()).name;
  const std::string typed = options.value("NetworkMode", "default");
  return typed == "default" ? std::string{kBridgeNetwork} : typed;
}

Json container_networks(const ContainerRecord& container, const NetworkNames& names) {
  Json out = Json::object();
  if (!container.task) return out;
  for (const TaskNetwork& network : container.task->networks()) {
    if (network.network_id().starts_with(kContainerNetwork)) continue;
    const KnownNetwork of = known(names, network.network_id());
    out[of.name] = endpoint_json(container, network, of);
  }
  const bool has_only_gateway = is_only_on_gateway_bridge(container);
  if (!has_only_gateway && (!out.empty() || !is_on_bridge(container))) return out;
  TaskNetwork bridge;
  bridge.set_network_id(std::string{kBridgeNetwork});
  bridge.add_addresses(container.address);
  const std::string name = has_only_gateway ? kGatewayBridgeName : bridge.network_id();
  out[name] = endpoint_json(container, bridge, known(names, name));
  return out;
}

// The fields beside Networks describe the default bridge.
Json network_settings(const ContainerRecord& container, const NetworkNames& names) {
  Json networks = container_networks(container, names);
  const Json bridge = networks.value(std::string{kBridgeNetwork}, Json::object());
  const auto text = [&](const char* key) { return bridge.value(key, Json("")); };
  const auto number = [&](const char* key) { return bridge.value(key, Json(0)); };
  const bool has_sandbox = container.running && container.task && !is_on(*container.task, kHostNetwork);
  return Json{{"Bridge", ""},
              {"SandboxID", has_sandbox ? images::hex_of(images::sha256_of(container.task_id)) : ""},
              {"SandboxKey", has_sandbox ? fmt::format("/proc/{}/ns/net", container.pid) : ""},
              {"Ports", port_map(container)},
              {"HairpinMode", false},
              {"LinkLocalIPv6Address", ""},
              {"LinkLocalIPv6PrefixLen", 0},
              {"SecondaryIPAddresses", nullptr},
              {"SecondaryIPv6Addresses", nullptr},
              {"EndpointID", text("EndpointID")},
              {"Gateway", text("Gateway")},
              {"GlobalIPv6Address", text("GlobalIPv6Address")},
              {"GlobalIPv6PrefixLen", number("GlobalIPv6PrefixLen")},
              {"IPAddress", text("IPAddress")},
              {"IPPrefixLen", number("IPPrefixLen")},
              {"IPv6Gateway", text("IPv6Gateway")},
              {"MacAddress", text("MacAddress")},
              {"Networks", std::move(networks)}};
}

// Ports that are exposed only have no port of the node.
Json container_ports(const ContainerRecord& container) {
  Json out = host_ports(container);
  for (const std::string& port : only_exposed(container)) {
    const std::size_t slash = std::min(port.find('/'), port.size());
    out.push_back(
        Json{{"PrivatePort", std::atoi(port.c_str())}, {"Type", port.substr(std::min(slash + 1, port.size()))}});
  }
  return out;
}

}  // namespace skein
