#include "actors/plan/network/round_pacing.h"

#include <algorithm>
#include <utility>

namespace skein::plan {
namespace {

constexpr std::size_t kNodesOfALargeRound = 10;
constexpr std::chrono::nanoseconds kPauseForANode = std::chrono::microseconds{500};
constexpr std::chrono::nanoseconds kJoinsPauseForANode = std::chrono::milliseconds{5};
// The limit grows with the round's number of nodes. With a fixed limit, a busy leader's messages would grow with the
// square of the cluster's size.
constexpr std::chrono::nanoseconds kLimitForANode = std::chrono::milliseconds{5};
constexpr std::chrono::nanoseconds kLowestLimit = std::chrono::milliseconds{500};
constexpr std::chrono::nanoseconds kHighestLimit = std::chrono::seconds{10};
constexpr std::chrono::nanoseconds kLimitAfterAFailure = std::chrono::milliseconds{1500};
// Tasks change quickly if there is one change in this time, on average. Nodes confirm a round before the leader has
// logged their reports about it, so confirmations alone do not show that it is busy.
constexpr std::chrono::nanoseconds kQuickChangeInterval = std::chrono::milliseconds{2};

}  // namespace

void RoundPacing::round_sent(std::size_t nodes, bool announced_joins, std::int64_t now_ns) {
  nodes_ = nodes;
  round_ns_ = now_ns;
  has_failure_ = false;
  task_changes_ = 0;
  if (announced_joins && nodes >= kNodesOfALargeRound)
    joins_held_until_ns_ = now_ns + (kJoinsPauseForANode * static_cast<std::int64_t>(nodes)).count();
}

std::chrono::nanoseconds RoundPacing::limit() const {
  return std::clamp(kLimitForANode * static_cast<std::int64_t>(nodes_), kLowestLimit,
                    has_failure_ ? kLimitAfterAFailure : kHighestLimit);
}

std::optional<std::chrono::nanoseconds> RoundPacing::next_pause(std::size_t unconfirmed, std::int64_t now_ns) {
  const std::chrono::nanoseconds left = limit() - std::chrono::nanoseconds{now_ns - round_ns_};
  if (nodes_ < kNodesOfALargeRound || left.count() <= 0) return std::nullopt;
  const auto pause = std::min(kPauseForANode * static_cast<std::int64_t>(nodes_), kLimitAfterAFailure);
  const bool tasks_change_quickly = kQuickChangeInterval * std::exchange(task_changes_, 0) >= pause;
  if (unconfirmed <= nodes_ / 2 && (has_failure_ || !tasks_change_quickly)) return std::nullopt;
  return std::min(pause, left);
}

}  // namespace skein::plan
