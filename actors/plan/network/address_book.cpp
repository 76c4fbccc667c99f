#include "actors/plan/network/address_book.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/network/packed_values.h"
#include "events/base/check.h"
#include "events/domain/network.h"

namespace skein::plan {
namespace {

bool is_v4(const std::string& cidr) { return cidr.find(':') == std::string::npos; }

}  // namespace

void AddressBook::set_network(const Network& network) {
  if (network.spec().driver() != network::kOverlay || knows(network.id())) return;
  Overlay& added = networks_[network.id()] = {++networks_added_, network.spec().name(), {}};
  for (const IpamConfig& ipam : network.ipam()) added.pools.emplace_back(ipam);
  network_ids_[added.number] = network.id();
}

void AddressBook::network_gone(const std::string& id) {
  const auto network = networks_.find(id);
  if (network == networks_.end()) return;
  network_ids_.erase(network->second.number);
  networks_.erase(network);
}

std::vector<AddressBook::Held> AddressBook::held_by(const std::string& holder) const {
  std::vector<Held> held;
  const auto packed = holders_.find(holder);
  if (packed == holders_.end()) return held;
  for (std::string_view rest = packed->second; !rest.empty();) {
    const auto id = network_ids_.find(static_cast<std::uint32_t>(take_packed_number(rest)));
    const bool logged = is_marked_address(rest);
    std::string cidr = take_packed_address(rest);
    if (id != network_ids_.end()) held.push_back({{id->second, std::move(cidr)}, logged});
  }
  return held;
}

void AddressBook::set_held(const std::string& holder, const std::vector<Held>& held) {
  std::string packed;
  for (const Held& one : held) {
    const auto network = networks_.find(one.address.network_id);
    if (network == networks_.end()) continue;
    append_packed_number(network->second.number, packed);
    append_packed_address(one.address.cidr, one.logged, packed);
  }
  if (packed.empty())
    holders_.erase(InlineId{holder});
  else
    holders_.insert_or_assign(InlineId{holder}, PackedHeld{packed});
}

bool AddressBook::fits(const std::string& network_id, const std::string& cidr) const {
  const auto network = networks_.find(network_id);
  return network != networks_.end() &&
         std::ranges::any_of(network->second.pools, [&](const AddressPool& pool) { return pool.could_give(cidr); });
}

Result<void> AddressBook::give_one(const std::string& network_id, bool v4, std::vector<Held>& held, Addresses& out) {
  const auto had = std::find_if(held.begin(), held.end(), [&](const Held& one) {
    return one.address.network_id == network_id && is_v4(one.address.cidr) == v4;
  });
  if (had != held.end()) {
    out.push_back(had->address);
    return {};
  }
  bool has_family = false;
  for (AddressPool& pool : networks_.at(network_id).pools) {
    if (pool.is_v4() != v4) continue;
    has_family = true;
    if (auto cidr = pool.give()) {
      out.push_back({network_id, *std::move(cidr)});
      held.push_back({out.back(), false});
      return {};
    }
  }
  if (!has_family) return {};
  return Refusal{Errc::exhausted, fmt::format("no available {} addresses on network {}: its subnet is full",
                                              v4 ? "IPv4" : "IPv6", networks_.at(network_id).name)};
}

Result<AddressBook::Addresses> AddressBook::give(const std::string& holder, const std::vector<std::string>& networks,
                                                 bool v6) {
  Addresses out;
  std::vector<Held> held = held_by(holder);
  const std::size_t before = held.size();
  for (const std::string& network : networks) {
    Result<void> given = give_one(network, true, held, out);
    if (given && v6) given = give_one(network, false, held, out);
    if (given) continue;
    for (std::size_t i = before; i < held.size(); ++i) let_go(held[i].address);
    return given.refusal();
  }
  set_held(holder, held);
  return out;
}

void AddressBook::put_back(const std::string& holder) {
  std::vector<Held> held = held_by(holder);
  std::erase_if(held, [&](const Held& one) {
    if (!one.logged) let_go(one.address);
    return !one.logged;
  });
  set_held(holder, held);
}

std::pair<AddressPool*, std::string> AddressBook::place_of(const std::string& network_id, const std::string& address) {
  for (AddressPool& pool : networks_.at(network_id).pools)
    if (auto cidr = pool.as_given(address)) return {&pool, *std::move(cidr)};
  return {};
}

Result<void> AddressBook::choose(const std::string& holder, const std::string& network_id, const std::string& address) {
  const auto [pool, cidr] = place_of(network_id, address);
  if (pool == nullptr)
    return Refusal{Errc::invalid, "no configured subnet or ip-range contain the IP address " + address};
  const Address chosen{network_id, cidr};
  std::vector<Held> held = held_by(holder);
  if (std::ranges::find(held, chosen, &Held::address) != held.end()) return {};
  if (!pool->claim(cidr)) return Refusal{Errc::forbidden, "Address already in use"};
  held.insert(held.begin(), {chosen, false});  // before one that it may have had there: give() takes the first
  set_held(holder, held);
  return {};
}

bool AddressBook::is_quarantined(const std::string& network_id, const std::string& address) const {
  return std::any_of(quarantine_.begin(), quarantine_.end(), [&](const Resting& one) {
    return one.address.network_id == network_id && one.address.cidr.starts_with(address + "/");
  });
}

void AddressBook::holds(const std::string& holder, const Addresses& addresses, std::uint64_t index,
                        std::int64_t now_ns) {
  if (addresses.empty() && !holders_.contains(holder)) return;
  std::vector<Held> held = held_by(holder);
  std::erase_if(held, [&](const Held& one) {
    const bool stays = !one.logged || std::find(addresses.begin(), addresses.end(), one.address) != addresses.end();
    if (!stays) quarantine_.push_back({one.address, index, now_ns});
    return !stays;
  });
  for (const Address& address : addresses) {
    const auto known = std::find_if(held.begin(), held.end(), [&](const Held& one) { return one.address == address; });
    if (known != held.end()) {
      known->logged = true;
    } else {
      take(address);
      held.push_back({address, true});
    }
  }
  set_held(holder, held);
}

void AddressBook::rests_since(const Address& address, std::uint64_t index, std::int64_t at_ns) {
  take(address);
  quarantine_.push_back({address, index, at_ns});
}

void AddressBook::leave_gaps() {
  for (auto& [id, network] : networks_)
    for (AddressPool& pool : network.pools) pool.leave_gap();
}

bool AddressBook::settle(std::uint64_t index, std::int64_t now_ns) {
  bool freed = false;
  while (!quarantine_.empty()) {
    const Resting& oldest = quarantine_.front();
    if (oldest.index > index && now_ns - oldest.at_ns < kLeaseNs) break;
    let_go(oldest.address);
    quarantine_.pop_front();
    freed = true;
  }
  return freed;
}

void AddressBook::take(const Address& address) {
  const auto network = networks_.find(address.network_id);
  if (network == networks_.end()) return;
  for (AddressPool& pool : network->second.pools) pool.take(address.cidr);
}

void AddressBook::let_go(const Address& address) {
  const auto network = networks_.find(address.network_id);
  if (network == networks_.end()) return;
  for (AddressPool& pool : network->second.pools) pool.let_go(address.cidr);
}

}  // namespace skein::plan
