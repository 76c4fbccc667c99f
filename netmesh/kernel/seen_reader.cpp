#include "netmesh/kernel/seen_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "actors/plan/network/swarm_networks.h"
#include "netmesh/kernel/ipsec.h"
#include "netmesh/kernel/ipvs.h"
#include "netmesh/kernel/kernel_handles.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/kernel/sysctl.h"
#include "netmesh/plan/bridge_networks.h"
#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/overlay_peers.h"
#include "netmesh/plan/subnet_choice.h"
#include "netmesh/relay/relay_socket.h"

namespace skein::mesh {
namespace {

constexpr char kFiltersBridged[] = "net.bridge.bridge-nf-call-iptables";

// Absent or unreadable: not in the map, so the planner sets it and the applier reports why that fails.
void read_sysctls(const std::vector<std::string>& keys, SeenNetns& space) {
  for (const std::string& key : keys) {
    if (!is_network_sysctl(key)) continue;
    if (const auto value = read_sysctl(key)) space.sysctls[key] = *value;
  }
}

// Only those that the layout may set: the kernel's time to find one grows with the number of namespaces.
std::vector<std::string> keys_of(const std::string& space, const WantedSandbox* sandbox, Balancer balancer,
                                 const std::string& ingress) {
  if (is_overlay_space(space) && space != overlay_space(ingress)) return {kFiltersBridged};
  std::vector<std::string> keys;
  const bool has_rules = sandbox == nullptr || has_names(*sandbox);
  if (sandbox == nullptr || std::ranges::count(sandbox->networks, ingress, &TaskNetwork::network_id) > 0)
    keys = {"net.ipv4.conf.all.rp_filter", "net.ipv4.conf.default.rp_filter"};
  if (has_rules && balancer == Balancer::ipvs) {
    keys.insert(keys.end(), {"net.ipv4.vs.conntrack", "net.ipv4.vs.expire_nodest_conn",
                             "net.ipv4.vs.expire_quiescent_template", "net.ipv4.vs.conn_reuse_mode"});
  }
  if (is_overlay_space(space)) {
    keys.insert(keys.end(), {"net.ipv4.ip_forward", kFiltersBridged, "net.ipv4.conf.all.send_redirects",
                             "net.ipv4.conf.default.send_redirects", "net.ipv4.ip_default_ttl"});
    for (const char* key : {"rp_filter", "send_redirects", "arp_notify"})
      keys.push_back(fmt::format("net.ipv4.conf.{}.{}", kOverlayBridge, key));
  }
  if (sandbox != nullptr) {
    for (const Label& setting : sandbox->sysctls) keys.push_back(setting.key());
    for (const auto& [key, value] : interface_sysctls(*sandbox)) keys.push_back(key);
  }
  return keys;
}

Result<void> read_table(const char* family, RuleSet& into) {
  auto nft = Nft::open(family);
  if (!nft) return nft.refusal();
  auto rules = nft->read();
  if (!rules) return rules.refusal();
  into = *std::move(rules);
  return {};
}

// True if no transaction has changed the tables of `before`. They are then moved to `space`.
bool keep_tables(Netlink& netfilter, SeenNetns& before, SeenNetns& space) {
  space.rules_generation = nftables_generation(netfilter);
  if (space.rules_generation == 0 || space.rules_generation != before.rules_generation) return false;
  static_cast<Tables&>(space) = std::exchange(static_cast<Tables&>(before), {});
  return true;
}

// The second table is that of frames in an overlay, that of IPv6 in a task.
Result<void> read_tables(Balancer balancer, bool frames, SeenNetns& before, SeenNetns& space) {
  auto netfilter = Netlink::open(NETLINK_NETFILTER);
  if (!netfilter) return netfilter.refusal();
  if (!keep_tables(*netfilter, before, space)) {
    if (auto read = read_table(kIpFamily, space.rules); !read) return read;
    auto second = frames ? read_table(kBridgeFamily, space.bridge_rules) : read_table(kIp6Family, space.rules6);
    if (!second) return second;
  }
  if (space.peers) space.services = std::move(before.services);
  if (balancer != Balancer::ipvs || space.peers) return {};
  auto ipvs = Ipvs::open();
  if (!ipvs) return ipvs.refusal();
  auto services = ipvs->read();
  if (!services) return services.refusal();
  space.services = *std::move(services);
  return {};
}

// `after_steps`: expect_peers() has noted what the steps did to the tasks' links.
bool keeps_peers(const SeenNetns& before, const SeenNetns& now, bool after_steps) {
  const auto has_links_of = [after_steps](const SeenNetns& space, const SeenNetns& other) {
    return std::ranges::all_of(other.links, [&](const auto& link) {
      if (after_steps && link.first.starts_with(kTaskLinkPrefix)) return true;
      const auto own = space.links.find(link.first);
      return own != space.links.end() && own->second == link.second && own->second.index == link.second.index;
    });
  };
  return before.peers && !before.is_expired && has_links_of(now, before) && has_links_of(before, now);
}

bool is_quickly_listed(const SeenNetns& overlay) {
  constexpr std::size_t kTasksMax = 500;  // about 15 ms
  std::size_t tasks = 0;
  if (overlay.peers)
    for (const auto& group : overlay.peers->groups) tasks += group->tasks.size();
  return tasks <= kTasksMax;
}

// Runs inside the space.
Result<void> read_inside(Links& inside, bool overlay, bool after_steps, const SeenNetns& before, SeenNetns& space) {
  auto links = inside.links();
  if (!links) return links.refusal();
  space.links = *std::move(links);
  auto routing = Routing::open();
  if (!routing) return routing.refusal();
  auto routes = routing->routes();
  if (!routes) return routes.refusal();
  space.routes = *std::move(routes);
  auto mark_rules = routing->mark_rules();
  if (!mark_rules) return mark_rules.refusal();
  space.mark_rules = *std::move(mark_rules);
  if (keeps_peers(before, space, after_steps)) {
    space.peers = before.peers;
  } else if (overlay) {
    auto neighbours = routing->neighbours();
    if (!neighbours) return neighbours.refusal();
    space.neighbours = *std::move(neighbours);
  }
  return {};
}

// An address on the loopback or on a dummy link is meant to be reached by other links.
std::map<std::string, Subnet> uplinks_of(const std::map<std::string, SeenLink>& links) {
  std::map<std::string, Subnet> uplinks;
  for (const auto& [name, link] : links) {
    if (name == "lo" || link.kind == "dummy") continue;
    for (const std::string& cidr : link.addresses)
      if (const auto subnet = network_of(cidr)) uplinks[cidr.substr(0, cidr.find('/'))] = *subnet;
  }
  return uplinks;
}

bool is_behind_nat(const WantedNetwork& wanted, const std::map<std::string, SeenLink>& links) {
  if (wanted.state == nullptr) return false;
  const auto own = std::ranges::find(wanted.state->nodes(), wanted.node_id, &MeshNode::id);
  if (own == wanted.state->nodes().end() || own->addr().starts_with("127.")) return false;
  const std::string begins = own->addr() + "/";
  for (const auto& [name, link] : links)
    for (const std::string& cidr : link.addresses)
      if (cidr.starts_with(begins)) return false;
  return true;
}

using VethEnds = std::set<std::pair<int, int>>;  // index inside, index outside

// Those that `before` has and `now` lacks.
void add_lost_veths(const SeenNetns& before, const SeenNetns& now, VethEnds& lost) {
  for (const auto& [name, link] : before.links)
    if (const auto kept = now.links.find(name); kept == now.links.end() || kept->second.index != link.index)
      lost.emplace(link.peer_index, link.index);
}

bool has_one_of(const SeenNetns& space, const VethEnds& lost) {
  return std::ranges::any_of(space.links, [&lost](const auto& each) {
    return lost.contains({each.second.index, each.second.peer_index});
  });
}

// A namespace always has a loopback link, so an empty list means that it has not been read.
bool may_be_on_lan(const SeenNetns& space) {
  return space.links.empty() || std::ranges::any_of(space.links, [](const auto& each) {
           return each.second.kind == "macvlan" || each.second.kind == "ipvlan";
         });
}

class Reading {
 public:
  // `touched`: the spaces in which steps have worked since the last reading.
  Reading(KernelHandles& handles, const WantedNetwork& wanted, const std::set<std::string>& touched)
      : handles_{handles}, wanted_{wanted}, touched_{touched} {
    for (const WantedSandbox& sandbox : wanted.sandboxes) tasks_.emplace(sandbox.task.str(), &sandbox);
    if (wanted.state == nullptr) return;
    for (const Network& network : wanted.state->networks())
      if (network.spec().ingress()) ingress_ = network.id();
  }

