#include "actors/plan/network/held_digests.h"

#include <algorithm>
#include <string>

namespace skein::plan {

bool HeldDigests::holds(const TaskDigest& wanted) const {
  const auto held = digests_.find(wanted.network_id());
  return !lacks_parts_ && held != digests_.end() && held->second == wanted.digest();
}

bool HeldDigests::follow(const NetworkChanges& changes) {
  if (changes.complete()) {
    const bool fits = std::ranges::all_of(changes.kept(), [this](const TaskDigest& one) { return holds(one); });
    digests_.clear();
    if (!fits) return false;
    for (const TaskDigest& one : changes.kept()) digests_[one.network_id()] = one.digest();
  }
  for (const std::string& id : changes.networks_gone()) digests_.erase(id);
  for (const TaskDigest& one : changes.digests()) digests_[one.network_id()] = one.digest();
  lacks_parts_ = changes.more();
  return true;
}

TaskDigests HeldDigests::offer() const {
  TaskDigests all;
  if (lacks_parts_) return all;
  for (const auto& [id, digest] : digests_) {
    TaskDigest& one = *all.Add();
    *one.mutable_network_id() = id;
    one.set_digest(digest);
  }
  return all;
}

}  // namespace skein::plan
