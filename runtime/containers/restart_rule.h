// Restart policies of `docker run --restart`: whether a container is started again after it has ended.
// Pure.
#pragma once
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "events/base/result.h"
#include "runtime/containers/container_directory.h"

namespace skein {

struct RestartRule {
  std::string name;            // "no", "on-failure", "always", "unless-stopped"; empty: "no"
  std::int64_t tries_max = 0;  // for on-failure; 0: no limit
};
RestartRule restart_rule(const AssignedTask& task);
// Errors: Docker's texts. `removed`: the container is removed when it ends (--rm).
Result<void> check(const RestartRule& rule, bool removed);
nlohmann::json to_json(const RestartRule& rule);  // in the format of the run options

// Whether to restart a container that has just ended.
bool restarts_after_end(const ContainerRecord& container);
// Whether a starting daemon restarts a container that has ended. With "always", also one that a user has stopped.
bool restarts_with_daemon(const ContainerRecord& container);
// Its policy has begun to start it again, which cleared its time of start, and it has not run since.
bool has_unfinished_restart(const ContainerRecord& container);

inline constexpr std::int64_t kRestartDelayMinMs = 100;
// The delay before the next restart. `before_ms`: the previous delay; 0: there was none.
std::int64_t next_restart_delay_ms(std::int64_t before_ms, std::int64_t ran_ns);

}  // namespace skein
