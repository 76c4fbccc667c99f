#include "netmesh/kernel/kernel_plane.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include "netmesh/kernel/applier.h"
#include "netmesh/kernel/egress_subnet.h"
#include "netmesh/kernel/host_firewall.h"
#include "netmesh/kernel/ipsec.h"
#include "netmesh/kernel/ipvs.h"
#include "netmesh/kernel/kernel_handles.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/kernel/seen_reader.h"
#include "netmesh/kernel/state_file.h"
#include "netmesh/kernel/tunnel_devices.h"
#include "netmesh/kernel/zones_probe.h"
#include "netmesh/plan/allocate.h"
#include "netmesh/plan/bridge_networks.h"
#include "netmesh/plan/egress_need.h"
#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/plan.h"
#include "netmesh/plan/step_effects.h"
#include "netmesh/plan/subnet_choice.h"
#include "netmesh/plan/unmade_links.h"
#include "netmesh/proxy/proxy_client.h"
#include "netmesh/relay/relay_socket.h"

namespace skein {

struct KernelPlane::State {
  explicit State(const Options& options)
      : firewall{options.exec_root + "/forwarding", options.allows_routing, options.run_program},
        proxy{options.exec_root + "/proxy", options.resolv_conf, options.start_proxy},
        keeps_reading{options.keeps_reading},
        state_file{options.data_root + "/network.state"} {}
  bool expire_spaces(const WantedNetwork& wanted);
  mesh::HostFirewall firewall;
  mesh::ProxyClient proxy;
  const std::chrono::seconds keeps_reading;
  std::chrono::steady_clock::time_point read_all_at, read_overlays_at;
  std::string next_to_expire;  // of last_seen
  std::unique_ptr<mesh::KernelHandles> handles;
  std::shared_ptr<mesh::EgressSubnet> subnet;
  mesh::Memory memory;  // as on disk
  std::uint64_t generation = 0;
  std::uint64_t index = 0;  // of the network state
  mesh::StateFile state_file;
  mesh::NetworkIndex networks;        // of state_file.state()
  mesh::AddressesBySpace reassigned;  // not yet given to the planner
  std::optional<bool> has_zones;      // probed for the first ingress network
  std::string file_problem;
  std::vector<std::string> last_steps;
  std::map<std::string, mesh::SeenNetns> last_seen;
  bool is_settled = false;  // the last apply() has left nothing to do
  std::atomic<std::chrono::steady_clock::time_point> swept_at{std::chrono::steady_clock::now()};
};

namespace {

constexpr std::chrono::seconds kShortestSweepPause{2};
constexpr std::size_t kSweepsOfRoundMax = 16, kExpiredSpacesMin = 16;
// Listings of the overlays' neighbours are one second apart for so many tasks, which limits them to 2 % of a core.
constexpr std::size_t kListedTasksASecond = 500;

void append(std::vector<std::string>& to, std::vector<std::string> from) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

std::size_t node_transactions(const std::vector<mesh::Step>& steps) {
  return static_cast<std::size_t>(std::ranges::count_if(steps, [](const mesh::Step& step) {
    const auto* edit = std::get_if<mesh::EditRules>(&step);
    return edit != nullptr && edit->space == mesh::kNodeSpace;
  }));
}

bool has_address(const mesh::SeenNetns& space, mesh::Ipv4 address) {
  const std::string begins = address.text() + "/";
  return !address.none() && std::any_of(space.links.begin(), space.links.end(), [&](const auto& entry) {
    const auto& addresses = entry.second.addresses;
    return std::any_of(addresses.begin(), addresses.end(), [&](const auto& one) { return one.starts_with(begins); });
  });
}

Result<mesh::DnsSockets> open_resolver(mesh::KernelHandles& handles, const std::string& sandbox) {
  mesh::DnsSockets sockets;
  const auto entered = handles.in(sandbox, [&sockets]() -> Result<void> {
    auto opened = mesh::open_dns_sockets();
    if (!opened) return opened.refusal();
    sockets = *std::move(opened);
    return {};
  });
  if (!entered) return entered.refusal();
  return sockets;
}

// Frees VXLAN numbers and MAC addresses at once; the kernel destroys the namespace itself later.
Result<void> remove_outward_links(mesh::Links& inside) {
  const auto links = inside.links();
  if (!links) return links.refusal();
  std::vector<std::string> names;
  for (const auto& [name, link] : *links)
    if (name == mesh::kOverlayVxlan || !link.parent.empty()) names.push_back(name);
  return names.empty() ? Result<void>{} : inside.remove_all(names);
}

// A task whose port cannot be opened for IPv6 clients does not start.
void refuse_unserved(const WantedNetwork& wanted, const mesh::PortKey& port, const std::string& why, mesh::Plan& plan) {
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    const auto allocation = plan.memory.allocations.find(sandbox.task);
    if (allocation == plan.memory.allocations.end()) continue;
    for (const mesh::HostPort& granted : allocation->second.host_ports)
      if (mesh::met_by({granted.published}, port) != nullptr)
        plan.refused.emplace(sandbox.task, mesh::publishing_failed(sandbox, why));
  }
}

}  // namespace

