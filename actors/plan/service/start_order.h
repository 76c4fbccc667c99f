// Start order: what the first tasks of a service wait for (label skein.depends-on; skein_labels.h).
//
// A replicated or global service is up while all its tasks run, and so are healthy if they have a check; a job once it
// is complete. Only first tasks wait: one that replaces another starts at once, or a dependency's short illness would
// hold up every restart. Compose's depends_on is ignored by `docker stack deploy`, hence the label. Pure.
#pragma once
#include <string>

#include "actors/plan/service/grounds.h"
#include "events/views/view.h"

namespace skein::plan {

// Is the service up as others depend on it?
bool is_up(const Service& service, const std::vector<TaskPtr>& tasks);

// "waits for service db": the first of them that is not up or not there. Empty: nothing to wait for.
std::string waits_for(const View& view, const ServiceSpec& spec);

// True if the log has such a reason for the task.
bool waited_for_service(const Task& task);

// The service that came up last, and the record of its last task. REQUIRES that there is nothing to wait for.
Grounds last_to_come_up(const View& view, const ServiceSpec& spec);

}  // namespace skein::plan
