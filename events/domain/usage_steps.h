// The steps of the series of usage.proto, on which nodes and managers agree. Pure.
#pragma once
#include <cstdint>

#include "events/base/clock.h"

namespace skein::usage {

inline constexpr std::int64_t kFineStepNs = 60 * kSecondNs;
inline constexpr std::int64_t kFineSpanNs = 60 * kFineStepNs;
inline constexpr std::int64_t kCoarseStepNs = 5 * kFineStepNs;
inline constexpr std::int64_t kCoarseSpanNs = 24 * kFineSpanNs;

inline std::int64_t step_of_span(std::int64_t span_ns) { return span_ns <= kFineSpanNs ? kFineStepNs : kCoarseStepNs; }

}  // namespace skein::usage
