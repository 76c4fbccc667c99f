#include "runtime/containers/networks/node_networks.h"

#include <net/if.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <fstream>

#include "events/base/files.h"
#include "events/domain/ip_prefix.h"
#include "events/proto/mesh.pb.h"
#include "netmesh/plan/bridge_networks.h"
#include "runtime/containers/networks/abandoned_bridge.h"
#include "runtime/containers/networks/network_choice.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/images/digest.h"

namespace skein {
namespace {

constexpr std::size_t kIdDigits = 64;
constexpr const char* kBridgeName = "com.docker.network.bridge.name";

bool exists(const std::string& interface) { return ::if_nametoindex(interface.c_str()) != 0; }

std::string& interface_name(NetworkSpec& spec) {
  for (Label& option : *spec.mutable_driver_options())
    if (option.key() == kBridgeName) return *option.mutable_value();
  Label& added = *spec.add_driver_options();
  added.set_key(kBridgeName);
  return *added.mutable_value();
}

// A prefix as in RFC 4193, with digits from a hash of the node's id instead of random ones: "fd12:3456:789a::/48"
std::string unique_local(const std::string& node_id) {
  const std::string digits = images::hex_of(images::sha256_of(node_id));
  return "fd" + digits.substr(0, 2) + ":" + digits.substr(2, 4) + ":" + digits.substr(6, 4) + "::/48";
}

Refusal not_found(const std::string& typed) { return {Errc::not_found, "network " + typed + " not found"}; }

// Checks the interface that the containers of a macvlan or ipvlan network share.
Result<void> check_parent(const Network& network, const std::vector<Network>& others) {
  if (auto mode = mesh::mode_of(network); !mode) return mode.refusal();
  const std::string parent = mesh::parent_of(network), &driver = network.spec().driver();
  if (parent.empty())
    return invalid("a " + driver +
                   " network needs an interface of the node: --opt parent=eth0; for a network without one, use a "
                   "bridge network with --internal");
  if (!exists(parent))
    return invalid("the node has no interface " + parent +
                   "; create one for a VLAN with: ip link add link eth0 name eth0.10 type vlan id 10");
  for (const Network& other : others)
    if (!mesh::is_bridge(other) && mesh::parent_of(other) == parent)
      return Refusal{Errc::forbidden,
                     "network " + other.spec().name() + " is already using parent interface " + parent};
  return {};
}

Result<void> check_interface(const Network& network) {
  const std::string link = mesh::bridge_link_of(network);
  if (link.empty() || link.size() >= IF_NAMESIZE || link.find_first_of("/ \t\n:") != std::string::npos)
    return Refusal{Errc::invalid, "invalid bridge name \"" + link + "\": an interface's name has 1 to 15 characters"};
  if (!exists(link)) return {};
  return Refusal{Errc::conflict, "the node already has an interface " + link +
                                     ", and this network needs its own: choose another " + kBridgeName};
}

// Checks the subnets without reserving them.
Result<Network> config_only_network(const NetworkSpec& spec, const std::string& id, WallTime now) {
  Network network;
  network.set_id(id);
  *network.mutable_spec() = spec;
  network.set_created_at_ns(now.ns);
  if (auto valid = choose_subnets({{}, unique_local(id)}, network); !valid) return valid.refusal();
  network.clear_ipam();
  return network;
}

}  // namespace

Result<std::unique_ptr<NodeNetworks>> NodeNetworks::open(Parts parts) {
  std::unique_ptr<NodeNetworks> out{new NodeNetworks{std::move(parts)}};
  NetworkState kept;
  std::ifstream in{out->parts_.path, std::ios::binary};
  if (in && !kept.ParseFromIstream(&in))
    return Refusal{Errc::fault,
                   out->parts_.path + " is damaged: restore it, or remove it to delete the node's networks"};
  const MutexLock lock{out->mutex_};
  out->networks_.assign(kept.networks().begin(), kept.networks().end());
  if (auto opened = out->open_default(); !opened) return opened.refusal();
  return out;
}

// Its interface is docker0, as programs on the node expect, unless another engine uses that name.
std::string NodeNetworks::default_interface(const Network* kept) const {
  std::string before = kept == nullptr ? "" : mesh::bridge_link_of(*kept);
  if (before == "docker0" || (!before.empty() && parts_.bridge_is_used)) return before;
  if (!exists("docker0") || remove_abandoned_bridge("docker0")) return "docker0";
  if (!before.empty()) return before;
  for (int n = 0;; ++n)
    if (std::string name = "skdocker" + std::to_string(n); !exists(name)) return name;
}

Result<void> NodeNetworks::open_default() {
  const auto kept =
      std::find_if(networks_.begin(), networks_.end(), [](const Network& one) { return one.id() == kBridgeNetwork; });
  if (kept != networks_.end()) default_ = *kept;
  NetworkSpec spec = parts_.bridge;
  interface_name(spec) = default_interface(kept == networks_.end() ? nullptr : &default_);
  if (spec.SerializeAsString() == default_.spec().SerializeAsString()) return {};
  if (!parts_.bridge_is_used) return change_default(Network{default_}, spec);
  spdlog::warn(
      "networks: settings of the default bridge not changed, because containers use it; stop them and restart skeind");
  return {};
}

// The old subnet is still in the kernel, but counts as free for the new one.
Result<void> NodeNetworks::change_default(const Network& old, const NetworkSpec& wanted) {
  std::erase_if(networks_, [](const Network& one) { return one.id() == kBridgeNetwork; });
  default_ = {};
  auto changed = made(wanted, std::string{kBridgeNetwork}, &old);
  if (!changed) return changed.refusal();
  default_ = std::move(*changed);
  std::vector<Network> after = networks_;
  after.push_back(default_);
  return save(std::move(after));
}

std::string NodeNetworks::yielding_subnet(const Network& network) const {
  if (!parts_.yielding_subnet || network.spec().ipam().empty()) return {};
  std::vector<std::string> others;
  for (const Network& other : networks_)
    for (const IpamConfig& config : other.ipam()) others.push_back(config.subnet());
  std::vector<std::string> all = others;
  for (const IpamConfig& config : network.spec().ipam())
    if (const auto typed = IpPrefix::parse(config.subnet())) all.push_back(typed->network().text());
  const std::string yielding = parts_.yielding_subnet(all);
  return std::ranges::count(others, yielding) == 0 ? yielding : "";  // another network may just have taken it
}

Result<Network> NodeNetworks::made(const NetworkSpec& spec, const std::string& id, const Network* before) const {
  Network network;
  network.set_id(id);
  *network.mutable_spec() = spec;
  if (spec.driver().empty()) network.mutable_spec()->set_driver("bridge");
  // A macvlan network shares the subnet of its parent interface, so it may overlap with the node's subnets.
  const bool is_shared = !mesh::is_bridge(network) && !spec.ipam().empty();
  const Result<std::vector<std::string>> none{std::vector<std::string>{}};
  auto used = is_shared ? none : parts_.used_subnets();
  if (!used) return used.refusal();
  auto routed = is_shared || !parts_.routed_subnets ? none : parts_.routed_subnets();
  if (!routed) return routed.refusal();
  const std::string yielding = is_shared ? "" : yielding_subnet(network);
  if (before != nullptr) {
    for (const IpamConfig& config : before->ipam()) {
      std::erase(*used, config.subnet());
      std::erase(*routed, config.subnet());
    }
  }
  for (const Network& other : networks_)
    for (const IpamConfig& config : other.ipam()) used->push_back(config.subnet());
  for (const IpamConfig& config : default_.ipam()) used->push_back(config.subnet());
  network.set_created_at_ns(parts_.clock.now().ns);
  const SubnetFacts facts{*used, unique_local(parts_.node_id), parts_.subnet_pool, *routed, yielding};
  if (auto chosen = choose_subnets(facts, network); !chosen) return chosen.refusal();
  return network;
}

std::vector<Network> NodeNetworks::all() const {
  const MutexLock lock{mutex_};
  return networks_;
}

Network NodeNetworks::default_bridge() const {
  const MutexLock lock{mutex_};
  return default_;
}

Result<Network> NodeNetworks::find(const std::string& typed) const {
  const MutexLock lock{mutex_};
  if (typed == kBridgeNetwork || typed == "default") return default_;
  for (const Network& each : networks_)
    if (each.id() == typed || (each.spec().name() == typed && is_network_of_node(each.id()))) return each;
  const Network* found = nullptr;
  for (const Network& each : networks_) {
    if (typed.empty() || !each.id().starts_with(typed) || !is_network_of_node(each.id())) continue;
    if (found != nullptr) return Refusal{Errc::invalid, "network " + typed + " is ambiguous"};
    found = &each;
  }
  if (found == nullptr) return not_found(typed);
  return *found;
}

Result<void> NodeNetworks::save(std::vector<Network> networks) {
  std::sort(networks.begin(), networks.end(), [](const Network& a, const Network& b) { return a.id() < b.id(); });
  NetworkState state;
  for (const Network& each : networks) *state.add_networks() = each;
  if (auto saved = replace_file(parts_.path, state.SerializeAsString()); !saved) return saved;
  networks_ = std::move(networks);
  return {};
}

Result<Network> NodeNetworks::create(const NetworkSpec& spec) {
  const MutexLock lock{mutex_};
  if (std::any_of(networks_.begin(), networks_.end(),
                  [&](const Network& one) { return one.spec().name() == spec.name(); }))
    return Refusal{Errc::already_exists, "network with name " + spec.name() + " already exists"};
  if (auto valid = check_new_subnets(spec); !valid) return valid.refusal();
  return add(spec, random_hex(kIdDigits));
}

Result<Network> NodeNetworks::add_of_swarm(const Network& network) {
  const MutexLock lock{mutex_};
  const auto known = std::ranges::find(networks_, network.id(), &Network::id);
  return known != networks_.end() ? *known : add(network.spec(), network.id());
}

// If the file cannot be written, the next call tries again.
void NodeNetworks::keep_of_swarm(const std::set<std::string>& ids) {
  const MutexLock lock{mutex_};
  const auto is_unused = [&ids](const Network& one) {
    return !is_network_of_node(one.id()) && !ids.contains(one.id());
  };
  if (std::ranges::none_of(networks_, is_unused)) return;
  std::vector<Network> after = networks_;
  std::erase_if(after, is_unused);
  if (auto saved = save(std::move(after)); !saved)
    spdlog::warn("networks: cannot remove an unused network of the swarm error={:?}", saved.refusal().text);
}

Result<NetworkSpec> NodeNetworks::with_config(NetworkSpec spec) const {
  if (spec.config_from().empty()) return spec;
  const auto config = std::ranges::find_if(networks_, [&spec](const Network& one) {
    return is_config_only(one) && one.spec().name() == spec.config_from();
  });
  if (config == networks_.end())
    return Refusal{Errc::not_found,
                   "configuration network \"" + spec.config_from() +
                       "\" does not exist on this node; create it with docker network create --config-only"};
  const NetworkSpec& from = config->spec();
  *spec.mutable_driver_options() = from.driver_options();
  *spec.mutable_ipam() = from.ipam();
  *spec.mutable_ipam_options() = from.ipam_options();
  spec.set_ipv6(from.ipv6());
  if (spec.labels().empty()) *spec.mutable_labels() = from.labels();
  return spec;
}

Result<Network> NodeNetworks::add(const NetworkSpec& spec, const std::string& id) {
  const Result<NetworkSpec> whole = with_config(spec);
  if (!whole) return whole.refusal();
  auto network = spec.driver() == "null" ? config_only_network(spec, id, parts_.clock.now()) : made(*whole, id);
  if (!network) return network;
  if (!is_config_only(*network)) {
    const auto free = mesh::is_bridge(*network) ? check_interface(*network) : check_parent(*network, networks_);
    if (!free) return free.refusal();
  }
  std::vector<Network> after = networks_;
  after.push_back(*network);
  if (auto saved = save(std::move(after)); !saved) return saved.refusal();
  return network;
}

Result<void> NodeNetworks::remove(const std::string& id) {
  const MutexLock lock{mutex_};
  const auto gone = std::ranges::find(networks_, id, &Network::id);
  if (gone == networks_.end()) return not_found(id);
  const std::string& name = gone->spec().name();
  if (std::ranges::any_of(networks_, [&name](const Network& one) { return one.spec().config_from() == name; }))
    return Refusal{Errc::forbidden, "error while removing network: configuration network \"" + name + "\" is in use"};
  std::vector<Network> after = networks_;
  std::erase_if(after, [&](const Network& one) { return one.id() == id; });
  return save(std::move(after));
}

}  // namespace skein
