// ReadQueue: read barriers that wait for Raft (events/raft, read index). Many share one question: while one is under
// way, those that come wait for the next, for a read must see everything acknowledged before it was asked for.
//
// A machine: ask() says what to ask Raft, answered() what came of it. An answer that is lost, or comes without an index
// because the lead changed, is asked for again: a barrier has no effects. One owner, no clock: tick() is time.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "events/base/result.h"
#include "events/raft/raft.h"
#include "events/raft/ready.h"

namespace skein {

class ReadQueue {
 public:
  using Done = std::function<void(const Result<void>&)>;

  void add(Done done) { waiting_.push_back(std::move(done)); }
  // The context of a question to put to Raft now; nullopt: nobody waits, or a question is under way.
  std::optional<std::uint64_t> ask();
  void not_asked();       // Raft knows no leader: try again at the next tick
  void leader_changed();  // whoever was asked does not lead any more, and another may: ask at once
  // Those who may read once the answer's index is folded; nobody if it answers no question of ours.
  std::vector<Done> answered(const raft::ReadState& state);
  // For those whom Raft will not answer. A manager whose log differs from the leader's refuses them. The only voter
  // cannot begin a term while its disk is stuck, but nobody else commits: it returns them, to read at its commit index.
  std::vector<Done> settle(const raft::Raft& raft, bool disk_is_stuck);
  void tick();
  std::vector<Done> give_up();  // everybody who waits

 private:
  static constexpr unsigned kPatienceTicks = 10;
  void ask_again();

  std::vector<Done> waiting_, asked_;
  std::uint64_t context_ = 0;
  unsigned waited_ = 0;  // ticks since the question
  bool held_ = false;    // until the next tick
};

}  // namespace skein