// Chooses the namespaces that are read again, although nothing has changed for them. A task may be waiting for a new
// generation, so such a sweep takes only some of the tasks. True: all have had their turn.
bool KernelPlane::State::expire_spaces(const WantedNetwork& wanted) {
  const bool is_periodic = wanted.generation == generation;
  const auto now = std::chrono::steady_clock::now();
  const std::chrono::seconds least_pause{networks.task_count() / kListedTasksASecond};
  const bool takes_overlays =
      !is_settled || now >= read_overlays_at + (is_periodic ? least_pause : std::max(least_pause, keeps_reading));
  if (takes_overlays) read_overlays_at = now;
  for (auto& [name, space] : last_seen) space.is_expired = takes_overlays && mesh::is_overlay_space(name);
  if (is_settled && now < read_all_at + keeps_reading) return false;
  const bool takes_all = !is_settled || is_periodic || keeps_reading.count() == 0;
  const std::size_t share = std::max(kExpiredSpacesMin, last_seen.size() / kSweepsOfRoundMax + 1);
  auto next = takes_all ? last_seen.begin() : last_seen.lower_bound(next_to_expire);
  for (std::size_t taken = 0; next != last_seen.end() && (takes_all || taken < share); ++next, ++taken)
    if (!mesh::is_overlay_space(next->first)) next->second.is_expired = true;
  next_to_expire = next == last_seen.end() ? "" : next->first;
  return next == last_seen.end();
}

Result<std::unique_ptr<KernelPlane>> KernelPlane::open(Options options) {
  std::error_code error;
  for (const std::string& root : {options.data_root, options.exec_root}) {
    std::filesystem::create_directories(root, error);
    if (error) return Refusal{Errc::fault, fmt::format("mkdir {}: {}", root, error.message())};
  }
  auto handles = mesh::open_handles(options.exec_root + "/netns", options.data_root + "/network.json");
  if (!handles) return handles.refusal();
  auto memory = mesh::load_memory((*handles)->memory_path);
  if (!memory) return memory.refusal();
  if (options.balancer != mesh::name_of(mesh::Balancer::nftables)) (*handles)->balancer = mesh::probe_balancer();
  if (!options.balancer.empty() && options.balancer != mesh::name_of((*handles)->balancer)) {
    return Refusal{Errc::invalid, fmt::format("this kernel does not support load balancing with {}", options.balancer)};
  }
  auto state = std::make_unique<State>(options);
  state->handles = *std::move(handles);
  state->memory = *std::move(memory);
  const WantedNetwork stored{.sandboxes = {}, .state = state->state_file.state()};
  state->networks.update(stored);
  auto subnet = mesh::EgressSubnet::open(std::move(options.bridge_subnet_pool), state->memory, stored.state.get());
  if (!subnet) return subnet.refusal();
  state->subnet = *std::move(subnet);
  return std::unique_ptr<KernelPlane>{new KernelPlane{std::move(state)}};
}