  // The node and the overlays first: the other ends of the tasks' links are there.
  Result<void> run(Seen& seen) {
    std::map<std::string, SeenNetns> known = std::exchange(seen.spaces, {});
    if (auto read = node(seen, known[kNodeSpace]); !read) return read;
    const auto listed = handles_.sandboxes.list();
    if (!listed) return listed.refusal();
    VethEnds lost;
    add_lost_veths(known[kNodeSpace], seen.spaces[kNodeSpace], lost);
    for (const auto& [name, before] : known)
      if (is_overlay_space(name) && !listed->contains(name)) add_lost_veths(before, {}, lost);
    std::set<std::string> changed;
    for (const auto& [name, bound] : *listed)
      if (!bound || !is_current(name, known[name], lost)) changed.insert(name);
    for (const std::string& name : overlays_of_tasks(*listed, changed)) {
      changed.insert(name);
      if (touched_.empty() && is_quickly_listed(known[name])) known[name].is_expired = true;
    }
    changed.insert(touched_.begin(), touched_.end());
    for (const auto& [name, bound] : *listed) {
      if (!is_overlay_space(name)) continue;
      SeenNetns& before = known[name];
      if (!changed.contains(name)) {
        seen.spaces[name] = std::move(before);
        continue;
      }
      const SeenNetns& now = seen.spaces[name] = space(name, bound, before);
      if (!now.read_error.empty()) return Refusal{Errc::fault, now.read_error};
      add_lost_veths(before, now, lost);
    }
    for (const auto& [name, bound] : *listed) {
      if (is_overlay_space(name)) continue;
      SeenNetns& before = known[name];
      const bool is_known = !changed.contains(name) && !before.is_expired && !has_one_of(before, lost);
      seen.spaces[name] = is_known ? std::move(before) : space(name, bound, before);
    }
    return {};
  }

