#include "netmesh/plan/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"
#include "netmesh/plan/planned_spaces.h"
#include "netmesh/plan/rules/expressions.h"
#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/plan/rules/overlay_rules.h"
#include "netmesh/plan/taken_ports.h"

namespace skein::mesh {
namespace {

// The kernel gives every link such an address itself, so those that it has are not read.
std::set<std::string> without_link_local(std::set<std::string> addresses) {
  std::erase_if(addresses, [](const std::string& cidr) { return cidr.starts_with("fe80:"); });
  return addresses;
}

bool is_task_space(const std::string& space) { return space != kNodeSpace && !is_overlay_space(space); }

// A container with NET_ADMIN may add addresses of its own. They stay as long as the link has all of ours.
bool has_right_addresses(const std::string& space, const Link& want, const SeenLink& have) {
  if (want.addresses == have.addresses) return true;
  const std::set<std::string> readable = without_link_local(want.addresses);
  return is_task_space(space) ? std::ranges::includes(have.addresses, readable) : readable == have.addresses;
}

// The MTU is set together with `up`. Afterwards, a container with NET_ADMIN may change it.
bool is_right(const std::string& space, const Link& want, const SeenLink& have) {
  const bool has_mtu = want.mtu == 0 || want.mtu == have.mtu || is_task_space(space);
  const bool at_place = want.master.empty() || (want.master == have.master && want.port == have.port);
  return have.up && has_mtu && (want.mac.empty() || want.mac == have.mac) && at_place && want.parent == have.parent &&
         want.vxlan == have.vxlan && has_right_addresses(space, want, have);
}

// A device gains or loses its source address without an interruption. With another one, it would keep cached routes.
bool can_become(const std::optional<Vxlan>& have, std::optional<Vxlan> want) {
  if (have && want && (have->local.none() || want->local.none())) want->local = have->local;
  return have == want;
}

// The container has put a default route of its own in the place of ours.
bool is_replaced_by_task(const std::string& space, const Route& route, const SeenNetns& have) {
  if (!is_task_space(space) || !route.destination.none()) return false;
  const auto has_default = [&](bool is_foreign) {
    return std::ranges::any_of(have.routes, [&](const Route& other) {
      return other.destination == route.destination && other.table == route.table && other.is_foreign == is_foreign;
    });
  };
  return has_default(true) && !has_default(false);
}

// A link that release 0.2 has made has no alias until it is configured again.
bool is_our_child_link(const SeenLink& link) {
  return !link.parent.empty() || (link.kind == "macvlan" && !address_of(link.mac).none());
}

// Entries of `some` that `others` has not, or has otherwise.
template <class Map>
Map without(const Map& some, const Map& others) {
  Map out;
  for (const auto& [key, value] : some) {
    const auto same = others.find(key);
    if (same == others.end() || same->second != value) out.emplace(key, value);
  }
  return out;
}

// Those that the rules translate or refuse.
std::set<PortKey> udp_ports(const RuleSet& rules) {
  const std::string udp = std::to_string(protocol_number(PortConfig::UDP)) + ",";  // spares parsing the other keys
  std::set<PortKey> ports;
  for (const auto& [set, elements] : rules.elements) {
    if (set != "published" && set != "refused") continue;
    for (const auto& [key, value] : elements) {
      if (key.find(udp) == std::string::npos) continue;
      if (const auto port = nft_json::port_in(key); port && port->protocol == PortConfig::UDP) ports.insert(*port);
    }
  }
  return ports;
}

class Planning {
 public:
  Planning(const WantedNetwork& wanted, const NetworkIndex& index, const Subnet& subnet, Balancer balancer,
           const Seen& seen)
      : wanted_{wanted},
        index_{index},
        ground_{subnet,
                balancer,
                seen.filters_bridged,
                seen.can_seal,
                seen.spaces.at(kNodeSpace).sysctls,
                taken_ports(seen),
                bridge_networks(wanted.own, plan_.problems),
                seen.transit,
                seen.uplinks,
                seen.is_behind_nat},
        seen_{seen},
        have_{seen.spaces},
        ingress_{ingress_sandbox(wanted)} {
    tasks_ = usable_tasks(wanted, plan_.problems);
    for (const WantedSandbox& sandbox : ingress_) tasks_.emplace(sandbox.task, &sandbox);
  }

