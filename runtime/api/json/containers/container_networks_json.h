// A container's networks and ports as Docker shows them: NetworkSettings of `inspect`, Ports and Networks of `ps`.
// Pure.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "runtime/api/json/json_out.h"
#include "runtime/containers/container_directory.h"

namespace skein {

struct KnownNetwork {
  std::string name;
  std::string shown_id;  // empty: the id that the container has
  std::string gateway, ipv6_gateway;
};
using NetworkNames = std::map<std::string, KnownNetwork>;  // by id; a network that is not in it is shown by its id

// The value of `docker run --network`: "bridge" if there was none, and another container's network by id. Of tasks:
// "default".
std::string network_mode(const ContainerRecord& container, const NetworkNames& names);
Json container_networks(const ContainerRecord& container, const NetworkNames& names);  // by name
Json network_settings(const ContainerRecord& container, const NetworkNames& names);
std::string endpoint_id(const std::string& container_id, const std::string& network_id);
Json container_ports(const ContainerRecord& container);                    // in `ps`
std::vector<std::string> exposed_ports(const ContainerRecord& container);  // "80/tcp"; with those of its image
inline constexpr char kGatewayBridgeName[] = "docker_gwbridge";
bool is_only_on_gateway_bridge(const ContainerRecord& container);  // REQUIRES container.task
// For example, a task whose overlays are all internal. No port of the node leads to it.
bool is_task_without_bridge(const ContainerRecord& container);  // REQUIRES container.task

// The MAC address 02:42 and the octets of an IPv4 address, with or without a prefix length. Interfaces of containers
// have it by default. Empty: `address` is not an IPv4 address.
std::string mac_address(const std::string& address);

}  // namespace skein
