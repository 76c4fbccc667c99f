// The container that a user means by a name, on any node.
#pragma once
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

// Its inspection. A container's name or id comes first; then a task, "web.1", "web.NODE" or "web";
// then up to four digits of an id.
Result<Json> inspect_container(const Session& session, const std::string& typed);

// Its id. If `typed` names a service, a terminal is told which task was chosen.
Result<std::string> container_id_of(Session& session, const std::string& typed);

}  // namespace skein::cli
