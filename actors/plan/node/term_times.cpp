#include "actors/plan/node/term_times.h"

#include <algorithm>
#include <utility>

#include "events/base/clock_jump.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kStepDelayMin_ns = 60 * kSecondNs;
constexpr int kComparedTermsMax = 256;  // the log actor waits for the reads

// The oldest record that can be read of the term of `record`.
std::shared_ptr<const Record> first_of_term(const TermRecordAt& record_at, std::shared_ptr<const Record> record) {
  std::uint64_t before = 0;
  for (std::uint64_t stride = 1; record->index() - before > 1; stride *= 2) {
    stride = std::min(stride, (record->index() - before) / 2);
    const std::uint64_t index = record->index() - stride;
    if (auto there = record_at(LogIndex{index}); there && there->term() == record->term())
      record = std::move(there);
    else
      before = index;
  }
  return record;
}

// A step ends its term, and has the time of the next one.
std::int64_t end_of_term_ns(const Record& last) {
  const auto stepped = std::ranges::find_if(last.events(), &Event::has_clock_stepped);
  return stepped == last.events().end() ? last.at_ns() : stepped->clock_stepped().from_ns();
}

std::int64_t unexplained_ns(const StepBack& step) {
  std::int64_t later_terms_ns = 0;
  auto last = step.record_at(step.last);
  for (int term = 0; last && term < kComparedTermsMax; ++term) {
    const std::int64_t end_ns = term == 0 ? step.from.ns : end_of_term_ns(*last);
    const auto first = first_of_term(step.record_at, last);
    if (first->at_ns() <= step.to.ns) return end_ns + later_terms_ns - step.to.ns;
    later_terms_ns += std::max<std::int64_t>(0, end_ns - first->at_ns());
    last = step.record_at(LogIndex{first->index() - 1});
  }
  return last ? kClockCorrectionTime_ns : later_terms_ns;
}

}  // namespace

std::int64_t delay_of_step_ns(const StepBack& step) {
  if (step.from.ns - step.to.ns < kStepDelayMin_ns) return 0;
  const std::int64_t delay_ns = std::min({unexplained_ns(step), step.from.ns - step.to.ns, kClockCorrectionTime_ns});
  return delay_ns < kStepDelayMin_ns ? 0 : delay_ns;
}

std::optional<WallTime> time_without_recent_jumps(LogIndex last, const TermRecordAt& record_at) {
  auto record = record_at(last);
  if (!record) return std::nullopt;
  const std::int64_t last_ns = record->at_ns();
  std::int64_t jumped_ns = last_ns - end_of_term_ns(*record);
  for (int term = 0; term < kComparedTermsMax; ++term) {
    const auto first = first_of_term(record_at, record);
    if (first->at_ns() < last_ns - kClockCorrectionTime_ns) break;
    record = record_at(LogIndex{first->index() - 1});
    if (!record) break;
    jumped_ns += first->at_ns() - end_of_term_ns(*record);
  }
  return WallTime{last_ns - std::max<std::int64_t>(jumped_ns, 0)};
}

}  // namespace skein::plan
