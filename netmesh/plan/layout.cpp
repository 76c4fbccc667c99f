#include "netmesh/plan/layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "events/base/route_port.h"
#include "netmesh/plan/egress_overlap.h"
#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"
#include "netmesh/plan/relayed_ports.h"
#include "netmesh/plan/rules/overlay_rules.h"
#include "netmesh/plan/rules/tunnel_rules.h"
#include "netmesh/plan/sysctl_name.h"
#include "netmesh/plan/taken_ports.h"
#include "netmesh/plan/transport_problem.h"

namespace skein::mesh {
namespace {

constexpr std::uint32_t kWayBackTable = 1;
constexpr std::uint32_t kOtherNodesTable = 2;
constexpr std::uint32_t kDefaultPort = 4789;

// As Docker's. The kernel's own last one is 1024.
constexpr std::pair<const char*, long> kNeighbourLimits[] = {
    {"gc_thresh1", 8192}, {"gc_thresh2", 49152}, {"gc_thresh3", 65536}};

Link bridge_port(const char* bridge, std::uint32_t mtu, PortMode mode) {
  Link link;
  link.kind = "veth";
  link.mtu = mtu;
  link.master = bridge;
  link.port = mode;
  return link;
}

Link inside_end(Ipv4 address, const Subnet& subnet, std::uint32_t mtu) {
  Link link;
  link.kind = "veth";
  link.mac = mac_of(address);
  link.mtu = mtu;
  link.addresses = {subnet.with(address)};
  return link;
}

class LayingOut {
 public:
  LayingOut(const WantedNetwork& wanted, const NetworkIndex& index, const WantedTasks& tasks, const Memory& memory,
            const KernelFacts& facts)
      : wanted_{wanted}, tasks_{tasks}, memory_{memory}, facts_{facts}, index_{index} {
    layout_.problems = index_.problems;
  }

  Layout run() {
    for (const auto& [id, overlay] : index_.overlays)
      is_possible(overlay) ? balance(id, overlay) : refuse_encrypted(id, overlay);
    node();
    for (const auto& [id, overlay] : index_.overlays)
      if (is_possible(overlay)) overlay_space_of(id, overlay);
    for (const auto& [task, sandbox] : tasks_) space_of(*sandbox);
    return std::move(layout_);
  }

 private:
  bool is_possible(const Overlay& overlay) const { return facts_.can_seal || !overlay.uses_ipsec; }

  void refuse_encrypted(const std::string& id, const Overlay& overlay) {
    impossible_[id] =
        fmt::format("network {}: encrypted overlays need IPsec (ESP with AES-GCM), which this kernel does not support",
                    overlay.network->spec().name());
    layout_.problems.push_back(impossible_[id]);
  }

  // `group` may be null.
  static Weights backends(const TaskGroup* group, std::uint16_t port) {
    Weights out;
    if (group == nullptr) return out;
    for (const OverlayTask& task : group->tasks) out.emplace_hint(out.end(), Backend{task.address, port}, task.serves);
    return out;
  }

  static std::vector<Backend> serving_backends(const TaskGroup* group, std::uint16_t port) {
    std::vector<Backend> out;
    if (group == nullptr) return out;
    out.reserve(group->tasks.size());
    for (const OverlayTask& task : group->tasks)
      if (task.serves) out.push_back({task.address, port});
    return out;
  }

  void publish(const Overlay& overlay, const MeshService& service) {
    const TaskGroup* group = overlay.tasks->group_of(service.id());
    has_routes_ |= service.routed();
    std::map<PortKey, std::uint16_t> targets;
    for (const PortConfig& port : service.ports()) {
      if (port.publish_mode() != PortConfig::INGRESS) continue;
      const PortKey key{port.protocol(), static_cast<std::uint16_t>(port.published_port())};
      ingress_ports_[key] = group;
      targets[key] = static_cast<std::uint16_t>(port.target_port());
    }
    if (group == nullptr || !group->has_local) return;
    for (const OverlayTask& task : group->tasks) {
      if (!task.local) continue;
      const std::string id{task.task->id()};
      own_ports_[id] = targets;
      if (service.routed()) route_port_masks_[id] = route_port_mask(service.id());
    }
  }

