#include "actors/plan/revert/change_bursts.h"

#include <map>

namespace skein::plan {
namespace {

// The order in which clients deploy the parts of a stack, and that in which they remove them.
int deploy_phase(Aggregate kind) {
  return kind == Aggregate::network ? 0 : kind == Aggregate::secret ? 1 : kind == Aggregate::config ? 2 : 3;
}
int removal_phase(Aggregate kind) {
  return kind == Aggregate::service ? 0 : kind == Aggregate::secret ? 1 : kind == Aggregate::config ? 2 : 3;
}

bool is_same_caller(const Origin& a, const Origin& b) {
  return a.principal() == b.principal() && a.via() == b.via() && a.node_id() == b.node_id() && a.reason() == b.reason();
}

// The position in (first, last] before which the longest pause is.
std::size_t after_longest_pause(std::span<const UserCommand> changes, std::size_t first, std::size_t last) {
  const auto pause_before = [&](std::size_t at) { return changes[at].at_ns - changes[at - 1].at_ns; };
  std::size_t longest = last;
  for (std::size_t at = last - 1; at > first; --at)
    if (pause_before(at) > pause_before(longest)) longest = at;
  return longest;
}

}  // namespace

bool begins_burst(const UserCommand& earlier, const UserCommand& later) {
  if (earlier.origin.revert_index() != 0 || later.origin.revert_index() != 0)
    return earlier.origin.revert_index() != later.origin.revert_index();
  if (later.at_ns - earlier.at_ns > kBurstPauseNs || !is_same_caller(earlier.origin, later.origin)) return true;
  const Aggregate before = earlier.object.first, after = later.object.first;
  if (earlier.removes && later.removes) return removal_phase(after) < removal_phase(before);
  if (earlier.removes) return before != Aggregate::service;  // `stack deploy --prune` begins with removals
  return later.removes || deploy_phase(after) < deploy_phase(before);
}

std::vector<std::span<const UserCommand>> bursts_of(std::span<const UserCommand> changes) {
  std::vector<std::span<const UserCommand>> bursts;
  std::map<ObjectName, std::size_t> last_change;
  std::size_t first = 0;
  const auto cut_before = [&](std::size_t at) {
    bursts.push_back(changes.subspan(first, at - first));
    first = at;
  };
  for (std::size_t at = 0; at < changes.size(); ++at) {
    const auto [last, is_new] = last_change.try_emplace(changes[at].object, at);
    if (at > 0 && begins_burst(changes[at - 1], changes[at]))
      cut_before(at);
    else if (!is_new && last->second >= first && changes[at].origin.revert_index() == 0)
      cut_before(after_longest_pause(changes, last->second, at));
    last->second = at;
  }
  if (!changes.empty()) cut_before(changes.size());
  return bursts;
}

}  // namespace skein::plan
