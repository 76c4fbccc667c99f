// RoundPacing: when the leader may send the next round of network messages (network_updates.h).
//
// A message and its confirmation cost both ends much more than a further change in it. So a round that reaches many
// nodes is followed by a pause, in which changes gather. The pause is repeated, up to a limit, while most of those
// nodes have not confirmed, or while tasks change quickly. Pure; times are those of the steady clock.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>

namespace skein::plan {

class RoundPacing {
 public:
  void round_sent(std::size_t nodes, bool announced_joins, std::int64_t now_ns);
  void task_changed() { ++task_changes_; }
  // Of a node or a task. The other nodes send connections there until the next round. So that round has a lower limit,
  // and does not wait for further changes.
  void note_failure() { has_failure_ = true; }

  // For a call after a round, and after each pause. `unconfirmed`: nodes of that round. nullopt: the next may begin.
  std::optional<std::int64_t> next_pause_ns(std::size_t unconfirmed, std::int64_t now_ns);
  // A join makes every node replace its rules that list all nodes. After a large round with joins, further ones gather.
  bool holds_joins(std::int64_t now_ns) const { return now_ns < joins_held_until_ns_; }

 private:
  std::int64_t limit_ns() const;  // of all pauses after the last round

  std::size_t nodes_ = 0;          // of the last round
  std::int64_t round_ns_ = 0;      // its time
  bool has_failure_ = false;       // since then
  std::int64_t task_changes_ = 0;  // in the current pause
  std::int64_t joins_held_until_ns_ = 0;
};

}  // namespace skein::plan
