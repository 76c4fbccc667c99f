#include "runtime/entry/request_series.h"

#include <algorithm>

#include "events/domain/request_figures.h"
#include "events/domain/usage_steps.h"

namespace skein::entry {
namespace {

constexpr std::int64_t kRecentStep_ns = 5 * kSecondNs, kRecentSpan_ns = 60 * kSecondNs;

RequestFigures& step_at(RequestSteps& steps, std::int64_t at_ns, std::int64_t step_ns) {
  const std::int64_t begin_ns = at_ns - at_ns % step_ns;
  return !steps.empty() && steps.rbegin()->first == begin_ns ? steps.rbegin()->second : steps[begin_ns];
}

void trim_steps(RequestSteps& steps, std::int64_t now_ns, std::int64_t span_ns) {
  steps.erase(steps.begin(), steps.lower_bound(now_ns - span_ns));
  steps.erase(steps.upper_bound(now_ns + kRecentStep_ns), steps.end());
}

}  // namespace

void RequestSeries::add(std::int64_t at_ns, std::uint32_t status, std::uint64_t answer_ms) {
  const std::size_t steps = recent_.size();
  add_request(step_at(recent_, at_ns, kRecentStep_ns), status, answer_ms);
  add_request(step_at(fine_, at_ns, usage::kFineStepNs), status, answer_ms);
  add_request(step_at(coarse_, at_ns, usage::kCoarseStepNs), status, answer_ms);
  if (recent_.size() > steps) trim(at_ns);
}

void RequestSeries::trim(std::int64_t now_ns) {
  trim_steps(recent_, now_ns, kRecentSpan_ns);
  trim_steps(fine_, now_ns, usage::kFineSpanNs);
  trim_steps(coarse_, now_ns, usage::kCoarseSpanNs);
}

RouteUsage RequestSeries::last_minute(std::int64_t now_ns, std::int64_t since_ns) const {
  const std::int64_t begin_ns = now_ns - now_ns % kRecentStep_ns + kRecentStep_ns - kRecentSpan_ns;
  RouteUsage usage;
  for (auto step = recent_.lower_bound(begin_ns); step != recent_.end(); ++step)
    add_requests(*usage.mutable_figures(), step->second);
  if (!recent_.empty()) since_ns = std::min(since_ns, recent_.begin()->first + kRecentStep_ns);
  usage.set_per_second(requests_per_second(usage.figures(), std::max(begin_ns, since_ns), now_ns));
  return usage;
}

void RequestSeries::add_steps_to(RequestSteps& sums, std::int64_t span_ns, std::int64_t now_ns) const {
  const std::int64_t step_ns = usage::step_of_span(span_ns);
  const RequestSteps& steps = step_ns == usage::kFineStepNs ? fine_ : coarse_;
  for (auto step = steps.upper_bound(now_ns - span_ns - step_ns); step != steps.end(); ++step)
    add_requests(sums[step->first], step->second);
}

double requests_per_second(const RequestFigures& figures, std::int64_t begin_ns, std::int64_t end_ns) {
  return static_cast<double>(figures.requests()) * kSecondNs /
         static_cast<double>(std::max(end_ns - begin_ns, kSecondNs));
}

}  // namespace skein::entry
