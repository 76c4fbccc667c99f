// ConnectionSlots: counts the connections of one listener of an HttpServer, and closes unauthenticated clients that are
// too many or too slow.
//
// A connection is an unauthenticated client (unauthenticated_list.h), a user, a follower (a user whose response lasts)
// or refused; each kind has a limit of its own. Closing is shutdown(2): the connection's thread then ends and calls
// leave(). Threads: one at a time.
#pragma once
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/input/unauthenticated_list.h"

namespace skein {

class ConnectionSlots {
 public:
  using Id = UnauthenticatedList::Id;
  using Clock = std::chrono::steady_clock;
  enum class Kind : std::uint8_t { unauthenticated, user, follower, refused, closed };
  struct Limits {
    std::size_t users, followers, unauthenticated, unauthenticated_of_address;
    std::chrono::milliseconds unauthenticated_time;
  };

  explicit ConnectionSlots(const Limits& limits)
      : limits_{limits}, unauthenticated_{limits.unauthenticated, limits.unauthenticated_of_address} {}

  // `socket` is a duplicate of the connection's descriptor, and is kept until leave().
  Id enter(UniqueFd socket, Kind kind);
  Id enter_unauthenticated(UniqueFd socket, const std::string& address);  // may close another unauthenticated client
  void leave(Id id);

  Result<void> has_room_for_user() const;  // unavailable: names the limit
  Result<void> make_user(Id id);           // of an unauthenticated client; likewise
  Result<void> make_follower(Id id);       // likewise
  void end_following(Id id);

  // Closes the unauthenticated clients whose time is over. Returns when the time of the next one ends.
  std::optional<Clock::time_point> close_late_unauthenticated();
  void shut_all(int how) const;  // as shutdown(2)

  Kind kind_of(Id id) const { return slots_.at(id).kind; }
  std::size_t count(Kind kind) const;

 private:
  struct Slot {
    UniqueFd socket;
    Kind kind;
    Clock::time_point since;
  };
  void set_kind(Id id, Kind kind);
  void close(Id id);

  const Limits limits_;
  Id last_ = 0;
  std::map<Id, Slot> slots_;
  std::map<Kind, std::size_t> counts_;
  UnauthenticatedList unauthenticated_;
};

}  // namespace skein
