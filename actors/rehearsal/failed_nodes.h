// Which nodes `skein rehearse --fail` means. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "actors/rehearsal/outage.h"
#include "events/base/result.h"
#include "events/views/view.h"

namespace skein::outage {

inline constexpr std::size_t kFailWordsMax = 1000;

// A word is a node (id, host name or prefix of an id), a constraint ("node.labels.zone==b", "node.role==manager"), a
// label ("zone=b"), or "each". Returns one failure of all the nodes that the words name. With "each" there is one
// failure for every other node that is ready, together with those. Refused: a word names no node.
Result<std::vector<NodeIds>> failures_named(const View& view, const std::vector<std::string>& words);

}  // namespace skein::outage
