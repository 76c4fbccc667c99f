#include "runtime/http/connection_slots.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <utility>

namespace skein {

ConnectionSlots::Id ConnectionSlots::enter(UniqueFd socket, Kind kind) {
  slots_.emplace(++last_, Slot{std::move(socket), kind, Clock::now()});
  ++counts_[kind];
  return last_;
}

ConnectionSlots::Id ConnectionSlots::enter_unauthenticated(UniqueFd socket, const std::string& address) {
  const Id id = enter(std::move(socket), Kind::unauthenticated);
  if (const std::optional<Id> surplus = unauthenticated_.add(id, address)) close(*surplus);
  return id;
}

void ConnectionSlots::leave(Id id) {
  --counts_[kind_of(id)];
  unauthenticated_.remove(id);
  slots_.erase(id);
}

std::size_t ConnectionSlots::count(Kind kind) const {
  const auto found = counts_.find(kind);
  return found == counts_.end() ? 0 : found->second;
}

void ConnectionSlots::set_kind(Id id, Kind kind) {
  --counts_[std::exchange(slots_.at(id).kind, kind)];
  ++counts_[kind];
  unauthenticated_.remove(id);
}

void ConnectionSlots::close(Id id) {
  set_kind(id, Kind::closed);
  ::shutdown(slots_.at(id).socket.get(), SHUT_RDWR);
}

Result<void> ConnectionSlots::has_room_for_user() const {
  if (count(Kind::user) < limits_.users) return {};
  return Refusal{Errc::unavailable, fmt::format("too many connections: at most {} at once", limits_.users)};
}

Result<void> ConnectionSlots::make_user(Id id) {
  if (kind_of(id) == Kind::closed) return Refusal{Errc::unavailable, "the connection was closed before the login"};
  if (kind_of(id) != Kind::unauthenticated) return {};
  if (Result<void> room = has_room_for_user(); !room) return room;
  set_kind(id, Kind::user);
  return {};
}

Result<void> ConnectionSlots::make_follower(Id id) {
  if (kind_of(id) != Kind::user) return Refusal{Errc::unauthenticated, "a stream needs a login"};
  if (count(Kind::follower) >= limits_.followers)
    return Refusal{Errc::unavailable, fmt::format("too many followers: at most {} at once", limits_.followers)};
  set_kind(id, Kind::follower);
  return {};
}

void ConnectionSlots::end_following(Id id) { set_kind(id, Kind::user); }

std::optional<ConnectionSlots::Clock::time_point> ConnectionSlots::close_late_unauthenticated() {
  while (const std::optional<Id> oldest = unauthenticated_.oldest()) {
    const Clock::time_point until = slots_.at(*oldest).since + limits_.unauthenticated_time;
    if (until > Clock::now()) return until;
    close(*oldest);
  }
  return std::nullopt;
}

void ConnectionSlots::shut_all(int how) const {
  for (const auto& [id, slot] : slots_) ::shutdown(slot.socket.get(), how);
}

}  // namespace skein
