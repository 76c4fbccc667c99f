#include "netmesh/plan/memory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <nlohmann/json.hpp>
#include <optional>

#include "events/base/files.h"

namespace skein::mesh {
namespace {

using nlohmann::json;

std::optional<PortConfig::Protocol> protocol_of(const std::string& name) {
  for (const auto protocol : {PortConfig::TCP, PortConfig::UDP, PortConfig::SCTP}) {
    if (name == protocol_name(protocol)) return protocol;
  }
  return std::nullopt;
}

json to_json(const Allocation& allocation) {
  json out = json::object();
  if (!allocation.address.none()) out["address"] = allocation.address.text();
  if (!allocation.bridged.none()) out["bridged"] = allocation.bridged.text();
  for (const HostPort& port : allocation.host_ports) {
    json each = {{"protocol", protocol_name(port.published.protocol)},
                 {"published", port.published.number},
                 {"target", port.target}};
    if (!port.published.address.empty()) each["host_ip"] = port.published.address;
    out["host_ports"].push_back(std::move(each));
  }
  return out;
}

// None there: none. Throws nlohmann's exceptions on a wrong shape; decode_memory() catches them.
Result<Ipv4> address_at(const json& in, const char* key) {
  return in.contains(key) ? Ipv4::parse(in.at(key).get<std::string>()) : Ipv4{};
}

Result<Allocation> allocation_from(const json& in) {
  Allocation allocation;
  const auto address = address_at(in, "address");
  if (!address) return address.refusal();
  const auto bridged = address_at(in, "bridged");
  if (!bridged) return bridged.refusal();
  allocation.address = *address;
  allocation.bridged = *bridged;
  for (const json& port : in.value("host_ports", json::array())) {
    const auto protocol = protocol_of(port.at("protocol").get<std::string>());
    if (!protocol) return Refusal{Errc::invalid, "unknown protocol"};
    const PortKey published{*protocol, port.at("published").get<std::uint16_t>(), port.value("host_ip", std::string{})};
    allocation.host_ports.push_back({published, port.at("target").get<std::uint16_t>()});
  }
  return allocation;
}

Result<Memory> memory_from(const json& in) {
  Memory memory;
  if (in.contains("subnet")) {
    const auto subnet = Subnet::parse(in.at("subnet").get<std::string>());
    if (!subnet) return subnet.refusal();
    memory.subnet = *subnet;
  }
  if (in.contains("bridges")) memory.bridges = in.at("bridges").get<std::set<std::string>>();
  for (const auto& [task, entry] : in.at("tasks").items()) {
    auto allocation = allocation_from(entry);
    if (!allocation) return allocation.refusal();
    memory.allocations.emplace(TaskId{task}, *std::move(allocation));
  }
  return memory;
}

}  // namespace

std::string encode(const Memory& memory) {
  json out = {{"tasks", json::object()}};
  if (!memory.subnet.none()) out["subnet"] = memory.subnet.text();
  if (!memory.bridges.empty()) out["bridges"] = memory.bridges;
  for (const auto& [task, allocation] : memory.allocations) out["tasks"][task.str()] = to_json(allocation);
  return out.dump(1) + "\n";
}

Result<Memory> decode_memory(const std::string& text) {
  try {
    return memory_from(json::parse(text));
  } catch (const json::exception& e) {
    return Refusal{Errc::invalid, e.what()};
  }
}

Result<Memory> load_memory(const std::string& path) {
  const std::optional<std::string> content = read_file(path);
  if (!content && errno == ENOENT) return Memory{};
  if (!content) return Refusal{Errc::fault, fmt::format("cannot read {}", path)};
  auto memory = decode_memory(*content);
  if (!memory) return Refusal{Errc::fault, fmt::format("{} is damaged: {}", path, memory.refusal().text)};
  return memory;
}

Result<void> save_memory(const std::string& path, const Memory& memory) {
  return replace_file(path, encode(memory), Flush::content);
}

}  // namespace skein::mesh
