#include "runtime/http/places.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <utility>

namespace skein {

Places::Id Places::enter(UniqueFd socket, Kind kind) {
  places_.emplace(++last_, Place{std::move(socket), kind, Clock::now()});
  ++counts_[kind];
  return last_;
}

Places::Id Places::enter_stranger(UniqueFd socket, const std::string& address) {
  const Id id = enter(std::move(socket), Kind::stranger);
  if (const std::optional<Id> surplus = strangers_.add(id, address)) close(*surplus);
  return id;
}

void Places::leave(Id id) {
  --counts_[kind_of(id)];
  strangers_.remove(id);
  places_.erase(id);
}

std::size_t Places::count(Kind kind) const {
  const auto found = counts_.find(kind);
  return found == counts_.end() ? 0 : found->second;
}

void Places::set_kind(Id id, Kind kind) {
  --counts_[std::exchange(places_.at(id).kind, kind)];
  ++counts_[kind];
  strangers_.remove(id);
}

void Places::close(Id id) {
  set_kind(id, Kind::closed);
  ::shutdown(places_.at(id).socket.get(), SHUT_RDWR);
}

Result<void> Places::has_room_for_user() const {
  if (count(Kind::user) < limits_.users) return {};
  return Refusal{Errc::unavailable, fmt::format("too many connections: at most {} at once", limits_.users)};
}

Result<void> Places::make_user(Id id) {
  if (kind_of(id) == Kind::closed) return Refusal{Errc::unavailable, "the connection was closed before the login"};
  if (kind_of(id) != Kind::stranger) return {};
  if (Result<void> room = has_room_for_user(); !room) return room;
  set_kind(id, Kind::user);
  return {};
}

Result<void> Places::make_follower(Id id) {
  if (kind_of(id) != Kind::user) return Refusal{Errc::unauthenticated, "a stream needs a login"};
  if (count(Kind::follower) >= limits_.followers)
    return Refusal{Errc::unavailable, fmt::format("too many followers: at most {} at once", limits_.followers)};
  set_kind(id, Kind::follower);
  return {};
}

void Places::end_following(Id id) { set_kind(id, Kind::user); }

std::optional<Places::Clock::time_point> Places::close_late_strangers() {
  while (const std::optional<Id> oldest = strangers_.oldest()) {
    const Clock::time_point until = places_.at(*oldest).since + limits_.stranger_time;
    if (until > Clock::now()) return until;
    close(*oldest);
  }
  return std::nullopt;
}

void Places::shut_all(int how) const {
  for (const auto& [id, place] : places_) ::shutdown(place.socket.get(), how);
}

}  // namespace skein
