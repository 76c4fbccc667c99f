// Reads the folders of containers at the daemon's start, and decides which are taken over, set aside or removed.
//
// A container is set aside if the daemon has ended twice while working on it (runtime/attempts/attempts.h), or if its
// files are damaged. It then has what the remaining files tell. A task's container with damaged files that does not
// run is a stray, because its files are not flushed and its service replaces it. Changes no container. One thread.
#pragma once
#include <string>
#include <vector>

#include "runtime/attempts/attempts.h"
#include "runtime/containers/container.h"

namespace skein {

struct StoredContainers {
  std::vector<Container> containers;  // those that are set aside come last
  std::vector<std::string> strays;    // folders whose creation or removal was interrupted
};

// Fails if the folders cannot be listed: what an unknown container uses would be removed.
Result<StoredContainers> read_stored_containers(const std::string& data_root, Attempts& attempts);

// Subjects of attempts. A service replaces its tasks, so their starts share one subject until its spec changes, as by
// `service update --force`.
inline std::string container_subject(const std::string& id) { return "container " + id; }
std::string start_subject(const AssignedTask& task, const std::string& container_id);

inline constexpr const char* kForwardStep = "forward";  // a log driver sends its first lines

}  // namespace skein
