#include "actors/plan/node/leader_search.h"

#include <algorithm>
#include <utility>

#include "actors/plan/node/swarm_news.h"

namespace skein::plan {

void LeaderSearch::learn(const wire::SwarmNews& news, std::int64_t now_ns) {
  if (std::exchange(leader_id_, news.leader_id()) != news.leader_id()) named_since_ns_ = now_ns;
  named_for_long_ = !leader_id_.empty() && now_ns - named_since_ns_ >= kDetourAfter_ns;
  learn_managers(learned_, news);
}

// Those the swarm named last; only when they have all been asked, those that were known at the start.
std::vector<std::string> LeaderSearch::not_asked() const {
  std::vector<std::string> addresses;
  for (const auto* managers : {&learned_, &start_}) {
    for (const wire::ManagerAddress& manager : *managers)
      if (manager.node_id() != own_id_ && !manager.addr().empty() && !asked_.contains(manager.addr()) &&
          !(detour_ && manager.node_id() == leader_id_))
        addresses.push_back(manager.addr());
    if (!addresses.empty()) break;
  }
  return addresses;
}

std::optional<std::string> LeaderSearch::next(Rng& rng) {
  const std::vector<std::string> addresses = not_asked();
  if (addresses.empty()) {
    asked_.clear();
    detour_ = std::exchange(named_for_long_, false) && !detour_;
    return std::nullopt;
  }
  std::string chosen = addresses[rng.below(addresses.size())];
  for (const wire::ManagerAddress& manager : learned_)
    if (manager.node_id() == leader_id_ && std::count(addresses.begin(), addresses.end(), manager.addr()) > 0)
      chosen = manager.addr();
  asked_.insert(chosen);
  return chosen;
}

void LeaderSearch::begin_round(const std::string& lost) {
  asked_ = {lost};
  leader_id_.clear();
  named_for_long_ = detour_ = false;
}

std::int64_t LeaderSearch::pause_ns(Rng& rng) {
  const std::int64_t whole = std::min(kPauseMax_ns, kPauseMin_ns << std::min(pauses_, 10));
  ++pauses_;
  return whole / 2 + static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(whole / 2)));
}

}  // namespace skein::plan