  Plan run() {
    auto allocated = allocate(tasks_, wanted_.state.get(), ground_.subnet, seen_);
    plan_.memory = std::move(allocated.memory);
    plan_.refused = std::move(allocated.refused);
    append(allocated.problems);
    note_own_networks();
    tasks_lay_out();
    leave_out_unread();
    remember();
    seal_first();
    for (const auto& [name, space] : have_.all()) remove_unwanted_children(name);
    for (const auto& [name, space] : layout_.spaces) ground_of(name, space);
    for (const Leg& leg : layout_.legs) join(leg);
    for (const auto& [name, space] : layout_.spaces) set_sysctls(name, space, true);
    for (const auto& [name, space] : layout_.spaces) ways(name, space);
    for (const auto& [name, space] : layout_.spaces) {
      if (name != kNodeSpace) rules(name, space);
    }
    rules(kNodeSpace, layout_.spaces.at(kNodeSpace));
    forward_last();
    published_ports();
    redirect_udp_clients();
    removals();
    plan_.legs = std::move(layout_.legs);
    return std::move(plan_);
  }

 private:
  void add(Step step) { plan_.steps.push_back(std::move(step)); }
  void append(const std::vector<std::string>& problems) {
    plan_.problems.insert(plan_.problems.end(), problems.begin(), problems.end());
  }

  void note_own_networks() {
    for (const auto& [id, network] : ground_.networks)
      if (network.is_bridge()) plan_.memory.bridges.insert(network.link);
    for (const auto& [task, sandbox] : tasks_) {
      const TaskNetwork* inward = way_in(*sandbox, ground_.networks);
      if (inward != nullptr) plan_.memory.allocations[task].bridged = address_in(inward->addresses(0));
    }
  }

  // A table keeps its choice, because a change of zone would end the connections that it carries.
  bool uses_zones() const {
    if (ingress_.empty()) return seen_.has_zones;
    const auto& frame = have_[ingress_.front().task.str()].rules.frame;
    return frame.empty() ? seen_.has_zones : frame.contains(kZonesChain);
  }

  // The ingress network's own leg is part of its overlay, not a task.
  void tasks_lay_out() {
    WantedTasks tasks = tasks_;
    for (const WantedSandbox& sandbox : ingress_) tasks.erase(sandbox.task);
    ground_.uses_zones = uses_zones();
    layout_ = lay_out(wanted_, index_, tasks, plan_.memory, ground_);
    append(layout_.problems);
    plan_.missing = layout_.missing;
    plan_.relayed = layout_.relayed;
    plan_.refused.merge(layout_.refused);
  }

  // No step concerns a namespace that could not be read. The outer ends of its links are still wanted, so they stay.
  void leave_out_unread() {
    for (const auto& [name, space] : seen_.spaces) {
      if (space.read_error.empty() || layout_.spaces.erase(name) == 0) continue;
      plan_.problems.push_back(fmt::format("task {}: cannot read its network namespace: {}", name, space.read_error));
      have_.erase(name);
      std::erase_if(layout_.legs, [&task = name](const Leg& leg) { return leg.space == task; });
    }
  }

  // Old and new together: until the leaving tasks' flows are gone their addresses must survive a crash too.
  void remember() {
    Memory both = plan_.memory;
    for (const auto& [task, allocation] : seen_.memory.allocations) both.allocations.emplace(task, allocation);
    both.bridges.insert(seen_.memory.bridges.begin(), seen_.memory.bridges.end());
    if (both != seen_.memory) add(SaveMemory{std::move(both)});
  }

  // Before the devices whose packets it is for. Keys are not on disk: until the leader is heard of, those in the kernel
  // stay.
  void seal_first() {
    const Sealing& have = have_[kNodeSpace].sealing;
    Sealing& want = layout_.spaces.at(kNodeSpace).sealing;
    if (want.port == 0) return;
    if (want.spi == 0) want = {want.port, have.spi, have.seals};
    if (want != have) add(EditSealing{kNodeSpace, want});
  }

  // What goes with a link that is removed.
  void lose(const std::string& space, const std::string& link) {
    if (!have_[space].links.contains(link)) return;
    SeenNetns& have = have_.edit(space);
    have.links.erase(link);
    std::erase_if(have.routes, [&](const Route& route) { return route.link == link; });
    std::erase_if(have.neighbours.macs, [&](const auto& entry) { return entry.first.first == link; });
    std::erase_if(have.neighbours.forwards, [&](const auto& entry) { return entry.first.first == link; });
  }

