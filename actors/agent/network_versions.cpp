#include "actors/agent/network_versions.h"

#include <algorithm>
#include <utility>

#include "events/views/copy_on_write.h"

namespace skein {

void NetworkVersions::take(Changes changes) {
  std::shared_ptr<NetworkState> next = std::move(earlier_);
  if (!next) next = newest_ ? newest_ : std::make_shared<NetworkState>();
  NetworkState& state = copy_on_write(next);
  for (const auto& each : std::exchange(since_earlier_, {})) plan::take_changes(state, *each);
  for (const auto& each : changes) plan::take_changes(state, *each);
  std::swap(next, newest_);
  // Complete changes are as large as a state, so they are not kept.
  if (!next || std::ranges::any_of(changes, &NetworkChanges::complete)) return;
  earlier_ = std::move(next);
  since_earlier_ = std::move(changes);
}

}  // namespace skein
