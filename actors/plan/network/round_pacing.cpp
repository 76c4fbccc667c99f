#include "actors/plan/network/round_pacing.h"

#include <algorithm>
#include <utility>

namespace skein::plan {
namespace {

constexpr std::size_t kNodesOfALargeRound = 10;
constexpr std::int64_t kPauseForANode_ns = 500'000;
constexpr std::int64_t kJoinsPauseForANode_ns = 5'000'000;
// The limit grows with the round's number of nodes. With a fixed limit, a busy leader's messages would grow with the
// square of the cluster's size.
constexpr std::int64_t kLimitForANode_ns = 5'000'000;
constexpr std::int64_t kLowestLimit_ns = 500'000'000;
constexpr std::int64_t kHighestLimit_ns = 10'000'000'000;
constexpr std::int64_t kLimitAfterAFailure_ns = 1'500'000'000;
// Tasks change quickly if there is one change in this time, on average. Nodes confirm a round before the leader has
// logged their reports about it, so confirmations alone do not show that it is busy.
constexpr std::int64_t kQuickChangeInterval_ns = 2'000'000;

}  // namespace

void RoundPacing::round_sent(std::size_t nodes, bool announced_joins, std::int64_t now_ns) {
  nodes_ = nodes;
  round_ns_ = now_ns;
  has_failure_ = false;
  task_changes_ = 0;
  if (announced_joins && nodes >= kNodesOfALargeRound)
    joins_held_until_ns_ = now_ns + kJoinsPauseForANode_ns * static_cast<std::int64_t>(nodes);
}

std::int64_t RoundPacing::limit_ns() const {
  return std::clamp(kLimitForANode_ns * static_cast<std::int64_t>(nodes_), kLowestLimit_ns,
                    has_failure_ ? kLimitAfterAFailure_ns : kHighestLimit_ns);
}

std::optional<std::int64_t> RoundPacing::next_pause_ns(std::size_t unconfirmed, std::int64_t now_ns) {
  const std::int64_t left_ns = limit_ns() - (now_ns - round_ns_);
  if (nodes_ < kNodesOfALargeRound || left_ns <= 0) return std::nullopt;
  const std::int64_t pause_ns = std::min(kPauseForANode_ns * static_cast<std::int64_t>(nodes_), kLimitAfterAFailure_ns);
  const bool tasks_change_quickly = kQuickChangeInterval_ns * std::exchange(task_changes_, 0) >= pause_ns;
  if (unconfirmed <= nodes_ / 2 && (has_failure_ || !tasks_change_quickly)) return std::nullopt;
  return std::min(pause_ns, left_ns);
}

}  // namespace skein::plan