  // First, because another link may get the MAC address of one of these.
  void remove_unwanted_children(const std::string& space) {
    const auto want = layout_.spaces.find(space);
    std::vector<std::string> names;
    for (const auto& [name, link] : have_[space].links)
      if (is_our_child_link(link) && (want == layout_.spaces.end() || !want->second.links.contains(name)))
        names.push_back(name);
    for (const std::string& name : names) {
      add(RemoveLink{space, name});
      lose(space, name);
    }
  }

  void ground_of(const std::string& name, const Netns& want) {
    if (name != kNodeSpace && !have_[name].bound) {
      if (have_.contains(name)) {
        plan_.problems.push_back(fmt::format("{}: its network namespace was not mounted; creating it again", name));
      }
      add(MakeSpace{name});
      have_.edit(name) = {};
    }
    for (const auto& [link, wish] : want.links) {
      if (wish.kind != "veth") make(name, link, wish);
    }
    for (const auto& [link, wish] : want.links) {
      if (wish.kind != "veth") dress(name, link, wish);
    }
    set_sysctls(name, want, false);
    if (name == kNodeSpace) edit(name, kBridgeFamily, want.bridge_rules, have_[name].bridge_rules);
  }

  // `of_legs`: the settings of interfaces that join() makes; otherwise all others.
  void set_sysctls(const std::string& name, const Netns& want, bool of_legs) {
    const auto names_leg = [&](const std::string& key) {
      return std::any_of(want.links.begin(), want.links.end(), [&](const auto& entry) {
        return entry.second.kind == "veth" && key.find("." + entry.first + ".") != std::string::npos;
      });
    };
    for (const auto& [key, value] : without(want.sysctls, have_[name].sysctls))
      if (names_leg(key) == of_legs) add(SetSysctl{name, key, value});
  }

  void make(const std::string& space, const std::string& name, const Link& want) {
    const auto& links = have_[space].links;
    const auto found = links.find(name);
    if (found != links.end() && found->second.kind == want.kind && can_become(found->second.vxlan, want.vxlan) &&
        (found->second.parent.empty() || found->second.parent == want.parent))
      return;
    if (found != links.end()) {
      add(RemoveLink{space, name});
      lose(space, name);
    }
    add(MakeLink{space, name, want});
  }

  // `is_made_with_mac`: by an earlier step of this plan.
  void dress(const std::string& space, const std::string& name, const Link& want, bool is_made_with_mac = false) {
    const auto& links = have_[space].links;
    const auto found = links.find(name);
    if (found != links.end() && is_right(space, want, found->second)) return;
    std::vector<std::string> strange;
    if (found != links.end() && !has_right_addresses(space, want, found->second)) {
      std::set_difference(found->second.addresses.begin(), found->second.addresses.end(), want.addresses.begin(),
                          want.addresses.end(), std::back_inserter(strange));
    }
    // The kernel removes the routes of a link together with its last address.
    if (!strange.empty())
      std::erase_if(have_.edit(space).routes, [&](const Route& route) { return route.link == name; });
    // It removes the neighbours of a link whose MAC address changes.
    const bool has_mac = found != links.end() ? want.mac == found->second.mac : is_made_with_mac;
    if (found != links.end() && !want.mac.empty() && !has_mac)
      std::erase_if(have_.edit(space).neighbours.macs, [&](const auto& entry) { return entry.first.first == name; });
    add(DressLink{space, name, want, std::move(strange), has_mac});
  }

  void join(const Leg& leg) {
    const auto& inside = layout_.spaces.at(leg.space).links.at(leg.inside);
    const auto& outside = layout_.spaces.at(leg.outside_space).links.at(leg.outside);
    if (!are_joined(leg)) {
      for (const auto& [space, link] : {std::pair{leg.outside_space, leg.outside}, std::pair{leg.space, leg.inside}}) {
        if (have_[space].links.contains(link)) add(RemoveLink{space, link});
        lose(space, link);
      }
      add(MakeLeg{leg, inside.mac});
    }
    follow_mtu(leg, outside.mtu);
    // The inside is up before the outside: the bridge port then has a carrier, and forwards, from its first moment.
    dress(leg.space, leg.inside, inside, true);
    dress(leg.outside_space, leg.outside, outside);
  }

  // When the MTU of an overlay changes, running tasks get it, too.
  void follow_mtu(const Leg& leg, std::uint32_t mtu) {
    const auto& outer = have_[leg.outside_space].links;
    if (const auto outside = outer.find(leg.outside); is_overlay_space(leg.outside_space) && outside != outer.end() &&
                                                      outside->second.up && outside->second.mtu != mtu)
      add(DressLink{leg.space, leg.inside, layout_.spaces.at(leg.space).links.at(leg.inside), {}, true});
  }