  void balance(const std::string& id, const Overlay& overlay) {
    if (overlay.network->spec().ingress()) {
      for (const MeshService& service : wanted_.state->services()) publish(overlay, service);
    } else {
      for (const MeshService* service : overlay.members)
        for (const VirtualIp& vip : service->virtual_ips())
          if (const Ipv4 address = vip.network_id() == id ? address_in(vip.addr()) : Ipv4{}; !address.none())
            vips_[id][address] = backends(overlay.tasks->group_of(service->id()), 0);
    }
    if (!index_.sixes.empty()) layout_.vips6[overlay_space(id)] = index_.in_ipv6(vips_[id]);
  }

  Ipv4 egress_address(const std::string& space) const {
    const auto found = memory_.allocations.find(TaskId{space});
    return found == memory_.allocations.end() ? Ipv4{} : found->second.address;
  }

  void node() {
    Netns& space = layout_.spaces[kNodeSpace];
    std::vector<BridgeNetwork> bridges{gateway_bridge(facts_.subnet)};
    for (const auto& [id, network] : facts_.networks)
      if (network.is_bridge()) bridges.push_back(network);
    for (const BridgeNetwork& bridge : bridges) add_bridge(bridge, space);
    ignore_router_advertisements(bridges, space);
    const Overlay* ingress = index_.ingress();
    if (ingress != nullptr && !is_possible(*ingress)) ingress = nullptr;
    BackendsByPort ports = port_table(tasks_, memory_, ingress == nullptr, layout_.problems);
    const Ipv4 entry = ingress == nullptr ? Ipv4{} : egress_address(overlay_space(ingress->network->id()));
    if (ingress != nullptr) {
      const ContainersByPort held = standalone_ports(tasks_, memory_);
      for (const auto& [port, group] : ingress_ports_) {
        if (const auto holder = held.find(port); holder != held.end()) {
          layout_.problems.push_back(
              fmt::format("published port {} of service {}: container {} has it on this node, until it stops",
                          text(port), publisher_of(wanted_.state.get(), port)->name(), holder->second));
          continue;
        }
        const bool reachable =
            !entry.none() && group != nullptr && std::ranges::any_of(group->tasks, &OverlayTask::serves);
        ports[port] = reachable ? std::vector{Backend{entry, port.number}} : std::vector<Backend>{};
        layout_.mesh_ports.insert(port);
      }
    }
    leave_taken_ports(facts_.taken, memory_, ports, layout_.problems);
    raise_neighbour_limits(space);
    layout_.relayed = relayed_ports(ports);
    space.rules = node_rules(bridges, ports, {vxlan_port(false), vxlan_port(true)});
    if (!entry.none()) drop_late_answers(space.rules, entry);
    if (facts_.transit != Transit::allowed) keep_ports_on_their_links(space.rules, bridges, ports, facts_.uplinks);
    if (facts_.transit == Transit::dropped_by_own_table) drop_transit(space.rules, bridges);
    add_tunnel_rules(space.rules, index_.ends, data_path());
    space.rules6 = node_rules6(bridges);
    space.bridge_rules = isolation_rules();
    space.sealing = sealing();
  }

  // Otherwise a container could become the node's IPv6 router (CVE-2020-13401). A link with a small MTU has no IPv6.
  void ignore_router_advertisements(const std::vector<BridgeNetwork>& bridges, Netns& space) const {
    if (!facts_.sysctls.contains("net.ipv6.conf.default.accept_ra")) return;
    for (const BridgeNetwork& bridge : bridges)
      if (bridge.mtu >= kLeastIpv6Mtu) space.sysctls[fmt::format("net.ipv6.conf.{}.accept_ra", bridge.link)] = "0";
  }

  // What tasks know of their neighbours counts against the node's limits. They are only in the first namespace of a
  // machine, and an operator's higher ones stay.
  void raise_neighbour_limits(Netns& space) const {
    for (const char* family : {"ipv4", "ipv6"}) {
      for (const auto& [limit, least] : kNeighbourLimits) {
        const std::string key = fmt::format("net.{}.neigh.default.{}", family, limit);
        const auto now = facts_.sysctls.find(key);
        if (now != facts_.sysctls.end() && std::stol(now->second) < least) space.sysctls[key] = std::to_string(least);
      }
    }
  }

