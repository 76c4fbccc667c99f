#include "runtime/node/daemon_networks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "events/domain/ip_prefix.h"
#include "netmesh/dns/dns_forwarder.h"
#include "netmesh/kernel/egress_subnet.h"
#include "netmesh/plan/subnet_choice.h"
#include "runtime/containers/networks/host_programs.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/node/config/network_settings.h"
#include "runtime/node/daemon_files.h"

namespace skein {
namespace {

bool has_processes_on_bridge(const ContainerDirectory& containers) {
  const std::vector<ContainerRecord> all = containers.list();
  return std::any_of(all.begin(), all.end(),
                     [](const ContainerRecord& one) { return one.prepared && is_on(*one.task, kBridgeNetwork); });
}

// A bridge in the subnet of a DNS server would make that server unreachable for the whole node.
// An empty pool stands for `usual`. A pool is not changed if no subnet would remain.
std::vector<std::string> without_resolver_subnets(const std::vector<std::string>& pool,
                                                  const std::vector<std::string>& usual) {
  std::vector<std::string> left = pool.empty() ? usual : pool;
  const std::size_t size_before = left.size();
  for (const char* file : {"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"})
    for (const std::string& server : mesh::node_resolvers(file))
      if (const auto address = IpPrefix::parse_address(server))
        std::erase_if(left, [&](const std::string& text) {
          const auto subnet = IpPrefix::parse(text);
          return subnet && subnet->contains(*address);
        });
  return left.empty() || left.size() == size_before ? pool : left;
}

bool overlaps_bridge(const NetworkSpec& bridge, const std::string& cidr) {
  const auto subnet = IpPrefix::parse(cidr);
  return subnet && std::ranges::any_of(bridge.ipam(), [&](const IpamConfig& config) {
           const auto own = IpPrefix::parse(config.subnet());
           return own && own->overlaps(*subnet);
         });
}

// The subnets that docker_gwbridge may use. The pool's first one is reserved for the default bridge, as in Docker.
// So is the subnet of --bip, even while running containers postpone that setting.
std::vector<std::string> egress_pool(const std::vector<std::string>& pool, const NetworkSpec& bridge) {
  std::vector<std::string> all{pool.begin() + (pool.size() > 1 ? 1 : 0), pool.end()};
  if (all.empty()) all = mesh::default_bridge_pool();
  std::vector<std::string> left = all;
  std::erase_if(left, [&](const std::string& cidr) { return overlaps_bridge(bridge, cidr); });
  return without_resolver_subnets(left.empty() ? all : left, {});
}

}  // namespace

Result<DaemonNetworks> open_daemon_networks(const DaemonConfig& config, const std::string& id,
                                            const ContainerDirectory& containers, const Clock& clock) {
  const Result<std::string> resolvers = resolvers_file(config);
  if (!resolvers) return resolvers.refusal();
  Result<std::vector<std::string>> pool = subnet_pool(config);
  if (!pool) return pool.refusal();
  Result<NetworkSpec> bridge = default_bridge(config);
  if (!bridge) return bridge.refusal();
  const std::vector<std::string> others = egress_pool(*pool, *bridge);
  std::vector<std::string> usual = mesh::default_bridge_pool();
  if (config.bridge_address.empty() && config.fixed_cidr.empty()) usual.insert(usual.begin(), "172.17.0.0/16");
  Result<std::unique_ptr<KernelPlane>> plane =
      KernelPlane::open({config.exec_root, config.data_root, others, config.balancer, *resolvers, config.allows_routing,
                         run_host_program, start_network_proxy, std::chrono::seconds{10}});
  if (!plane) return plane.refusal();
  NodeNetworks::Parts parts{config.data_root + "/node-networks.pb", id,
                            [kernel = plane->get()] { return kernel->used_subnets(); }, clock};
  parts.bridge = *bridge;
  parts.subnet_pool = without_resolver_subnets(*pool, usual);
  parts.yielding_subnet = [egress = (*plane)->egress_subnet()](const std::vector<std::string>& wanted) {
    return egress->can_make_room(wanted) ? egress->get().text() : "";
  };
  parts.routed_subnets = KernelPlane::routed_subnets;
  parts.bridge_is_used = has_processes_on_bridge(containers);
  Result<std::unique_ptr<NodeNetworks>> networks = NodeNetworks::open(std::move(parts));
  if (const std::string egress = (*plane)->egress_subnet()->get().text(); !networks && overlaps_bridge(*bridge, egress))
    return invalid(networks.refusal().text + ": --bip or --fixed-cidr overlaps " + egress +
                   " of docker_gwbridge, which keeps its subnet while the node is in a swarm");
  if (!networks) return networks.refusal();
  return DaemonNetworks{std::move(*plane), std::move(*networks)};
}

std::function<std::string()> gateway_of_tasks(const DaemonConfig& config, const KernelPlane& plane) {
  return [typed = config.host_gateway, egress = plane.egress_subnet()] {
    return typed.empty() ? egress->get().gateway().text() : typed;
  };
}

}  // namespace skein
