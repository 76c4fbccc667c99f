// Docker's rules for restarting a standalone container when the daemon starts, and the delay between restarts. Pure.
#pragma once
#include <cstdint>

#include "actors/ports/container_command.h"

namespace skein::plan {

// Whether a starting daemon starts the container. With "always", it also starts one that a user has stopped.
bool restarts_with_daemon(const LifecycleFacts& container);

inline constexpr std::int64_t kRestartDelayMinMs = 100;
// `before_ms`: the previous delay; 0: there was none.
std::int64_t next_restart_delay_ms(std::int64_t before_ms, std::int64_t ran_ns);

}  // namespace skein::plan
