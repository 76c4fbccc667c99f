// Principals: who is behind each connection that gRPC was given, found again by the name gRPC has for it ("fd:12").
//
// gRPC closes a descriptor when it likes and its number is used again; a late call of the old connection must not be
// taken for one of the new. So a number, once given out, stands for the same principal for ever: a connection of
// another principal moves to a free number. Bounded by descriptors times distinct principals.
// Threads: admit() from one at a time; of() from any.
#pragma once
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "runtime/system/published.h"

namespace skein {

struct Principal {
  std::string name;            // "alice (uid 1000)"
  std::string acting_as = {};  // Caller::acting_as
  bool operator==(const Principal&) const = default;
};

class Principals {
 public:
  // The descriptor to hand to gRPC in place of `fd`, which it owns; nullopt (fd closed) when none is left.
  std::optional<int> admit(int fd, const Principal& principal);
  // Of a call, by ServerContext::peer(). nullopt: a connection that was never admitted.
  std::optional<Principal> of(const std::string& peer) const;

 private:
  using ByDescriptor = std::vector<const Principal*>;  // null: the number was never given out
  std::deque<Principal> known_;                        // only grows, so that its elements stay where they are
  Published<ByDescriptor> by_fd_{ByDescriptor{}};
};

}  // namespace skein