 private:
  // The expiry of a task's namespace does not count here, because it is no reason to read its overlays.
  bool is_current(const std::string& name, const SeenNetns& before, const VethEnds& lost) const {
    if (is_overlay_space(name) && (before.is_expired || has_one_of(before, lost))) return false;
    return before.bound && before.read_error.empty() && before.read_for == needs_of(name);
  }

  // Those of new and changed tasks, which would fail to start if somebody has damaged the overlay since its reading.
  std::set<std::string> overlays_of_tasks(const std::map<std::string, bool>& listed,
                                          const std::set<std::string>& changed) const {
    std::set<std::string> overlays;
    for (const auto& [name, sandbox] : tasks_)
      if (changed.contains(name) || !listed.contains(name))
        for (const TaskNetwork& network : sandbox->networks) overlays.insert(overlay_space(network.network_id()));
    return overlays;
  }

  // All that decides what space() reads of a namespace, and a task's networks: a change of those must start from the
  // routes that the container has now.
  std::string needs_of(const std::string& name) const {
    const auto task = tasks_.find(name);
    if (task == tasks_.end()) return name == overlay_space(ingress_) ? "ingress" : "";
    return fmt::format("{} {} {}", has_names(*task->second), task->second->networks.size(),
                       fmt::join(keys_of(name, task->second, handles_.balancer, ingress_), " "));
  }

  SeenNetns space(const std::string& name, bool bound, SeenNetns& before) {
    SeenNetns space;
    space.bound = bound;
    space.read_for = needs_of(name);
    const auto task = tasks_.find(name);
    const WantedSandbox* sandbox = task == tasks_.end() ? nullptr : task->second;
    const bool overlay = is_overlay_space(name);
    if (!bound) return space;
    if (sandbox == nullptr && !overlay) {
      if (may_be_on_lan(before)) read_links_to_remove(name, space);
      return space;
    }
    const auto read = handles_.in(name, [&](Links& inside) {
      read_sysctls(keys_of(name, sandbox, handles_.balancer, ingress_), space);
      if (auto inner = read_inside(inside, overlay, touched_.contains(name), before, space); !inner) return inner;
      return overlay || has_names(*sandbox) ? read_tables(handles_.balancer, overlay, before, space) : Result<void>{};
    });
    if (read) return space;
    space.read_error = read.refusal().text;
    space.rules_generation = 0;
    return space;
  }

  // After a failure the namespace is still removed, and its links end with it.
  void read_links_to_remove(const std::string& name, SeenNetns& space) {
    (void)handles_.in(name, [&space](Links& inside) -> Result<void> {
      if (auto links = inside.links()) space.links = *std::move(links);
      return {};
    });
  }

  Result<void> list_node_tables(SeenNetns& space) {
    for (const auto& [table, into] :
         {std::pair{&handles_.nft_ip, &space.rules}, std::pair{&handles_.nft_ip6, &space.rules6},
          std::pair{&handles_.nft_bridge, &space.bridge_rules}}) {
      auto rules = table->read();
      if (!rules) return rules.refusal();
      *into = *std::move(rules);
    }
    return {};
  }