  Sealing sealing() const {
    bool any = false;
    std::set<Ipv4> others;
    for (const auto& [id, overlay] : index_.overlays) {
      if (!overlay.uses_ipsec || !is_possible(overlay)) continue;
      any = true;
      for (const auto& [service, group] : overlay.tasks->groups())
        for (const OverlayTask& task : group->tasks)
          if (!task.local) others.insert(task.node);
    }
    return any ? sealing_with(others, index_.node, *wanted_.state, vxlan_port(true)) : Sealing{};
  }

  std::uint16_t vxlan_port(bool encrypted) const {
    const std::uint32_t port = wanted_.state == nullptr ? 0 : wanted_.state->data_path_port();
    const auto plain = static_cast<std::uint16_t>(port == 0 ? kDefaultPort : port);
    return encrypted ? sealed_port(plain) : plain;
  }

  DataPath data_path() const {
    DataPath path{vxlan_port(false), vxlan_port(true)};
    for (const auto& [id, overlay] : index_.overlays)
      (overlay.encrypted ? path.encrypted : path.plain).insert(overlay.network->vni());
    return path;
  }

  // None: that of the route, which is the tunnel address for packets in the tunnel.
  Ipv4 vxlan_source(const Overlay& overlay) const {
    const OverlayEnds& ends = index_.ends;
    const bool is_inside =
        overlay.encrypted ? ends.is_decided : !ends.is_one_lan && (ends.sends_plain_inside || ends.plain.empty());
    return is_inside || facts_.is_behind_nat ? Ipv4{} : ends.address;
  }

  // A leg on docker_gwbridge, and the way out over it.
  void add_egress(Netns& space, const std::string& name, const std::string& inside) {
    const Ipv4 address = egress_address(name);
    if (address.none()) return;
    const std::string outside = task_link_name(name);
    layout_.spaces[kNodeSpace].links[outside] = bridge_port(kBridgeLink, 1500, {true, true, true});
    space.links[inside] = inside_end(address, facts_.subnet, 1500);
    space.routes.insert({{}, facts_.subnet.gateway(), inside});
    layout_.legs.push_back({name, inside, kNodeSpace, outside});
  }

  void overlay_space_of(const std::string& id, const Overlay& overlay) {
    Netns& space = layout_.spaces[overlay_space(id)];
    Link& bridge = space.links[kOverlayBridge];
    bridge.kind = "bridge";
    bridge.mac = router_mac(index_.node);
    bridge.mtu = overlay.mtu;
    for (const OverlaySubnet& one : overlay.subnets) bridge.addresses.insert(one.subnet.with(one.gateway));
    Link& vxlan = space.links[kOverlayVxlan];
    vxlan = bridge_port(kOverlayBridge, overlay.mtu, {false, true, false});
    vxlan.kind = "vxlan";
    vxlan.vxlan = Vxlan{overlay.network->vni(), vxlan_port(overlay.encrypted), vxlan_source(overlay)};
    if (facts_.filters_bridged) space.sysctls["net.bridge.bridge-nf-call-iptables"] = "0";
    const OverlayPeers& peers = layout_.peers[overlay_space(id)] = peers_of(overlay, index_);
    if (peers.is_ingress) add_ingress(space, overlay, peers.routers);
  }

  void add_ingress(Netns& space, const Overlay& overlay, const std::vector<Ipv4>& others) {
    for (const char* who : {"all", "default", kOverlayBridge}) {
      // Clients' addresses come in by ways by which they would not be answered.
      space.sysctls[fmt::format("net.ipv4.conf.{}.rp_filter", who)] = "0";
      space.sysctls[fmt::format("net.ipv4.conf.{}.send_redirects", who)] = "0";
    }
    space.sysctls["net.ipv4.ip_forward"] = "1";
    // The bridge's MAC address changes with the node's address. Tasks would send their answers to the old one.
    space.sysctls[fmt::format("net.ipv4.conf.{}.arp_notify", kOverlayBridge)] = "1";
    add_egress(space, overlay_space(overlay.network->id()), kIngressLink);
    space.routes.insert({{}, facts_.subnet.gateway(), kIngressLink, kWayBackTable});
    space.routes.insert({{}, kAnyRouter, kOverlayBridge, kOtherNodesTable, true});
    space.mark_rules = {{100, kByThisNodeMark, false, kWayBackTable}, {101, 0, true, kOtherNodesTable}};
    space.rules = ingress_rules(others, facts_.balancer);
    if (facts_.balancer == Balancer::nftables) {
      const auto ports = std::make_shared<BackendsByPort>();
      for (const auto& [port, group] : ingress_ports_)
        ports->emplace_hint(ports->end(), port, serving_backends(group, port.number));
      space.ingress_ports = ports;
    }
    if (facts_.uses_zones) separate_entry_nodes(space.rules, facts_.balancer);
    space.bridge_rules = ingress_frame_rules(others);
    if (facts_.balancer == Balancer::ipvs) add_services(space);
    if (has_routes_) add_entry(space);
  }

