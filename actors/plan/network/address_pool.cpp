#include "actors/plan/network/address_pool.h"

#include <algorithm>

#include "events/base/check.h"

namespace skein::plan {
namespace {

constexpr unsigned kOffsetBits = 62;  // an IPv6 subnet has more addresses than anybody will ask for
constexpr std::uint64_t kGap = 1000;  // more than are given and let go within a lease

std::uint64_t last_offset(const IpPrefix& subnet) {
  const unsigned bits = (subnet.is_v4() ? 32U : 128U) - subnet.length();
  return (std::uint64_t{1} << std::min(bits, kOffsetBits)) - 1;
}

}  // namespace

AddressPool::AddressPool(const IpamConfig& allocated) {
  const auto subnet = IpPrefix::parse(allocated.subnet());
  CHECK(subnet, "an allocated subnet is invalid");
  subnet_ = subnet->network();
  first_ = 1;
  last_ = last_offset(subnet_) - (is_v4() ? 1 : 0);
  end_ = last_ + 1;
  if (const auto range = IpPrefix::parse(allocated.ip_range())) {
    const std::uint64_t start = subnet_.offset_of(range->network()).value_or(0);
    first_ = std::max(first_, start);
    last_ = std::min(last_, start + last_offset(*range));
  }
  next_ = first_;
  reserve(allocated.gateway());
  for (const Label& aux : allocated.aux_addresses()) reserve(aux.value());
}

void AddressPool::reserve(const std::string& address) {
  if (!address.empty()) take(address.substr(0, address.find('/')) + "/" + std::to_string(subnet_.length()));
  next_ = first_;
}

std::optional<std::uint64_t> AddressPool::offset_of(const std::string& cidr) const {
  const auto address = IpPrefix::parse_address(cidr.substr(0, cidr.find('/')));
  const auto offset = address ? subnet_.offset_of(*address) : std::nullopt;
  return offset && *offset > 0 && *offset < end_ ? offset : std::nullopt;
}

bool AddressPool::could_give(const std::string& cidr) const {
  const auto offset = offset_of(cidr);
  return offset && is_in_range(*offset) && cidr.ends_with("/" + std::to_string(subnet_.length()));
}

std::optional<std::string> AddressPool::as_given(const std::string& address) const {
  const auto offset = offset_of(address);
  if (!offset) return std::nullopt;
  return subnet_.address(*offset).address_text() + "/" + std::to_string(subnet_.length());
}

bool AddressPool::claim(const std::string& cidr) {
  const std::uint64_t offset = *offset_of(cidr);
  return !taken_beside(offset).contains(offset) && taken_beside(offset).add(offset);
}

std::optional<std::string> AddressPool::give() {
  if (last_ < first_ || taken_.size() > last_ - first_) return std::nullopt;
  next_ = taken_.first_free_from(next_);
  if (next_ > last_) next_ = taken_.first_free_from(first_);
  const std::uint64_t given = next_++;
  taken_.add(given);
  return subnet_.address(given).address_text() + "/" + std::to_string(subnet_.length());
}

void AddressPool::take(const std::string& cidr) {
  const auto offset = offset_of(cidr);
  if (!offset) return;
  const bool was_free = taken_beside(*offset).add(*offset);
  if (was_free && is_in_range(*offset)) next_ = *offset + 1;  // held since before we began: go on behind it
}

void AddressPool::leave_gap() {
  if (next_ == first_) return;
  const std::uint64_t size = last_ - first_ + 1;
  next_ = first_ + (next_ - first_ + std::min(size / 2, kGap)) % size;
}

void AddressPool::let_go(const std::string& cidr) {
  if (const auto offset = offset_of(cidr)) taken_beside(*offset).remove(*offset);
}

}  // namespace skein::plan
