#include "netmesh/plan/allocate.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/plan/network/swarm_networks.h"
#include "events/base/text.h"
#include "netmesh/plan/egress_overlap.h"
#include "netmesh/plan/interfaces.h"

namespace skein::mesh {
namespace {

bool is_port(std::uint32_t number) { return number >= 1 && number <= 65535; }

bool is_host(const PortConfig& port) { return port.publish_mode() == PortConfig::HOST; }

// A port of `docker run` has a range to choose from in place of a name: "8000-8010".
std::optional<std::pair<std::uint32_t, std::uint32_t>> choice_of(const PortConfig& port) {
  const std::string_view name = port.name();
  const std::size_t dash = name.find('-');
  if (dash == name.npos) return std::nullopt;
  const auto first = parse_number<std::uint32_t>(name.substr(0, dash)),
             last = parse_number<std::uint32_t>(name.substr(dash + 1));
  return first && last && is_port(*first) && is_port(*last) ? std::optional{std::pair{*first, *last}} : std::nullopt;
}

class Allocating {
 public:
  Allocating(const WantedTasks& wanted, const SwarmNetworks* state, const Subnet& subnet, const Seen& seen)
      : wanted_{wanted}, state_{state}, subnet_{subnet}, seen_{seen}, next_address_{subnet.base.value + 2} {
    result_.memory.subnet = subnet;
    if (state == nullptr) return;
    for (const MeshService& service : state->services())
      for (const PortConfig& port : service.ports())
        if (!is_host(port)) of_services_.insert(published_key(port));
  }

  Allocated run() {
    for (const auto& [task, sandbox] : wanted_) result_.memory.allocations[task];
    claim_addresses();
    claim_ports();
    return std::move(result_);
  }

 private:
  const Allocation* remembered(const TaskId& task) const {
    const auto found = seen_.memory.allocations.find(task);
    return found == seen_.memory.allocations.end() ? nullptr : &found->second;
  }

  void claim_addresses() {
    for (const auto& [task, allocation] : seen_.memory.allocations) taken_.insert(allocation.address);
    for (const auto& [task, sandbox] : wanted_) {
      if (sandbox->egress) keep_address(task);
    }
    for (const auto& [task, sandbox] : wanted_) {
      Ipv4& address = result_.memory.allocations[task].address;
      if (sandbox->egress && address.none()) address = free_address(task);
    }
  }

  void keep_address(const TaskId& task) {
    const Allocation* old = remembered(task);
    Ipv4& address = result_.memory.allocations[task].address;
    if (old != nullptr && is_usable(old->address)) {
      address = old->address;
    } else if (const Ipv4 shown = shown_by_kernel(task); is_usable(shown) && taken_.insert(shown).second) {
      address = shown;
    }
  }

  bool is_usable(Ipv4 address) const {
    return subnet_.contains(address) && address > subnet_.gateway() && address < subnet_.broadcast();
  }

  Ipv4 shown_by_kernel(const TaskId& task) const {
    const auto space = seen_.spaces.find(task.str());
    if (space == seen_.spaces.end()) return {};
    const auto leg = space->second.links.find(egress_leg(*wanted_.at(task)));
    if (leg == space->second.links.end() || leg->second.addresses.size() != 1) return {};
    const std::string& cidr = *leg->second.addresses.begin();
    const auto address = Ipv4::parse(cidr.substr(0, cidr.find('/')));
    return address ? *address : Ipv4{};
  }

  Ipv4 free_address(const TaskId& task) {
    if (const Ipv4 beside = address_beside_overlays(*wanted_.at(task), subnet_, taken_); !beside.none())
      return *taken_.insert(beside).first;
    while (next_address_ < subnet_.broadcast().value) {
      const Ipv4 candidate{next_address_++};
      if (taken_.insert(candidate).second) return candidate;
    }
    result_.problems.push_back(
        fmt::format("task {}: no available IPv4 addresses on this network's address pools: docker_gwbridge ({})",
                    task.str(), subnet_.text()));
    return {};
  }

