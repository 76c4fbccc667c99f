#include "actors/manager/retention/retention_plan.h"

#include <algorithm>
#include <optional>

#include "events/domain/log_retention.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

// The oldest records may be much larger than the average, so a step drops at most this fraction, and measures again.
constexpr std::uint64_t kSizeStepsMin = 16;

std::uint64_t records_over_size(std::uint64_t records, std::uint64_t used, std::uint64_t limit, std::uint64_t span) {
  if (limit == 0 || used <= limit) return 0;
  const double excess = static_cast<double>(used - limit) / static_cast<double>(used);
  const auto estimate = static_cast<std::uint64_t>(excess * static_cast<double>(records));
  return std::max(span, std::min(estimate, records / kSizeStepsMin));
}

}  // namespace

DropPlan plan_drop(const Cluster& cluster, const LogMeasure& log, const RetentionRules& rules) {
  const auto whole_spans = [&rules](std::uint64_t index) { return index / rules.span * rules.span; };
  const log_retention::Settings limits = log_retention::settings_of(cluster);
  const std::uint64_t dropped = cluster.dropped().last_index(), last = std::max(log.last, dropped);
  const std::uint64_t by_age = limits.age_ns > 0 ? whole_spans(log.last_aged) : 0;
  const std::uint64_t by_size =
      whole_spans(dropped + records_over_size(last - dropped, log.used_bytes, static_cast<std::uint64_t>(limits.bytes),
                                              rules.span));
  DropPlan plan{std::max(by_age, by_size), by_age >= by_size ? settings::kLogKeepAge : settings::kLogKeepSize, {}};
  const auto hold_at = [&](std::uint64_t index, const std::string& by) {
    const std::uint64_t allowed = std::max(dropped, whole_spans(index));
    if (plan.last <= allowed) return;
    plan.last = allowed;
    plan.held_by = by;
  };
  if (const std::optional<log_retention::Hold> hold = log_retention::oldest_hold(cluster))
    hold_at(hold->index, hold->by);
  hold_at(last - std::min(last, rules.kept_min), "the minimum of " + std::to_string(rules.kept_min) + " records");
  plan.last = std::min(plan.last, dropped + rules.spans_at_once * rules.span);
  return plan;
}

}  // namespace skein