KernelPlane::KernelPlane(std::unique_ptr<State> state) : state_{std::move(state)} {}
KernelPlane::~KernelPlane() = default;

const std::vector<std::string>& KernelPlane::last_steps() const { return state_->last_steps; }

// Until the leader is heard of, what it said last goes on being true.
WantedNetwork KernelPlane::with_last_word(WantedNetwork wanted) {
  const std::shared_ptr<const SwarmNetworks> known = state_->state_file.state();
  if (wanted.state == nullptr) wanted.state = known;
  if (known) mesh::add_reassigned_addresses(known->tasks(), wanted.state->tasks(), state_->reassigned);
  state_->networks.update(wanted);
  if (const auto saved = state_->state_file.save(wanted.state); !saved) state_->file_problem = saved.refusal().text;
  return wanted;
}

// iptables is updated first, because its policy must be there before forwarding is switched on.
Result<mesh::Seen> KernelPlane::read(const WantedNetwork& wanted) {
  std::vector<std::string> bridges{mesh::kBridgeLink};
  for (const Network& network : wanted.own)
    if (mesh::is_bridge(network)) bridges.push_back(mesh::bridge_link_of(network));
  const mesh::Transit transit = state_->firewall.update(bridges, !state_->networks.ends.tunnel_address.none());
  state_->handles->listeners.leave_out(state_->proxy.inodes());
  const bool ends_round = state_->expire_spaces(wanted);
  auto seen = mesh::read_kernel(*state_->handles, wanted, state_->memory, std::exchange(state_->last_seen, {}));
  if (ends_round) state_->read_all_at = std::chrono::steady_clock::now();
  if (!seen) return seen;
  if (!state_->has_zones && !mesh::ingress_sandbox(wanted).empty())
    state_->has_zones = mesh::probe_zones(state_->handles->balancer);
  seen->transit = transit;
  seen->has_zones = state_->has_zones.value_or(false);
  seen->reassigned = std::exchange(state_->reassigned, {});
  return seen;
}

bool KernelPlane::is_sweep_due() const {
  const auto pause = std::chrono::steady_clock::now() - state_->swept_at.load();
  return state_->proxy.has_failed() || (pause >= kShortestSweepPause && state_->firewall.has_changed());
}

Result<NetworkSeen> KernelPlane::apply(const WantedNetwork& asked) {
  const WantedNetwork wanted = mesh::without_needless_egress(with_last_word(asked), state_->memory);
  state_->last_steps.clear();
  state_->swept_at = std::chrono::steady_clock::now();
  state_->subnet->follow(wanted, state_->memory);
  auto seen = read(wanted);
  if (!seen) return seen.refusal();
  const mesh::Balancer balancer = state_->handles->balancer;
  const mesh::NetworkIndex& index = state_->networks;
  mesh::Plan plan = mesh::plan(wanted, index, state_->subnet->get(), balancer, *seen);
  std::vector<std::string> problems = std::move(plan.problems);
  if (!state_->file_problem.empty()) problems.push_back(std::exchange(state_->file_problem, {}));
  leave_sandboxes(wanted, plan);
  state_->proxy.close_others(plan.relayed);
  const bool keeps_tables = state_->keeps_reading.count() > 0;
  if (plan.steps.empty()) {
    mesh::expect_rule_edits(plan, keeps_tables, *seen);
  } else {
    for (const mesh::Step& step : plan.steps) state_->last_steps.push_back(mesh::text(step));
    auto applied = mesh::apply_steps(*state_->handles, plan.steps, state_->memory);
    state_->memory = std::move(applied.memory);
    state_->subnet->note_use(state_->memory, wanted.state.get());
    state_->firewall.count_own_transactions(node_transactions(plan.steps));
    const bool is_certain = applied.problems.empty() && keeps_tables;
    mesh::expect_rule_edits(plan, is_certain, *seen);
    mesh::expect_peers(plan, is_certain, *seen);
    append(problems, std::move(applied.problems));
    seen->reassigned.clear();
    seen =
        mesh::read_again(*state_->handles, wanted, state_->memory, *std::move(seen), mesh::touched_spaces(plan.steps));
    if (!seen) return seen.refusal();
    plan = mesh::plan(wanted, index, state_->subnet->get(), balancer, *seen);
    mesh::hold_back_unconnected(wanted, problems, plan);
    for (const mesh::Step& step : plan.steps) problems.push_back("not applied yet: " + mesh::text_in_problem(step));
  }
  mesh::expect_peers(plan, false, *seen);
  append(problems, update_proxy(wanted, index, *seen, plan));
  if (plan.steps.empty()) state_->generation = wanted.generation;
  if (!mesh::leave_old_ways(plan.steps)) state_->index = wanted.state == nullptr ? 0 : wanted.state->index();
  NetworkSeen report_now = report(wanted, plan, *seen);
  state_->is_settled = plan.steps.empty();
  state_->last_seen = std::move(seen->spaces);
  report_now.problems = std::move(problems);
  report_now.state = wanted.state;
  return report_now;
}