  bool are_joined(const Leg& leg) {
    const auto& inner = have_[leg.space].links;
    const auto& outer = have_[leg.outside_space].links;
    const auto inside = inner.find(leg.inside);
    const auto outside = outer.find(leg.outside);
    return inside != inner.end() && outside != outer.end() && inside->second.peer_index == outside->second.index &&
           outside->second.peer_index == inside->second.index && outside->second.kind == "veth";
  }

  void ways(const std::string& name, const Netns& want) {
    const SeenNetns& have = have_[name];
    for (const Route& route : want.routes) {
      if (!have.routes.contains(route) && !is_replaced_by_task(name, route, have)) add(AddRoute{name, route});
    }
    for (const MarkRule& rule : want.mark_rules) {
      if (!have.mark_rules.contains(rule)) add(AddMarkRule{name, rule});
    }
    if (const auto peers = layout_.peers.find(name); peers != layout_.peers.end()) add_neighbours(name, peers->second);
  }

  void add_neighbours(const std::string& name, const OverlayPeers& peers) {
    const SeenNetns& have = have_[name];
    if (have.peers && *have.peers == peers) return;
    plan_.peers[name] = std::make_shared<const OverlayPeers>(peers);
    const NeighbourChange& change = neighbours_[name] =
        have.peers ? neighbour_change(peers, *have.peers) : neighbour_change(neighbours_of(peers), have.neighbours);
    if (change.fresh != Neighbours{}) add(EditNeighbours{name, {}, change.fresh});
  }

  void edit(const std::string& space, const char* family, const RuleSet& want, const RuleSet& have) {
    auto edits = rule_edits(want, have);
    if (!edits.empty()) add(EditRules{space, family, std::move(edits)});
  }

  void rules(const std::string& name, const Netns& want) {
    const SeenNetns& have = have_[name];
    if (auto edits = ip_edits(want, have, ground_.balancer); !edits.empty())
      add(EditRules{name, kIpFamily, std::move(edits)});
    if (!want.has_only_rules() || !have.has_only_rules()) plan_.ip_tables[name] = want;
    edit(name, kIp6Family, want.rules6, have.rules6);
    if (name != kNodeSpace) edit(name, kBridgeFamily, want.bridge_rules, have.bridge_rules);
    if (want.services != have.services) add(service_edits(name, want.services, have.services));
  }

  // After the rules that restrict it.
  void forward_last() {
    const auto& sysctls = have_[kNodeSpace].sysctls;
    const auto now = sysctls.find("net.ipv4.ip_forward");
    if (now == sysctls.end() || now->second != "1") add(SetSysctl{kNodeSpace, "net.ipv4.ip_forward", "1"});
  }

  void published_ports() {
    const RuleSet& want = layout_.spaces.at(kNodeSpace).rules;
    for (const PortKey& port : seen_.listening) {
      if (!has_ipv4(port) || !has_port_number(want, port) || is_beside(port)) continue;
      plan_.problems.push_back(fmt::format(
          "published port {}: a process of this node also listens on it, but gets no connections", text(port)));
    }
  }

  // Only the first packet of a flow meets the rules, and the flow of a UDP client that keeps sending never expires.
  void redirect_udp_clients() {
    const RuleSet &want = layout_.spaces.at(kNodeSpace).rules, &have = have_[kNodeSpace].rules;
    const std::string ingress = ingress_.empty() ? "" : ingress_.front().task.str();
    const Ipv4 entry = ingress.empty() ? Ipv4{} : plan_.memory.allocations.at(TaskId{ingress}).address;
    const std::set<PortKey> ports = udp_ports(want);
    for (const PortKey& port : ports) {
      const auto now = want.chains.find(port_chain(port)), before = have.chains.find(port_chain(port));
      if (now == want.chains.end()) continue;  // a task that is stopping keeps its clients
      const bool is_in_mesh = layout_.mesh_ports.contains(port);
      const bool is_new = !have_[kNodeSpace].publishes(port);
      if (is_new || before == have.chains.end() || before->second != now->second) {
        add(ForgetFlowsTo{kNodeSpace, port, is_in_mesh ? Ipv4{} : entry});
        if (is_in_mesh) add(ForgetFlowsTo{ingress, port});
      } else if (is_in_mesh && ground_.balancer == Balancer::nftables && !have_[ingress].publishes(port)) {
        add(ForgetFlowsTo{ingress, port});
      }
    }
    if (entry.none()) return;
    for (const PortKey& port : udp_ports(have))
      if (!ports.contains(port)) add(ForgetFlowsTo{kNodeSpace, port, entry});
  }

