#include "runtime/containers/networks/network_choice.h"

#include <algorithm>
#include <utility>

#include "events/domain/ip_prefix.h"
#include "events/domain/network_plan.h"
#include "netmesh/plan/subnet_choice.h"

namespace skein {
namespace {

constexpr unsigned kIpv6Length = 64;

Refusal refused(const std::string& text) { return {Errc::forbidden, text}; }

bool meets_any(const IpPrefix& subnet, const std::vector<std::string>& used) {
  return std::any_of(used.begin(), used.end(), [&](const std::string& text) {
    const auto other = IpPrefix::parse(text);
    return other && other->overlaps(subnet);
  });
}

// A route to a larger subnet is not in the way: the kernel prefers the bridge's.
bool is_taken(const IpPrefix& subnet, const SubnetFacts& facts) {
  return meets_any(subnet, facts.used) || std::ranges::any_of(facts.routed, [&](const std::string& text) {
           const auto route = IpPrefix::parse(text);
           return route && route->overlaps(subnet) && route->length() >= subnet.length();
         });
}

// The default bridge gets the first subnet of Docker's pool.
Result<IpPrefix> free_subnet(const SubnetFacts& facts, bool is_default) {
  std::vector<std::string> pool = facts.pool.empty() ? mesh::default_bridge_pool() : facts.pool;
  if (is_default && facts.pool.empty()) pool.insert(pool.begin(), "172.17.0.0/16");
  for (const bool within_routes : {false, true}) {
    for (const std::string& text : pool) {
      const auto subnet = IpPrefix::parse(text);
      if (subnet && !is_taken(*subnet, facts) && (within_routes || !meets_any(*subnet, facts.routed))) return *subnet;
    }
  }
  return refused(
      "could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network");
}

// The first /64 that no other network uses.
Result<IpPrefix> free_ipv6_subnet(const std::vector<std::string>& used, const std::string& unique_local) {
  const auto own = IpPrefix::parse(unique_local);
  for (std::uint64_t n = 0; own && n < 65536; ++n)
    if (const auto subnet = own->subnet(kIpv6Length, n); subnet && !meets_any(*subnet, used)) return *subnet;
  return refused(
      "could not find an available, non-overlapping IPv6 address pool among the defaults to assign to the network");
}

// Checks the subnet that the user has given, and that its gateway and range are in it.
Result<void> check_config(const SubnetFacts& facts, IpamConfig& config) {
  const auto subnet = IpPrefix::parse(config.subnet());
  if (!subnet) return Refusal{Errc::invalid, "invalid subnet " + config.subnet() + ": invalid CIDR block notation"};
  config.set_subnet(subnet->network().text());  // "10.1.0.1/24" stands for the subnet that contains the address
  if (subnet->length() > (subnet->is_v4() ? 30U : 126U) || subnet->length() < 8)
    return Refusal{Errc::invalid, "invalid subnet " + config.subnet() + ": it is too small for containers"};
  if (is_taken(*subnet, facts))
    return Refusal{Errc::forbidden, "Pool overlaps with other one on this address space", Detail::subnet_taken};
  if (config.gateway().empty()) config.set_gateway(subnet->address(1).address_text());
  const auto gateway = IpPrefix::parse_address(config.gateway());
  if (!gateway || !subnet->contains(*gateway)) return refused("no matching subnet for gateway " + config.gateway());
  if (config.ip_range().empty()) return {};
  const auto range = IpPrefix::parse(config.ip_range());
  if (!range || !subnet->contains(*range))
    return Refusal{Errc::invalid, "invalid ip-range " + config.ip_range() + ": it is not in subnet " + config.subnet()};
  return {};
}

bool is_broadcast(const IpPrefix& subnet, const IpPrefix& address) {
  return subnet.is_v4() && subnet.offset_of(address) == (std::uint64_t{1} << (32 - subnet.length())) - 1;
}

Result<void> check_aux_addresses(const std::string& name, const IpPrefix& subnet, const IpamConfig& config) {
  for (const Label& aux : config.aux_addresses()) {
    const std::string pair = "(" + aux.key() + ":" + aux.value() + ")";
    const auto address = IpPrefix::parse_address(aux.value());
    if (!address) return invalid("non parsable secondary ip address " + pair + " passed for network " + name);
    if (!subnet.contains(*address))
      return refused("auxiliary address: " + pair + " must belong to the master pool: " + subnet.network().text());
  }
  return {};
}

const IpamConfig* config_of(const Network& network, bool v4) {
  for (const IpamConfig& config : network.ipam())
    if (const auto subnet = IpPrefix::parse(config.subnet()); subnet && subnet->is_v4() == v4) return &config;
  return nullptr;
}

// An IPv6 address has several spellings; these are those of address_text().
std::set<std::string> reserved(const IpamConfig& config) {
  std::set<std::string> out;
  const auto add = [&out](const std::string& typed) {
    if (const auto address = IpPrefix::parse_address(typed)) out.insert(address->address_text());
  };
  add(config.gateway());
  for (const Label& each : config.aux_addresses()) add(each.value());
  return out;
}

// Chooses addresses of one family on one network.
class Choosing {
 public:
  Choosing(const IpamConfig& config, const std::set<std::string>& taken)
      : subnet_{*IpPrefix::parse(config.subnet())}, taken_{taken}, reserved_{reserved(config)} {
    const auto range = IpPrefix::parse(config.ip_range());
    range_ = range ? *range : subnet_;
  }
  bool is_v4() const { return subnet_.is_v4(); }