// Before the steps: a socket would keep a removed namespace alive.
void KernelPlane::leave_sandboxes(const WantedNetwork& wanted, const mesh::Plan& plan) {
  std::set<std::string> gone = state_->proxy.sandboxes();
  for (const WantedSandbox& sandbox : wanted.sandboxes) gone.erase(sandbox.task.str());
  for (const mesh::Step& step : plan.steps) {
    if (const auto* anew = std::get_if<mesh::MakeSpace>(&step)) gone.insert(anew->space);
  }
  for (const std::string& space : gone) state_->proxy.leave(space);
}

std::vector<std::string> KernelPlane::update_proxy(const WantedNetwork& wanted, const mesh::NetworkIndex& index,
                                                   const mesh::Seen& seen, mesh::Plan& plan) {
  mesh::WantedProxy served;
  if (state_->firewall.guard_relays(plan.relayed))
    served.ports = plan.relayed;
  else
    state_->proxy.close_others({});
  std::vector<std::string> problems, told_by_the_plan;
  const mesh::BridgeNetworks own = mesh::bridge_networks(wanted.own, told_by_the_plan);
  for (const WantedSandbox& sandbox : wanted.sandboxes) {
    const auto space = seen.spaces.find(sandbox.task.str());
    if (space != seen.spaces.end() && space->second.bound && mesh::has_names(sandbox))
      served.resolvers[space->first] = mesh::asker_of(sandbox, own);
  }
  if (!served.resolvers.empty()) {
    served.zones = mesh::zone_digests(wanted, index);
    served.names = [&](const auto& left_out) { return mesh::DnsNames{wanted, index, left_out}.message(); };
  }
  served.open_resolver = [this](const std::string& sandbox) { return open_resolver(*state_->handles, sandbox); };
  const mesh::ProxyProblems unserved = state_->proxy.serve(served);
  for (const auto& [sandbox, why] : unserved.resolvers) problems.push_back(fmt::format("task {}: {}", sandbox, why));
  for (const auto& [port, why] : unserved.ports) {
    refuse_unserved(wanted, port, why, plan);
    problems.push_back(why);
  }
  return problems;
}

namespace {

// Without IPv6 on the node a port is on all addresses of IPv4.
std::vector<PortConfig> shown_ports(const WantedSandbox& sandbox, const mesh::Allocation& allocation) {
  std::vector<PortConfig> ports = mesh::granted_ports(sandbox, allocation);
  if (ports.empty() || mesh::has_ipv6_loopback()) return ports;
  for (PortConfig& port : ports)
    if (port.host_ip().empty()) port.set_host_ip(mesh::kAllIpv4);
  return ports;
}

}  // namespace