  // True if containers have published the number on other addresses of the node only.
  bool is_beside(const PortKey& port) const {
    std::set<PortKey> same;
    for (const auto& [task, allocation] : plan_.memory.allocations)
      for (const HostPort& one : allocation.host_ports)
        if (has_same_number(one.published, port)) same.insert(one.published);
    return !same.empty() && met_by(same, port) == nullptr;
  }

  // The kernel destroys a namespace in the background, and only after its last user has left. So the links that
  // connect it to others are removed first.
  void removals() {
    dead_addresses();
    for (const auto& [name, have] : have_.all()) {
      const auto want = layout_.spaces.find(name);
      for (const auto& [link, seen] : have->links) {
        const bool ours = name == kNodeSpace || is_our_link_name(link);  // of the node's only ours are seen
        const bool stays = want == layout_.spaces.end() ? link == kOverlayBridge : want->second.links.contains(link);
        if (ours && !stays) add(RemoveLink{name, link});
      }
    }
    for (const auto& [name, have] : have_.all()) {
      if (!layout_.spaces.contains(name)) add(RemoveSpace{name});
    }
    if (layout_.spaces.at(kNodeSpace).sealing.port == 0 && have_[kNodeSpace].sealing != Sealing{})
      add(EditSealing{kNodeSpace, {}});
    forget();
  }

  // Flows to tasks that are gone would go on to nowhere: whoever may have them forgets them first.
  void dead_addresses() {
    for (const auto& [name, change] : neighbours_) {
      if (!change.dead.empty()) forget_in_all(name, change.dead);
      if (change.gone != Neighbours{}) add(EditNeighbours{name, change.gone, {}});
    }
    for (const auto& [name, addresses] : seen_.reassigned)
      if (layout_.spaces.contains(name)) forget_in_all(name, addresses);
  }

  void forget_in_all(const std::string& overlay, const std::set<Ipv4>& dead) {
    add(ForgetFlowsOf{overlay, dead});
    for (const Leg& leg : layout_.legs) {
      if (leg.outside_space == overlay) add(ForgetFlowsOf{leg.space, dead, layout_.vips6[overlay]});
    }
  }

  void forget() {
    bool gone = false;
    std::set<Ipv4> free;
    for (const auto& [task, allocation] : seen_.memory.allocations) {
      const auto kept = plan_.memory.allocations.find(task);
      gone = gone || kept == plan_.memory.allocations.end();
      const Allocation now = kept == plan_.memory.allocations.end() ? Allocation{} : kept->second;
      if (now.address != allocation.address) free.insert(allocation.address);
      if (now.bridged != allocation.bridged) free.insert(allocation.bridged);
    }
    free.erase(Ipv4{});
    gone = gone || seen_.memory.bridges != plan_.memory.bridges;
    if (!free.empty()) add(ForgetFlowsOf{kNodeSpace, free});
    if (gone) add(SaveMemory{plan_.memory});
  }

  const WantedNetwork& wanted_;
  const NetworkIndex& index_;
  Plan plan_;
  KernelFacts ground_;
  const Seen& seen_;
  PlannedSpaces have_;
  const std::vector<WantedSandbox> ingress_;
  WantedTasks tasks_;
  Layout layout_;
  std::map<std::string, NeighbourChange> neighbours_;  // by space
};

}  // namespace

WantedTasks usable_tasks(const WantedNetwork& wanted, std::vector<std::string>& problems) {
  WantedTasks tasks;
  std::map<std::string, TaskId> names;
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    if (!is_usable_task_id(sandbox.task)) {
      problems.push_back(
          fmt::format("task \"{}\": its id cannot be used in names of kernel objects", sandbox.task.str()));
      continue;
    }
    const auto [name, first] = names.emplace(task_link_name(sandbox.task.str()), sandbox.task);
    if (first) {
      tasks.emplace(sandbox.task, &sandbox);
    } else if (name->second != sandbox.task) {
      problems.push_back(fmt::format("task {}: its interface name {} is already used by task {}", sandbox.task.str(),
                                     name->first, name->second.str()));
    }
  }
  return tasks;
}

Plan plan(const WantedNetwork& wanted, const NetworkIndex& index, const Subnet& subnet, Balancer balancer,
          const Seen& seen) {
  return Planning{wanted, index, subnet, balancer, seen}.run();
}

}  // namespace skein::mesh