  // The proxy of routes runs here. All nodes have the gateway's address, so it connects from the node's own.
  void add_entry(Netns& space) const {
    guard_routes(space.rules, space.bridge_rules);
    space.sysctls["net.ipv4.ip_default_ttl"] = std::to_string(kProxyTtl);
    for (const MeshNode& node : wanted_.state->nodes())
      if (const Ipv4 own = address_in(node.ingress_address()); node.id() == wanted_.node_id && !own.none())
        space.links[kOverlayBridge].addresses.insert(own.text() + "/32");
  }

  void add_services(Netns& space) {
    const Ipv4 entry =
        space.links.contains(kIngressLink) ? address_in(*space.links.at(kIngressLink).addresses.begin()) : Ipv4{};
    for (const auto& [port, group] : ingress_ports_) {
      if (!entry.none()) space.services[{0, entry, port}] = backends(group, port.number);
    }
    set_up_ipvs(space);
  }

  void space_of(const WantedSandbox& sandbox) {
    const std::string& name = sandbox.task.str();
    Netns& space = layout_.spaces[name];
    SandboxRules rules;
    rules.egress_address = egress_address(name);
    const TaskNetwork* outward = way_out(sandbox, facts_.networks);
    rules.outward_address = outward != nullptr ? address_in(outward->addresses(0)) : rules.egress_address;
    for (std::size_t i = 0; i < sandbox.networks.size(); ++i) {
      if (add_node_leg(sandbox, i) || add_overlay_leg(sandbox, i, rules)) continue;
      const std::string& network = sandbox.networks[i].network_id();
      layout_.missing[name].push_back(network);
      if (const Subnet subnet = subnet_of(sandbox.networks[i]); !subnet.none() && !rules.outward_address.none())
        rules.disconnected.insert(subnet);
      if (const auto why = impossible_.find(network); why != impossible_.end())
        layout_.refused.emplace(sandbox.task, why->second);
    }
    add_egress(space, name, egress_leg(sandbox));
    // An answer needs some route before its mark leads it back. This one has no gateway, so it is no way out.
    if (!sandbox.egress && rules.outward_address.none() && !rules.ingress_link.empty())
      space.routes.insert({{}, {}, rules.ingress_link});
    if (has_names(sandbox)) {
      space.rules6 = sandbox_rules6(sixth(rules.vips));
      space.task_rules = std::make_shared<const SandboxRules>(std::move(rules));
      if (facts_.balancer == Balancer::ipvs) add_services(space, sandbox);
    }
    set_up_interfaces(sandbox, space);
    for (const Label& setting : sandbox.sysctls) {
      if (is_network_sysctl(setting.key())) {
        space.sysctls[setting.key()] = single_spaced(setting.value());
      } else {
        layout_.problems.push_back(
            fmt::format("task {}: sysctl \"{}\" is not in a separate kernel namespace", name, setting.key()));
      }
    }
  }

  static void set_up_interfaces(const WantedSandbox& sandbox, Netns& space) {
    for (std::size_t i = 0; i < sandbox.networks.size(); ++i) {
      const auto& more = settings_for(sandbox, sandbox.networks[i].network_id()).addresses;
      const auto link = space.links.find(interface_name(sandbox, i));
      if (link != space.links.end()) link->second.addresses.insert(more.begin(), more.end());
    }
    for (const auto& [key, value] : interface_sysctls(sandbox)) space.sysctls[key] = value;
  }