  void claim_ports() {
    for (const auto& [task, sandbox] : wanted_)
      if (is_standalone(*sandbox)) keep_ports(task, *sandbox);
    for (const auto& [task, sandbox] : wanted_) {
      for (const PortConfig& port : sandbox->ports) {
        if (is_host(port) || !is_port(port.published_port())) continue;
        const PortKey key = published_key(port);
        const bool is_served = sandbox->serving && (state_ == nullptr || met_by(of_services_, key) != nullptr);
        (is_served ? claimed_ : reserved_).insert(key);
      }
    }
    for (const auto& [task, sandbox] : wanted_)
      if (!is_standalone(*sandbox)) keep_ports(task, *sandbox);
    for (const auto& [task, sandbox] : wanted_) add_ports(task, *sandbox);
  }

  // Of the remembered grants those that still answer to a wanted port.
  void keep_ports(const TaskId& task, const WantedSandbox& sandbox) {
    const Allocation* old = remembered(task);
    if (old == nullptr) return;
    for (const PortConfig& port : granted_ports(sandbox, *old)) {
      if (const PortKey key = published_key(port); take(key)) grant(task, key, port);
    }
  }

  void add_ports(const TaskId& task, const WantedSandbox& sandbox) {
    const auto have = granted_ports(sandbox, result_.memory.allocations[task]);
    std::size_t next_have = 0;
    for (const PortConfig& port : sandbox.ports) {
      if (!is_host(port) || !is_port(port.target_port()) || port.published_port() > 65535) continue;
      if (next_have < have.size() && answers(have[next_have], port)) {
        ++next_have;
        continue;
      }
      add_port(task, port);
    }
    auto& ports = result_.memory.allocations[task].host_ports;
    std::sort(ports.begin(), ports.end());
  }

  static bool answers(const PortConfig& granted, const PortConfig& wanted) {
    return granted.protocol() == wanted.protocol() && granted.target_port() == wanted.target_port() &&
           granted.host_ip() == wanted.host_ip() &&
           (wanted.published_port() == 0 || wanted.published_port() == granted.published_port());
  }

  bool is_of_routing_mesh(const PortKey& key) const {
    return met_by(of_services_, key) != nullptr || met_by(reserved_, key) != nullptr;
  }

  void add_port(const TaskId& task, const PortConfig& port) {
    // The leader has checked the fixed ports of services, with a state that may be newer than this node's.
    if (is_standalone(*wanted_.at(task)) && is_of_routing_mesh(published_key(port)))
      claimed_.insert(published_key(port));
    if (const auto key = choose(port)) return grant(task, *key, port);
    const std::string why = why_not(port);
    result_.problems.push_back(fmt::format("task {}: {}", task.str(), why));
    result_.refused.emplace(task, publishing_failed(*wanted_.at(task), why));
  }

  std::optional<PortKey> choose(const PortConfig& port) {
    if (is_impossible(port)) return std::nullopt;
    return port.published_port() == 0 ? free_port(port) : claim(published_key(port));
  }

  bool is_impossible(const PortConfig& port) const {
    return seen_.absent.contains(port.host_ip()) || is_sctp_by_ipv6(port);
  }

  // Neither nftables' rules nor the relay serve it.
  static bool is_sctp_by_ipv6(const PortConfig& port) {
    return port.protocol() == PortConfig::SCTP && !has_ipv4(published_key(port));
  }

  static std::string listen_error(const PortKey& key, const std::string& where, bool by_ipv6, const char* why) {
    return fmt::format("listen {}{} {}: bind: {}", protocol_name(key.protocol), by_ipv6 ? 6 : 4,
                       with_port(where, key.number), why);
  }

