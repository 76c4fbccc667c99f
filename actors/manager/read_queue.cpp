#include "actors/manager/read_queue.h"

#include <iterator>
#include <utility>

#include "actors/manager/raft_peers.h"

namespace skein {

std::optional<std::uint64_t> ReadQueue::ask() {
  if (held_ || waiting_.empty() || !asked_.empty()) return std::nullopt;
  asked_ = std::exchange(waiting_, {});
  waited_ = 0;
  return ++context_;
}

void ReadQueue::ask_again() {
  waiting_.insert(waiting_.begin(), std::make_move_iterator(asked_.begin()), std::make_move_iterator(asked_.end()));
  asked_.clear();
}

void ReadQueue::not_asked() {
  ask_again();
  held_ = true;
}

void ReadQueue::leader_changed() {
  ask_again();
  held_ = false;
}

std::vector<ReadQueue::Done> ReadQueue::answered(const raft::ReadState& state) {
  if (state.context != context_ || asked_.empty()) return {};
  if (state.index) return std::exchange(asked_, {});
  not_asked();
  return {};
}

std::vector<ReadQueue::Done> ReadQueue::settle(const raft::Raft& raft, bool disk_is_stuck) {
  if (!raft.trouble().empty())
    for (const Done& done : give_up()) done(Refusal{Errc::unavailable, raft.trouble()});
  const bool knows_all = disk_is_stuck && raft.commit() >= raft.persisted() && is_alone(raft, raft.id());
  return knows_all ? give_up() : std::vector<Done>{};
}

void ReadQueue::tick() {
  held_ = false;
  if (!asked_.empty() && ++waited_ >= kPatienceTicks) ask_again();
}

std::vector<ReadQueue::Done> ReadQueue::give_up() {
  ask_again();
  return std::exchange(waiting_, {});
}

}  // namespace skein
