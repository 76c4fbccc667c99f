#include "runtime/input/unauthenticated_list.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/resource.h>

#include <algorithm>

namespace skein {
namespace {

// One machine can use every address of its IPv6 network.
std::string address_group(const std::string& address) {
  constexpr std::size_t kNetworkBytes = 8;
  in6_addr parsed{};
  const std::string without_zone = address.substr(0, address.find('%'));
  if (::inet_pton(AF_INET6, without_zone.c_str(), &parsed) != 1 || IN6_IS_ADDR_V4MAPPED(&parsed)) return address;
  return "/" + std::string{reinterpret_cast<const char*>(parsed.s6_addr), kNetworkBytes};
}

}  // namespace

std::size_t within_open_files(std::size_t wanted, std::size_t part) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY) return wanted;
  return std::max<std::size_t>(1, std::min<std::size_t>(wanted, files.rlim_cur / part));
}

std::optional<UnauthenticatedList::Id> UnauthenticatedList::add(Id id, const std::string& address) {
  std::set<Id>& group = groups_[group_of_[id] = address_group(address)];
  group.insert(id);
  if (group.size() <= address_max_ && group_of_.size() <= total_max_) return std::nullopt;
  const Id surplus = group.size() > address_max_ ? *group.begin() : oldest_of_largest_group();
  remove(surplus);
  return surplus;
}

void UnauthenticatedList::remove(Id id) {
  const auto entry = group_of_.extract(id);
  if (entry.empty()) return;
  const auto group = groups_.find(entry.mapped());
  group->second.erase(id);
  if (group->second.empty()) groups_.erase(group);
}

std::optional<UnauthenticatedList::Id> UnauthenticatedList::oldest() const {
  return group_of_.empty() ? std::nullopt : std::optional{group_of_.begin()->first};
}

UnauthenticatedList::Id UnauthenticatedList::oldest_of_largest_group() const {
  const auto stays_longer = [](const auto& a, const auto& b) {
    if (a.second.size() != b.second.size()) return a.second.size() < b.second.size();
    return *a.second.begin() > *b.second.begin();
  };
  return *std::ranges::max_element(groups_, stays_longer)->second.begin();
}

}  // namespace skein