// Only what the kernel has been seen to have: a sandbox that could not be made is not listed.
NetworkSeen KernelPlane::report(const WantedNetwork& wanted, const mesh::Plan& plan, const mesh::Seen& seen) const {
  NetworkSeen report{state_->generation, {}, {}, state_->index};
  std::vector<std::string> ignored;
  for (const auto& [task, sandbox] : mesh::usable_tasks(wanted, ignored)) {
    const auto found = seen.spaces.find(task.str());
    if (found == seen.spaces.end() || !found->second.bound || !found->second.read_error.empty()) continue;
    const mesh::Allocation& allocation = plan.memory.allocations.at(task);
    SandboxSeen one{task, state_->handles->sandboxes.path_of(task.str()), {}, {}, {}};
    if (has_address(found->second, allocation.outside())) {
      one.address = allocation.outside().text();
      one.host_ports = shown_ports(*sandbox, allocation);
    }
    if (const auto missing = plan.missing.find(task.str()); missing != plan.missing.end())
      one.missing = missing->second;
    if (const auto refused = plan.refused.find(task); refused != plan.refused.end()) one.refused = refused->second;
    report.sandboxes.push_back(std::move(one));
  }
  return report;
}

Result<BridgeInfo> KernelPlane::bridge() const {
  const mesh::Subnet subnet = state_->subnet->get();
  return BridgeInfo{mesh::kBridgeNetworkName, subnet.text(), subnet.gateway().text()};
}

std::shared_ptr<const mesh::EgressSubnet> KernelPlane::egress_subnet() const { return state_->subnet; }

Result<std::vector<std::string>> KernelPlane::used_subnets() const {
  auto own = mesh::Links::open();  // apply() may be using the other one
  if (!own) return own.refusal();
  const auto links = own->links();
  if (!links) return links.refusal();
  std::vector<std::string> used{state_->subnet->get().text()};
  for (const mesh::Subnet& each : mesh::link_subnets(*links)) used.push_back(each.text());
  return used;
}

Result<std::vector<std::string>> KernelPlane::routed_subnets() {
  auto routing = mesh::Routing::open();
  if (!routing) return routing.refusal();
  const auto routes = routing->routes();
  if (!routes) return routes.refusal();
  std::vector<std::string> routed;
  for (const mesh::Subnet& each : mesh::routed_subnets(*routes)) routed.push_back(each.text());
  return routed;
}

const char* KernelPlane::balancer() const { return mesh::name_of(state_->handles->balancer); }

Result<void> KernelPlane::clear() {
  mesh::KernelHandles& handles = *state_->handles;
  state_->proxy.clear();
  state_->last_seen.clear();
  Result<void> firewall = state_->firewall.clear();
  if (auto removed = mesh::remove_tunnel(); !removed) return removed;
  for (mesh::Nft* table : {&handles.nft_ip, &handles.nft_ip6, &handles.nft_bridge})
    if (auto dropped = table->drop(); !dropped) return dropped;
  const auto links = handles.links.links();
  if (!links) return links.refusal();
  std::vector<std::string> ours;
  for (const auto& [name, link] : *links) {
    if (mesh::is_our_link_name(name) || state_->memory.bridges.contains(name)) ours.push_back(name);
  }
  if (!ours.empty()) {
    if (auto removed = handles.links.remove_all(ours); !removed) return removed;
  }
  const auto sandboxes = handles.sandboxes.list();
  if (!sandboxes) return sandboxes.refusal();
  for (const auto& [space, bound] : *sandboxes) {
    if (auto removed = bound ? handles.in(space, remove_outward_links) : Result<void>{}; !removed) return removed;
    if (auto removed = handles.sandboxes.remove(space); !removed) return removed;
  }
  if (handles.can_seal) {
    auto ipsec = mesh::Ipsec::open();
    if (!ipsec) return ipsec.refusal();
    if (auto opened = ipsec->make({}); !opened) return opened;
  }
  mesh::FlowChoice flows;
  for (const auto& [task, allocation] : state_->memory.allocations) flows.tasks.insert(allocation.outside());
  if (auto forgotten = handles.flows.forget(flows); !forgotten) return forgotten;
  state_->networks.update({});
  if (auto removed = state_->state_file.remove(); !removed) return removed;
  if (::unlink(handles.memory_path.c_str()) != 0 && errno != ENOENT)
    return Refusal{Errc::fault, fmt::format("remove {}: {}", handles.memory_path, std::strerror(errno))};
  state_->memory = {};
  return firewall;
}

}  // namespace skein
