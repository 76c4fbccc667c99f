#include "actors/plan/network/port_table.h"

#include <fmt/format.h>

#include <algorithm>

namespace skein::plan {
namespace {

Refusal conflict(const PortConfig& port, const std::string& id, const std::string& name, bool ingress) {
  return {Errc::invalid, fmt::format("port '{}' is already in use by service '{}' ({}) as {}", port.published_port(),
                                     name, id, ingress ? "an ingress port" : "a host-published port")};
}

bool same_wish(const PortConfig& a, const PortConfig& b) {
  return a.protocol() == b.protocol() && a.target_port() == b.target_port() && a.publish_mode() == b.publish_mode() &&
         a.name() == b.name();
}

bool lacks_number(const PortConfig& port) {
  return port.published_port() == 0 && port.publish_mode() == PortConfig::INGRESS;
}

}  // namespace

Endpoint preferred_ports(const Command& command) {
  constexpr std::uint32_t kLastPort = 65535;
  const bool creates = command.has_create_service();
  const ServiceSpec& spec = creates ? command.create_service().spec() : command.update_service().spec();
  Endpoint preferred;
  if (command.update_service().rollback()) return preferred;
  for (const PortConfig& port :
       creates ? command.create_service().preferred_ports() : command.update_service().preferred_ports())
    if (port.published_port() <= kLastPort && preferred.ports_size() < spec.endpoint().ports_size())
      *preferred.add_ports() = port;
  return preferred;
}

Result<void> PortTable::check_free(const std::string& service_id, const PortConfig& port) const {
  const Key key{port.protocol(), port.published_port()};
  if (const auto it = ingress_.find(key); it != ingress_.end() && it->second.id != service_id)
    return conflict(port, it->second.id, it->second.name, true);
  if (port.publish_mode() == PortConfig::HOST) return {};
  if (const auto it = host_.find(key); it != host_.end())
    for (const auto& [id, name] : it->second)
      if (id != service_id) return conflict(port, id, name, false);
  return {};
}

bool PortTable::taken(const Key& key, const std::string& but_by) const {
  if (const auto it = ingress_.find(key); it != ingress_.end() && it->second.id != but_by) return true;
  const auto it = host_.find(key);
  return it != host_.end() &&
         std::any_of(it->second.begin(), it->second.end(), [&](const auto& holder) { return holder.first != but_by; });
}

// All ports that can keep their numbers do so before any gets a new one.
Result<Endpoint> PortTable::resolve(const std::string& service_id, const EndpointSpec& spec,
                                    const Endpoint& current) const {
  Endpoint endpoint;
  *endpoint.mutable_spec() = spec;
  *endpoint.mutable_virtual_ips() = current.virtual_ips();
  *endpoint.mutable_ports() = spec.ports();
  std::set<Key> own;
  for (const PortConfig& wanted : spec.ports()) {
    if (wanted.published_port() == 0) continue;
    if (Result<void> free = check_free(service_id, wanted); !free) return free.refusal();
    own.insert({wanted.protocol(), wanted.published_port()});
  }
  const auto take_if_free = [&](PortConfig& port, std::uint32_t number) {
    const Key key{port.protocol(), number};
    if (!taken(key, service_id) && own.insert(key).second) port.set_published_port(number);
  };
  for (PortConfig& port : *endpoint.mutable_ports())
    for (auto held = current.ports().begin(); lacks_number(port) && held != current.ports().end(); ++held)
      if (same_wish(*held, port) && held->published_port() != 0) take_if_free(port, held->published_port());
  for (PortConfig& port : *endpoint.mutable_ports()) {
    for (std::uint32_t number = kDynamicPortFirst; lacks_number(port) && number <= kDynamicPortLast; ++number)
      take_if_free(port, number);
    if (lacks_number(port))
      return Refusal{Errc::exhausted, "no free published port in 30000-32767; specify a port, or remove a service"};
  }
  return endpoint;
}

void PortTable::hold(const std::string& service_id, const std::string& service_name, const Endpoint& endpoint) {
  release(service_id);
  for (const PortConfig& port : endpoint.ports()) {
    if (port.published_port() == 0) continue;
    const Key key{port.protocol(), port.published_port()};
    if (port.publish_mode() == PortConfig::INGRESS) {
      ingress_[key] = {service_id, service_name};
    } else {
      host_[key][service_id] = service_name;
    }
  }
  if (!endpoint.ports().empty()) held_[service_id] = endpoint;
}

void PortTable::release(const std::string& service_id) {
  const auto it = held_.find(service_id);
  if (it == held_.end()) return;
  for (const PortConfig& port : it->second.ports()) {
    const Key key{port.protocol(), port.published_port()};
    if (const auto holder = ingress_.find(key); holder != ingress_.end() && holder->second.id == service_id)
      ingress_.erase(holder);
    if (const auto hosts = host_.find(key); hosts != host_.end()) {
      hosts->second.erase(service_id);
      if (hosts->second.empty()) host_.erase(hosts);
    }
  }
  held_.erase(it);
}

}  // namespace skein::plan