  std::string why_not(const PortConfig& port) const {
    const PortKey key = published_key(port);
    if (seen_.absent.contains(key.address))
      return listen_error(key, key.address, !has_ipv4(key), "cannot assign requested address");
    if (is_sctp_by_ipv6(port)) return "SCTP ports can be published on IPv4 addresses only";
    if (port.published_port() == 0) return "all ports are allocated";
    if (met_by(claimed_, key) != nullptr) {
      const std::string where = with_port(key.address.empty() ? kAllIpv4 : key.address, key.number);
      return fmt::format("Bind for {} failed: port is already allocated", where);
    }
    const PortKey* program = met_by(seen_.listening, key);
    const bool by_ipv6 = program != nullptr && !has_ipv4(*program);
    const std::string where = !key.address.empty() ? key.address : by_ipv6 ? kAllIpv6 : kAllIpv4;
    return listen_error(key, where, by_ipv6 || !has_ipv4(key), "address already in use");
  }

  // False: another one has it.
  bool take(const PortKey& key) { return met_by(claimed_, key) == nullptr && claimed_.insert(key).second; }

  std::optional<PortKey> claim(const PortKey& key) {
    if (met_by(seen_.listening, key) != nullptr || !take(key)) return std::nullopt;
    return key;
  }

  std::optional<PortKey> free_port(const PortConfig& port) {
    PortKey key = published_key(port);
    const auto [first, last] =
        choice_of(port).value_or(std::pair<std::uint32_t, std::uint32_t>{seen_.first_ephemeral, seen_.last_ephemeral});
    key.number = static_cast<std::uint16_t>(first);
    for (std::uint32_t& number = searched_.try_emplace(key, first).first->second; number <= last; ++number) {
      key.number = static_cast<std::uint16_t>(number);
      if (met_by(claimed_, key) != nullptr || is_of_routing_mesh(key)) continue;
      if (const auto free = claim(key)) return free;
    }
    return std::nullopt;
  }

  void grant(const TaskId& task, const PortKey& key, const PortConfig& port) {
    result_.memory.allocations[task].host_ports.push_back({key, static_cast<std::uint16_t>(port.target_port())});
  }