  // The same virtual IPs, as far as they and their tasks have IPv6 addresses, too.
  std::map<std::string, std::vector<std::string>> sixth(const std::map<Ipv4, std::vector<Backend>>& vips) const {
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& [vip, backends] : vips) {
      const auto six = index_.sixes.find(vip);
      if (six == index_.sixes.end()) continue;
      std::vector<std::string>& targets = out[six->second];
      for (const Backend& backend : backends) {
        if (const auto at = index_.sixes.find(backend.address); at != index_.sixes.end()) targets.push_back(at->second);
      }
    }
    return out;
  }

  void add_services(Netns& space, const WantedSandbox& sandbox) {
    for (const TaskNetwork& attachment : sandbox.networks) {
      for (const auto& [vip, backends] : vips_[attachment.network_id()]) {
        space.services[{vip.value, {}, {}}] = backends;
      }
    }
    set_up_ipvs(space);
  }

  // Connections are followed by conntrack, too; those of dead tasks and of reused ports begin anew.
  static void set_up_ipvs(Netns& space) {
    for (const char* key : {"conntrack", "expire_nodest_conn", "expire_quiescent_template"}) {
      space.sysctls[fmt::format("net.ipv4.vs.{}", key)] = "1";
    }
    space.sysctls["net.ipv4.vs.conn_reuse_mode"] = "0";
  }

  bool add_node_leg(const WantedSandbox& sandbox, std::size_t number) {
    const TaskNetwork& attachment = sandbox.networks[number];
    const auto found = facts_.networks.find(attachment.network_id());
    if (found == facts_.networks.end() || attachment.addresses().empty()) return false;
    const BridgeNetwork& network = found->second;
    const std::string &name = sandbox.task.str(), inside = interface_name(sandbox, number);
    Netns& space = layout_.spaces[name];
    const bool routed = network.kind == "ipvlan" && network.mode != 0;  // nobody answers ARP there
    if (way_out(sandbox, facts_.networks) == &attachment)
      space.routes.insert({{}, routed ? Ipv4{} : network.gateway, inside});
    if (!network.is_bridge()) {
      add_direct_link(network, {attachment, inside, {}}, space);
      return true;
    }
    const std::string outside = node_leg_name(name, network.id, network.isolated);
    add_bridge_leg(network, {attachment, inside, outside}, space, layout_.spaces[kNodeSpace]);
    layout_.legs.push_back({name, inside, kNodeSpace, outside});
    return true;
  }

  bool add_overlay_leg(const WantedSandbox& sandbox, std::size_t number, SandboxRules& rules) {
    const TaskNetwork& attachment = sandbox.networks[number];
    const auto found = index_.overlays.find(attachment.network_id());
    const Ipv4 address = first_address(attachment);
    if (found == index_.overlays.end() || !is_possible(found->second) || address.none() || index_.node.none())
      return false;
    const Overlay& overlay = found->second;
    const std::string& name = sandbox.task.str();
    // A task whose end is in the log may still have its sandbox here, and another task its address.
    if (!overlay.is_held_by(name, address, sandbox.since)) return false;
    const std::string six = six_in(attachment.addresses());
    const bool crosses_nat = facts_.is_behind_nat && index_.ends.routers.size() > 1;
    for (const std::string& why :
         {overlap_problem(*wanted_.state, overlay, address, facts_.subnet, rules.egress_address),
          transport_problem(overlay, !six.empty(), crosses_nat ? index_.node : Ipv4{})}) {
      if (why.empty()) continue;
      layout_.refused.emplace(sandbox.task, why);  // a container that runs already stays connected
      layout_.problems.push_back(fmt::format("task {}: {}", name, why));
    }
    const std::string inside = interface_name(sandbox, number);
    const std::string outside = task_link_name(name);
    const std::string room = overlay_space(attachment.network_id());
    layout_.legs.push_back({name, inside, room, outside});
    const OverlaySubnet& own = overlay.around(address);
    Link& leg = layout_.spaces[name].links[inside] = inside_end(address, own.subnet, overlay.mtu);
    for (const OverlaySubnet& other : overlay.subnets) {
      if (other.subnet != own.subnet) layout_.spaces[name].routes.insert({other.subnet, {}, inside});
      if (other.subnet == facts_.subnet && !overlay.network->spec().ingress())
        for (const Subnet& half : halves_of(other.subnet)) layout_.spaces[name].routes.insert({half, {}, inside});
      if (!other.subnet.overlaps(facts_.subnet)) rules.overlay_sources[other.subnet] = address;
    }
    if (!six.empty() && overlay.mtu >= kLeastIpv6Mtu) leg.addresses.insert(six);
    layout_.spaces[room].links[outside] = bridge_port(kOverlayBridge, overlay.mtu, {false, false, false});
    layout_.peers[room].ports[outside] = address;
    if (overlay.network->spec().ingress()) {
      join_ingress(layout_.spaces[name], own.gateway, inside);
      rules.ingress_link = inside;
      rules.ingress_address = address;
      rules.published = own_ports(sandbox);
      if (const auto mask = route_port_masks_.find(name); mask != route_port_masks_.end()) {
        rules.entry_nodes = own.subnet;
        rules.route_port_mask = mask->second;
      }
    } else if (const auto vips = vips_.find(attachment.network_id()); vips != vips_.end()) {
      add_vips(name, vips->second, rules);
    }
    return true;
  }

