// How long a slot waits before the next task starts. Without a delay of its own, a service backs off: the wait doubles
// with each task that ends soon. A task has the wait that preceded it, so no history is needed. Pure: any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/clock.h"
#include "events/proto/state.pb.h"

namespace skein::restart_delay {

inline constexpr std::int64_t kDefaultNs = 5 * kSecondNs;
inline constexpr std::int64_t kLongestNs = 300 * kSecondNs;
inline constexpr std::int64_t kGoodRunNs = 60 * kSecondNs;  // after it, the back-off begins anew

std::int64_t first_ns(const ServiceSpec& spec);
std::int64_t after_ns(const ServiceSpec& spec, const Task& ended);  // REQUIRES: it was a task of this spec

// The task's error; or, while it waits because of the back-off, how long.
std::string error_or_wait(const ServiceSpec& spec, const Task& task);

}  // namespace skein::restart_delay