  const WantedTasks& wanted_;
  const SwarmNetworks* state_;
  const Subnet& subnet_;
  const Seen& seen_;
  std::uint32_t next_address_;
  std::set<Ipv4> taken_;
  std::set<PortKey> claimed_;
  std::set<PortKey> of_services_;              // in the routing mesh
  std::map<PortKey, std::uint32_t> searched_;  // by the first port of a range: the next number to try
  // Ports of the routing mesh that a local task has in its spec but does not serve. An update or a removal may have
  // released them, so a service's fixed host-mode port may take them.
  std::set<PortKey> reserved_;
  Allocated result_;
};

// Where the node had no IPv6, a port for all addresses was reported as one for all of IPv4.
bool is_granted_on(const std::string& address, const HostPort& grant) {
  return grant.published.address == address || (address == kAllIpv4 && grant.published.address.empty());
}

using GrantsByTarget = std::multimap<std::uint32_t, HostPort>;

// Takes a matching grant out of `grants`: a fixed port by its number, a free one by its target.
std::optional<HostPort> take_grant(GrantsByTarget& grants, const PortConfig& port) {
  const auto fits = [&](const HostPort& grant) {
    return grant.published.protocol == port.protocol() && is_granted_on(port.host_ip(), grant) &&
           (port.published_port() == 0 || grant.published.number == port.published_port());
  };
  for (auto [at, end] = grants.equal_range(port.target_port()); at != end; ++at)
    if (fits(at->second)) return grants.extract(at).mapped();
  return std::nullopt;
}

// Ports of local tasks, for a node that has not heard of the swarm's networks yet.
void add_local_ports(BackendsByPort& table, const WantedSandbox& sandbox, Ipv4 address, const ContainersByPort& held,
                     std::vector<std::string>& problems) {
  for (const PortConfig& port : sandbox.ports) {
    if (is_host(port) || held.contains(published_key(port))) continue;
    if (!is_port(port.published_port()) || !is_port(port.target_port())) {
      problems.push_back(fmt::format("task {}: invalid published port {} -> {}", sandbox.task.str(),
                                     port.published_port(), port.target_port()));
      continue;
    }
    auto& backends = table[published_key(port)];
    if (sandbox.serving && !address.none())
      backends.push_back({address, static_cast<std::uint16_t>(port.target_port())});
  }
}

}  // namespace

Allocated allocate(const WantedTasks& wanted, const SwarmNetworks* state, const Subnet& subnet, const Seen& seen) {
  return Allocating{wanted, state, subnet, seen}.run();
}

const MeshService* publisher_of(const SwarmNetworks* state, const PortKey& port) {
  if (state == nullptr) return nullptr;
  for (const MeshService& service : state->services())
    for (const PortConfig& each : service.ports())
      if (!is_host(each) && has_same_number(published_key(each), port)) return &service;
  return nullptr;
}

std::string publishing_failed(const WantedSandbox& sandbox, const std::string& why) {
  const std::string& name = sandbox.names.empty() ? sandbox.task.str() : sandbox.names.front();
  return fmt::format("driver failed programming external connectivity on endpoint {}: {}", name, why);
}

std::vector<PortConfig> granted_ports(const WantedSandbox& sandbox, const Allocation& allocation) {
  GrantsByTarget grants;
  for (const HostPort& grant : allocation.host_ports) grants.emplace_hint(grants.end(), grant.target, grant);
  std::vector<std::optional<HostPort>> given(sandbox.ports.size());
  // Fixed numbers first, or a port published as 0 could take the grant of one that names it.
  for (const bool fixed : {true, false}) {
    for (std::size_t i = 0; i < sandbox.ports.size(); ++i) {
      const PortConfig& port = sandbox.ports[i];
      if (is_host(port) && (port.published_port() != 0) == fixed) given[i] = take_grant(grants, port);
    }
  }
  std::vector<PortConfig> ports;
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (!given[i]) continue;
    ports.push_back(sandbox.ports[i]);
    ports.back().set_published_port(given[i]->published.number);
  }
  return ports;
}

std::string egress_leg(const WantedSandbox& sandbox) { return interface_name(sandbox, sandbox.networks.size()); }

ContainersByPort standalone_ports(const WantedTasks& wanted, const Memory& memory) {
  ContainersByPort held;
  for (const auto& [task, sandbox] : wanted) {
    if (!is_standalone(*sandbox) || sandbox->ports.empty()) continue;
    for (const HostPort& port : memory.allocations.at(task).host_ports)
      held[{port.published.protocol, port.published.number}] = sandbox->names.front();
  }
  return held;
}

BackendsByPort port_table(const WantedTasks& wanted, const Memory& memory, bool local_ingress,
                          std::vector<std::string>& problems) {
  const ContainersByPort held = standalone_ports(wanted, memory);
  BackendsByPort table;
  for (const auto& [task, sandbox] : wanted) {
    const Allocation& allocation = memory.allocations.at(task);
    const Ipv4 address = allocation.outside();
    const auto needs_bridge = [&](const PortConfig& port) {
      return local_ingress || port.publish_mode() == PortConfig::HOST;
    };
    if (!sandbox->egress && address.none() && std::ranges::any_of(sandbox->ports, needs_bridge)) {
      problems.push_back(fmt::format(
          "task {}: its published ports stay closed: it has no interface on docker_gwbridge, as on internal networks",
          task.str()));
    }
    if (local_ingress) add_local_ports(table, *sandbox, allocation.address, held, problems);
    for (const HostPort& port : allocation.host_ports) {
      auto& backends = table[port.published];
      if (sandbox->serving && !address.none()) backends.push_back({address, port.target});
    }
  }
  for (auto& [port, backends] : table) {
    std::sort(backends.begin(), backends.end());
    backends.erase(std::unique(backends.begin(), backends.end()), backends.end());
  }
  return table;
}

}  // namespace skein::mesh