  Result<std::string> chosen(const std::string& typed) const {
    const auto address = IpPrefix::parse_address(typed);
    if (!address || !subnet_.contains(*address))
      return Refusal{Errc::invalid,
                     "invalid address " + typed + ": It does not belong to any of this network's subnets"};
    if (!is_free(*address) || is_broadcast(subnet_, *address)) return refused("Address already in use");
    return with_length(*address);
  }
  Result<std::string> kept_or_next(const std::string& before) const {
    const auto old = IpPrefix::parse_address(before);
    if (old && subnet_.contains(*old) && is_free(*old)) return with_length(*old);
    const unsigned width = range_.is_v4() ? 32 : 128;
    const std::uint64_t size =
        width - range_.length() >= 32 ? UINT32_MAX : std::uint64_t{1} << (width - range_.length());
    for (std::uint64_t n = 0; n < size; ++n)
      if (const IpPrefix next = range_.network().address(n); is_host(next) && is_free(next)) return with_length(next);
    return refused("no available addresses on this network's address pools");
  }

 private:
  bool is_free(const IpPrefix& address) const {
    return !taken_.contains(address.address_text()) && !reserved_.contains(address.address_text());
  }
  // Neither the network address nor the broadcast address.
  bool is_host(const IpPrefix& address) const {
    return subnet_.offset_of(address).value_or(0) != 0 && !is_broadcast(subnet_, address);
  }
  std::string with_length(const IpPrefix& address) const {
    return address.address_text() + "/" + std::to_string(subnet_.length());
  }

  const IpPrefix subnet_;
  IpPrefix range_ = subnet_;
  const std::set<std::string>& taken_;
  const std::set<std::string> reserved_;
};

// The first of `addresses` that belongs to the family; empty: none.
std::string of_family(const google::protobuf::RepeatedPtrField<std::string>& addresses, bool v4) {
  for (const std::string& each : addresses)
    if (const auto address = IpPrefix::parse_address(without_length(each)); address && address->is_v4() == v4)
      return without_length(each);
  return {};
}

}  // namespace

std::string without_length(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }

Result<void> choose_subnets(const SubnetFacts& facts, Network& network) {
  SubnetFacts for_typed = facts;
  std::erase(for_typed.used, facts.yielding);
  std::erase(for_typed.routed, facts.yielding);
  network.clear_ipam();
  for (IpamConfig config : network.spec().ipam()) {
    if (config.subnet().empty()) continue;
    if (auto fine = check_config(for_typed, config); !fine) return fine;
    *network.add_ipam() = std::move(config);
  }
  for (const bool v4 : {true, false}) {
    if (config_of(network, v4) != nullptr || (!v4 && !network.spec().ipv6())) continue;
    const auto subnet =
        v4 ? free_subnet(facts, network.spec().name() == "bridge") : free_ipv6_subnet(facts.used, facts.unique_local);
    if (!subnet) return subnet.refusal();
    IpamConfig& config = *network.add_ipam();
    config.set_subnet(subnet->text());
    config.set_gateway(subnet->address(1).address_text());
  }
  return {};
}

Result<void> check_new_subnets(const NetworkSpec& spec) {
  for (const IpamConfig& config : spec.ipam()) {
    if (config.subnet().empty() && config.ByteSizeLong() > 0)
      return invalid("ipam configuration: a gateway, range or auxiliary address needs a subnet in the same entry");
    const auto subnet = IpPrefix::parse(config.subnet());
    if (!subnet) continue;  // choose_subnets() refuses an invalid subnet and ignores an empty one
    if (auto usable = network::check_usable_by_hosts(*subnet, config); !usable) return usable;
    if (const auto gateway = IpPrefix::parse_address(config.gateway()); gateway && is_broadcast(*subnet, *gateway))
      return invalid("ipam configuration: gateway " + config.gateway() + " is the subnet's broadcast address");
    if (auto inside = check_aux_addresses(spec.name(), *subnet, config); !inside) return inside;
  }
  return {};
}

Result<void> choose_addresses(const Network& network, const std::set<std::string>& taken, TaskNetwork& attachment) {
  const auto before = attachment.addresses();
  attachment.clear_addresses();
  for (const bool v4 : {true, false}) {
    const IpamConfig* config = config_of(network, v4);
    const std::string typed = of_family(attachment.chosen(), v4);
    if (config == nullptr && !typed.empty())
      return Refusal{Errc::invalid, "network " + network.spec().name() + " has no subnet for " + typed};
    if (config == nullptr) continue;
    const Choosing choosing{*config, taken};
    const auto address = typed.empty() ? choosing.kept_or_next(of_family(before, v4)) : choosing.chosen(typed);
    if (!address) return address.refusal();
    attachment.add_addresses(*address);
  }
  return {};
}

}  // namespace skein
