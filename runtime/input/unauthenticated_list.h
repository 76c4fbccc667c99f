// UnauthenticatedList: the connections of one listener whose clients have not shown who they are, and which of them is
// closed when there are too many.
//
// A newcomer is never turned away, because a real client may come from the same address as many silent ones. Instead
// the oldest connection of the address that has most is closed. IPv6 addresses count by their /64 network. The list
// holds numbers, not sockets. Threads: one at a time.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace skein {

// `wanted`, or less if that is more than one `part` of the files that the process may open; at least 1.
std::size_t within_open_files(std::size_t wanted, std::size_t part);

class UnauthenticatedList {
 public:
  using Id = std::uint64_t;  // a later connection has a higher one

  UnauthenticatedList(std::size_t total_max, std::size_t address_max)
      : total_max_{total_max}, address_max_{address_max} {}

  // `address`: "10.0.0.7" or "2001:db8::7". Returns the connection that the caller must close; it has left the list.
  std::optional<Id> add(Id id, const std::string& address);
  void remove(Id id);  // does nothing if it is not in the list
  std::optional<Id> oldest() const;

 private:
  Id oldest_of_largest_group() const;

  const std::size_t total_max_, address_max_;
  std::map<Id, std::string> group_of_;
  std::map<std::string, std::set<Id>> groups_;  // none is empty
};

}  // namespace skein