  Result<void> node(Seen& seen, SeenNetns& before) {
    SeenNetns space;
    auto links = handles_.links.links();
    if (!links) return links.refusal();
    seen.uplinks = uplinks_of(*links);
    seen.is_behind_nat = is_behind_nat(wanted_, *links);
    for (auto& [name, link] : *links) {
      if (is_our_link_name(name) || seen.memory.bridges.contains(name)) space.links.emplace(name, std::move(link));
    }
    std::vector<std::string> keys{"net.ipv4.ip_forward", "net.ipv6.conf.default.accept_ra"};
    std::set<std::string> bridges = seen.memory.bridges;
    bridges.emplace(kBridgeLink);
    for (const std::string& bridge : bridges) {
      keys.push_back(fmt::format("net.ipv4.conf.{}.route_localnet", bridge));
      keys.push_back(fmt::format("net.ipv6.conf.{}.accept_ra", bridge));
    }
    for (const char* family : {"ipv4", "ipv6"})
      for (const int n : {1, 2, 3}) keys.push_back(fmt::format("net.{}.neigh.default.gc_thresh{}", family, n));
    read_sysctls(keys, space);
    if (!keep_tables(handles_.netfilter, before, space))
      if (auto listed = list_node_tables(space); !listed) return listed;
    if (handles_.can_seal) {
      auto ipsec = Ipsec::open();
      if (!ipsec) return ipsec.refusal();
      auto sealing = ipsec->read();
      if (!sealing) return sealing.refusal();
      space.sealing = *std::move(sealing);
    }
    space.bound = true;
    seen.spaces[kNodeSpace] = std::move(space);
    return {};
  }

  KernelHandles& handles_;
  const WantedNetwork& wanted_;
  const std::set<std::string>& touched_;
  std::map<std::string, const WantedSandbox*> tasks_;
  std::string ingress_;  // the id of that network; empty: there is none
};

bool has_ports(const WantedNetwork& wanted) {
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    if (!sandbox.ports.empty()) return true;
  }
  return wanted.state != nullptr && !wanted.state->services().empty();
}

// A bridge gets its address together with its first container.
std::set<std::string> absent_addresses(const WantedNetwork& wanted) {
  std::set<std::string> absent;
  for (const WantedSandbox& sandbox : wanted.sandboxes)
    for (const PortConfig& port : sandbox.ports)
      if (!port.host_ip().empty()) absent.insert(port.host_ip());
  for (const Network& network : wanted.own)
    if (is_bridge(network))
      for (const IpamConfig& range : network.ipam()) absent.erase(range.gateway());
  std::erase_if(absent, has_address);
  return absent;
}

}  // namespace

Result<Seen> read_kernel(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory,
                         std::map<std::string, SeenNetns> known) {
  Seen seen;
  seen.spaces = std::move(known);
  seen.memory = memory;
  seen.can_seal = handles.can_seal;
  if (auto read = Reading{handles, wanted, {}}.run(seen); !read) return read.refusal();
  seen.filters_bridged = static_cast<bool>(read_sysctl(kFiltersBridged));
  const auto range = read_sysctl("net.ipv4.ip_local_port_range");
  if (!range) return range.refusal();
  std::istringstream{*range} >> seen.first_ephemeral >> seen.last_ephemeral;
  if (!has_ports(wanted)) return seen;
  auto listening = handles.listeners.read();
  if (!listening) return listening.refusal();
  seen.listening = *std::move(listening);
  seen.absent = absent_addresses(wanted);
  return seen;
}

void expect_rule_edits(const Plan& plan, bool is_certain, Seen& seen) {
  for (const Step& step : plan.steps) {
    if (const auto* made = std::get_if<MakeSpace>(&step)) {
      SeenNetns& space = seen.spaces[made->space];
      static_cast<Tables&>(space) = {};
      space.rules_generation = is_certain ? 1 : 0;  // the kernel begins with 1
    }
    const auto* edit = std::get_if<EditRules>(&step);
    if (edit == nullptr || !is_certain) continue;
    SeenNetns& space = seen.spaces[edit->space];
    if (space.rules_generation == 0) continue;
    ++space.rules_generation;
    RuleSet& second = edit->family == kIp6Family ? space.rules6 : space.bridge_rules;
    for (const RuleEdit& one : edit->edits) apply_edit(one, edit->family == kIpFamily ? space.rules : second);
  }
  for (const auto& [name, table] : plan.ip_tables)
    if (SeenNetns& space = seen.spaces[name]; is_certain && space.rules_generation != 0)
      static_cast<IpTable&>(space) = table;
}

Result<Seen> read_again(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory, Seen before,
                        const std::set<std::string>& spaces) {
  before.memory = memory;
  if (auto read = Reading{handles, wanted, spaces}.run(before); !read) return read.refusal();
  return before;
}

}  // namespace skein::mesh
