#include "runtime/containers/standalone/container_links.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "runtime/containers/networks/network_choice.h"

namespace skein {
namespace {

std::string address_on_bridge(const ContainerRecord& container) {
  for (const TaskNetwork& network : container.task->networks())
    if (network.network_id() == kBridgeNetwork && !network.addresses().empty())
      return without_length(network.addresses(0));
  return without_length(container.address);
}

// "my-db" -> "MY_DB"
std::string variable_name(const std::string& alias) {
  std::string name = upper_case(alias);
  std::replace_if(
      name.begin(), name.end(), [](char c) { return !is_alphanumeric(c); }, '_');
  return name;
}

// The first exposed port also has a variable without its number.
void add_ports(const ContainerRecord& other, const std::string& name, const std::string& address,
               std::vector<std::string>& env) {
  const nlohmann::json exposed = run_options(other).value("ExposedPorts", nlohmann::json::object());
  for (const auto& [port, unused] : exposed.items()) {
    const std::size_t slash = std::min(port.find('/'), port.size());
    const std::string number = port.substr(0, slash);
    const std::string protocol = slash == port.size() ? "tcp" : port.substr(slash + 1);
    const std::string url = protocol + "://" + address + ":" + number;
    const std::string prefix = name + "_PORT_" + number + "_" + upper_case(protocol);
    if (port == exposed.begin().key()) env.push_back(name + "_PORT=" + url);
    for (const auto& entry :
         {prefix + "=" + url, prefix + "_ADDR=" + address, prefix + "_PORT=" + number, prefix + "_PROTO=" + protocol})
      env.push_back(entry);
  }
}

}  // namespace

Result<LinkOnBridge> link_on_bridge(const ContainerDirectory& containers, const ContainerLink& link,
                                    const std::string& from) {
  const auto other = containers.find(link.container);
  if (!other) return Refusal{Errc::invalid, "could not get container for " + link.container};
  const std::string alias = link.typed.size() > link.container.size() + 1 ? link.alias : other->name;
  if (!other->running)
    return Refusal{Errc::conflict,
                   "Cannot link to a non running container: /" + other->name + " AS /" + from + "/" + alias};
  const std::string address = address_on_bridge(*other), name = variable_name(alias);
  LinkOnBridge out{address + "\t" + alias + " " + other->hostname, {}};
  if (alias != other->name) out.hosts_line += " " + other->name;
  out.env.push_back(name + "_NAME=/" + from + "/" + alias);
  add_ports(*other, name, address, out.env);
  for (const std::string& entry : other->task->spec().container().env())
    if (!entry.starts_with("HOME=") && !entry.starts_with("PATH=")) out.env.push_back(name + "_ENV_" + entry);
  return out;
}

}  // namespace skein
