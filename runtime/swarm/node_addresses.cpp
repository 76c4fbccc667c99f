#include "runtime/swarm/node_addresses.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "events/base/text.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr const char* kEverywhere = "0.0.0.0";

Result<std::string> port_or(const std::string& typed, const std::string& otherwise) {
  if (typed.empty()) return otherwise;
  if (parse_number<std::uint16_t>(typed).value_or(0) == 0)
    return Refusal{Errc::invalid, "'" + typed + "' is not a port: it must be a number between 1 and 65535"};
  return typed;
}

// What a manager listens on: all addresses unless one is typed.
Result<HostPort> listening(const std::string& typed) {
  const HostPort wish = split_host_port(typed);
  Result<std::string> port = port_or(wish.port, kManagerPort);
  if (!port) return port.refusal();
  if (wish.host.empty()) return HostPort{kEverywhere, *port};
  Result<std::string> host = resolve_address(wish.host, AddressFor::listening);
  if (!host) return host.refusal();
  return HostPort{*host, *port};
}

Result<std::string> advertised(const std::string& host, const std::string& seen) {
  if (!seen.empty()) return seen;
  return host.empty() ? choose_address() : resolve_address(host, AddressFor::advertising);
}

// The address that the interface has in place of `address`; none: the machine still has that one, or it is not clear.
std::optional<std::string> successor_of(const std::string& address, const std::string& interface) {
  if (interface.empty() || is_first_address(address, interface) || !interface_of(address).empty()) return std::nullopt;
  return lasting_address(interface);
}

}  // namespace

Result<NodeFile> place_node(NodeFile file, const TypedAddresses& typed, const std::string& seen) {
  const Result<HostPort> listen = listening(typed.listen);
  if (!listen) return listen.refusal();
  const HostPort advertise = split_host_port(typed.advertise);
  Result<std::string> addr = advertised(advertise.host, seen);
  if (!addr) return addr.refusal();
  const Result<std::string> port = port_or(advertise.port, listen->port);
  if (!port) return port.refusal();
  Result<std::string> data_path =
      typed.data_path.empty() ? addr : resolve_address(typed.data_path, AddressFor::data_path);
  if (!data_path) return data_path.refusal();
  file.listen_addr = join_host_port(listen->host, listen->port);
  file.addr = *addr;
  file.interface = interface_of(*addr);
  file.manager_addr = join_host_port(*addr, *port);
  file.data_path_addr = *data_path;
  file.data_path_interface = *data_path == *addr ? "" : interface_of(*data_path);
  return file;
}

Result<NodeFile> move_node(NodeFile file, const TypedAddresses& typed) {
  TypedAddresses next = typed;
  if (!typed.advertise.empty()) file.is_behind_nat = false;
  if (next.listen.empty() || next.listen == join_host_port(kEverywhere, kManagerPort)) {
    const HostPort old = split_host_port(file.listen_addr);
    const bool moves = !typed.advertise.empty() && old.host == file.addr;
    next.listen = moves ? join_host_port(split_host_port(typed.advertise).host, old.port) : file.listen_addr;
  }
  if (next.advertise.empty()) next.advertise = file.manager_addr;
  if (next.data_path.empty() && file.data_path_addr != file.addr && !interface_of(file.data_path_addr).empty())
    next.data_path = file.data_path_addr;
  return place_node(std::move(file), next, {});
}

bool follow_interface(NodeFile& file) {
  const std::optional<std::string> data_path = successor_of(file.data_path_addr, file.data_path_interface);
  if (data_path) file.data_path_addr = *data_path;
  const std::optional<std::string> now = successor_of(file.addr, file.interface);
  if (!now) return data_path.has_value();
  const std::string before = std::exchange(file.addr, *now);
  if (file.data_path_addr == before) file.data_path_addr = *now;
  for (std::string* each : {&file.listen_addr, &file.manager_addr})
    if (const HostPort old = split_host_port(*each); old.host == before) *each = join_host_port(*now, old.port);
  return true;
}

}  // namespace skein
