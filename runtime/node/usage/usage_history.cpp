#include "runtime/node/usage/usage_history.h"

#include <algorithm>

#include "events/domain/usage_steps.h"

namespace skein {
namespace {

// If all series are in use, further ones are not begun, so that they do not displace each other at each sample.
void add_usage_levels(std::map<std::string, UsageSeries>& all, const UsageHistory::Levels& levels, std::int64_t at_ns,
                      std::int64_t length_ns) {
  std::erase_if(all, [&](const auto& each) { return each.second.written_ns() < at_ns - usage::kCoarseSpanNs; });
  for (const auto& [id, level] : levels)
    if (const auto known = all.find(id); known != all.end()) known->second.add(at_ns, length_ns, level);
  for (const auto& [id, level] : levels) {
    if (all.contains(id)) continue;
    if (all.size() >= kUsageSeriesMax) {
      const auto oldest = std::ranges::min_element(all, {}, [](const auto& each) { return each.second.written_ns(); });
      if (oldest->second.written_ns() == at_ns) return;
      all.erase(oldest);
    }
    all[id].add(at_ns, length_ns, level);
  }
}

}  // namespace

// Steps of the future are left by a clock that was set back.
void UsageSeries::add_to(std::vector<Step>& steps, Step sample, std::int64_t kept) {
  std::erase_if(steps,
                [&](const Step& step) { return step.number > sample.number || step.number + kept <= sample.number; });
  if (steps.empty() || steps.back().number != sample.number) {
    if (steps.size() == steps.capacity()) steps.reserve(std::min(static_cast<std::size_t>(kept), 2 * steps.size() + 1));
    return steps.push_back(sample);
  }
  Step& step = steps.back();
  step.seconds += sample.seconds;
  const float share = sample.seconds / step.seconds;
  step.cpu_cores += (sample.cpu_cores - step.cpu_cores) * share;
  step.memory_bytes += (sample.memory_bytes - step.memory_bytes) * share;
}

void UsageSeries::add(std::int64_t at_ns, std::int64_t length_ns, UsageLevel level) {
  if (length_ns <= 0) return;
  written_ns_ = at_ns;
  Step sample{static_cast<std::uint32_t>(at_ns / usage::kFineStepNs),
              static_cast<float>(length_ns) / static_cast<float>(kSecondNs), static_cast<float>(level.cpu_cores),
              static_cast<float>(level.memory_bytes)};
  add_to(fine_, sample, usage::kFineSpanNs / usage::kFineStepNs);
  sample.number = static_cast<std::uint32_t>(at_ns / usage::kCoarseStepNs);
  add_to(coarse_, sample, usage::kCoarseSpanNs / usage::kCoarseStepNs);
}

void UsageSeries::write_to(NodeUsage& out, std::int64_t span_ns, std::int64_t now_ns) const {
  const std::int64_t step_ns = usage::step_of_span(span_ns);
  const std::int64_t from_ns = now_ns - std::clamp<std::int64_t>(span_ns, 0, usage::kCoarseSpanNs);
  for (const Step& step : step_ns == usage::kFineStepNs ? fine_ : coarse_) {
    const std::int64_t at_ns = step.number * step_ns;
    if (at_ns + step_ns <= from_ns) continue;
    UsagePoint& point = *out.add_points();
    point.set_at_ns(at_ns);
    point.set_cpu_cores(step.cpu_cores);
    point.set_memory_bytes(static_cast<std::uint64_t>(step.memory_bytes));
  }
}

void UsageHistory::add(std::int64_t at_ns, std::int64_t length_ns, UsageLevel node, const Levels& services,
                       const Levels& containers) {
  node_.add(at_ns, length_ns, node);
  add_usage_levels(services_, services, at_ns, length_ns);
  add_usage_levels(containers_, containers, at_ns, length_ns);
}

void UsageHistory::write_to(NodeUsage& out, const UsageRequest& request, std::int64_t now_ns) const {
  if (request.span_ns() == 0) return;
  const bool of_task = !request.task_id().empty();
  if (!of_task && request.service_id().empty()) return node_.write_to(out, request.span_ns(), now_ns);
  const auto& all = of_task ? containers_ : services_;
  if (const auto found = all.find(of_task ? request.task_id() : request.service_id()); found != all.end())
    found->second.write_to(out, request.span_ns(), now_ns);
}

}  // namespace skein