  // Each task begins its round with another backend, or all would begin with the same one.
  static void add_vips(const std::string& task, const std::map<Ipv4, Weights>& vips, SandboxRules& rules) {
    const std::size_t turn = std::hash<std::string>{}(task);
    for (const auto& [vip, backends] : vips) {
      auto& own = rules.vips[vip] = serving(backends);
      if (!own.empty()) {
        std::rotate(own.begin(), own.begin() + static_cast<std::ptrdiff_t>(turn % own.size()), own.end());
      }
    }
  }

  // As its service had them when the task was born; what was published since, as the service has it now.
  std::map<PortKey, std::uint16_t> own_ports(const WantedSandbox& sandbox) {
    std::map<PortKey, std::uint16_t> ports = own_ports_[sandbox.task.str()];
    for (const PortConfig& port : sandbox.ports) {
      const auto known = ports.find({port.protocol(), static_cast<std::uint16_t>(port.published_port())});
      if (port.publish_mode() == PortConfig::INGRESS && known != ports.end())
        known->second = static_cast<std::uint16_t>(port.target_port());
    }
    return ports;
  }

  static void join_ingress(Netns& space, Ipv4 gateway, const std::string& inside) {
    space.sysctls["net.ipv4.conf.all.rp_filter"] = "0";
    space.sysctls["net.ipv4.conf.default.rp_filter"] = "0";
    space.routes.insert({{}, gateway, inside, kWayBackTable});
    space.mark_rules = {{100, kByIngressMark, false, kWayBackTable}};
  }

  const WantedNetwork& wanted_;
  const WantedTasks& tasks_;
  const Memory& memory_;
  const KernelFacts& facts_;
  const NetworkIndex& index_;
  std::map<std::string, std::map<Ipv4, Weights>> vips_;  // by network
  std::map<std::string, std::string> impossible_;        // networks that this kernel cannot carry, and why
  std::map<PortKey, const TaskGroup*> ingress_ports_;    // null: the service has no tasks
  std::map<std::string, std::map<PortKey, std::uint16_t>> own_ports_;  // by task here: its service's now
  bool has_routes_ = false;
  std::map<std::string, std::uint16_t> route_port_masks_;  // of this node's tasks behind routes
  Layout layout_;
};

}  // namespace

Layout lay_out(const WantedNetwork& wanted, const NetworkIndex& index, const WantedTasks& tasks, const Memory& memory,
               const KernelFacts& facts) {
  CHECK(!facts.subnet.none(), "no subnet chosen");
  return LayingOut{wanted, index, tasks, memory, facts}.run();
}

std::vector<WantedSandbox> ingress_sandbox(const WantedNetwork& wanted) {
  std::vector<WantedSandbox> out;
  if (wanted.state == nullptr) return out;
  for (const Network& network : wanted.state->networks()) {
    if (!network.spec().ingress() || !out.empty()) continue;
    out.emplace_back();
    out.back().task = TaskId{overlay_space(network.id())};
  }
  return out;
}

}  // namespace skein::mesh
