// Reads the rule of a Traefik router, in the syntax of version 2 or 3, as hosts with path prefixes. Pure.
#pragma once
#include <compare>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"

namespace skein::cli {

inline constexpr std::size_t kRuleHostPathsMax = 1000;
inline constexpr int kRuleDepthMax = 32;

struct RuleHostPath {
  std::string host;    // lower case
  std::string prefix;  // as typed; empty: all paths
  auto operator<=>(const RuleHostPath&) const = default;
};

// Refused: a matcher other than Host and PathPrefix; a negation; a part without a host; a malformed or too large rule.
Result<std::vector<RuleHostPath>> parse_traefik_rule(std::string_view rule);

}  // namespace skein::cli
