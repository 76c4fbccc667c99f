#include "actors/plan/node/membership.h"

#include <algorithm>

namespace skein::plan {
namespace {

using Kind = MembershipStep::Kind;
using Seat = ManagerEntry::Seat;

// Without `leaving`: can the voters that are left decide anything?
bool quorum_without(const std::vector<ManagerEntry>& entries, const ManagerEntry& leaving) {
  std::ptrdiff_t voters = 0;
  std::ptrdiff_t reachable = 0;
  for (const ManagerEntry& entry : entries) {
    if (entry.seat != Seat::voter || &entry == &leaving) continue;
    ++voters;
    if (entry.reachable) ++reachable;
  }
  return voters > 0 && reachable >= voters / 2 + 1;
}

bool is_filling(const std::vector<ManagerEntry>& entries, const std::string& self) {
  return std::ranges::any_of(entries, [&](const ManagerEntry& entry) { return entry.id == self && entry.filling; });
}

bool may_go(const std::vector<ManagerEntry>& entries, const ManagerEntry& entry, const std::string& self) {
  const bool needed = entry.id != self && entry.reachable && is_filling(entries, self);
  return !needed && quorum_without(entries, entry);
}

MembershipStep step_for(const std::vector<ManagerEntry>& entries, const ManagerEntry& entry, const std::string& self) {
  if (entry.seat == Seat::none) {
    if (entry.role == MANAGER) return {Kind::demote, entry.id, {}};
    if (entry.wanted == MANAGER && !entry.offer.empty()) return {Kind::admit, entry.id, entry.offer};
    return {};
  }
  if (entry.wanted != MANAGER) {
    if (!may_go(entries, entry, self)) return {Kind::wait, entry.id, {}};
    return {entry.id == self ? Kind::hand_over : Kind::remove, entry.id, {}};
  }
  if (!entry.offer.empty() && entry.offer != entry.addr) return {Kind::move, entry.id, entry.offer};
  if (entry.role == MANAGER && !entry.addr.empty() && entry.known_addr != entry.addr)
    return {Kind::note, entry.id, entry.addr};
  // A learner that has forced a new cluster votes without having been raised.
  if (entry.id == self && entry.seat == Seat::voter && entry.role != MANAGER) return {Kind::note, entry.id, entry.addr};
  if (entry.seat == Seat::voter) return {};
  if (!entry.reachable || !entry.caught_up) return {Kind::wait, entry.id, {}};
  return {Kind::raise, entry.id, entry.addr};
}

}  // namespace

MembershipStep next_step(const std::vector<ManagerEntry>& entries, const std::string& self) {
  MembershipStep next;
  for (const ManagerEntry& entry : entries) {
    MembershipStep step = step_for(entries, entry, self);
    if (step.kind != Kind::rest && step.kind != Kind::wait) return step;
    if (next.kind == Kind::rest) next = std::move(step);
  }
  return next;
}

const char* name_of(MembershipStep::Kind kind) {
  switch (kind) {
    case Kind::rest:
      return "rest";
    case Kind::wait:
      return "wait";
    case Kind::admit:
      return "admit";
    case Kind::raise:
      return "raise";
    case Kind::move:
      return "move";
    case Kind::note:
      return "note";
    case Kind::remove:
      return "remove";
    case Kind::hand_over:
      return "hand over";
    case Kind::demote:
      return "demote";
  }
  return "?";
}

}  // namespace skein::plan
