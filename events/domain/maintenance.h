// The label that `skein node drain` gives a node. It tells which nodes a round of maintenance is done with. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "events/base/text.h"
#include "events/proto/state.pb.h"

namespace skein::maintenance {

inline constexpr std::string_view kLabel = "skein.drained-at";  // seconds since 1970
inline constexpr std::int64_t kRound_s = 3 * std::int64_t{86'400};

inline std::optional<std::uint32_t> drained_at_s(const Node& node) {
  const auto label = std::ranges::find(node.spec().labels(), kLabel, &Label::key);
  return label == node.spec().labels().end() ? std::nullopt : parse_number<std::uint32_t>(label->value());
}

// `other` has had its turn in the round in which `drained` has its own. Data that moves there need not move again.
inline bool had_its_turn(const Node& other, const Node& drained) {
  const std::optional<std::uint32_t> then = drained_at_s(other), now = drained_at_s(drained);
  return drained.spec().availability() == NodeSpec::DRAIN && then && now &&
         std::abs(std::int64_t{*now} - *then) < kRound_s;
}

}  // namespace skein::maintenance
