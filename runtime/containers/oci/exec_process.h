// The configuration of a process that joins a running container: what exec asked for on top of the container's own.
//
// User, groups and home come from the container's files as they are now. Rules: moby daemon/exec_linux.go; a program
// that cannot be run is refused beforehand, in runc's words, because crun only tells it on the process's own stderr.
// Threads: any. Errors: invalid for the user; failed_precondition for the program.
#pragma once
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/container.h"
#include "runtime/containers/live_containers.h"

namespace skein {

// `process`: the container's, of its config.json.
Result<nlohmann::json> exec_process_of(nlohmann::json process, const ExecRequest& request, TerminalSize size,
                                       const Container& container);
// The same for a health check.
nlohmann::json check_process_of(nlohmann::json process, const std::vector<std::string>& argv,
                                const Container& container);
// What a shell would say of a refusal made above: 127 for a program that is not there, else 126.
int refused_exit_code(const Refusal& refusal);

// All capabilities that this process has itself: `--privileged`, of an exec or of a container.
Result<void> give_privileges(nlohmann::json& process);

}  // namespace skein
