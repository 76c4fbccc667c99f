// Start order: what the first tasks of a service wait for (label skein.depends-on; skein_labels.h).
//
// A replicated or global service is up while all its tasks run, and so are healthy if they have a check; a job once it
// is complete. For tasks that replace others, see restart_order.h. Compose's depends_on is ignored by `docker stack
// deploy`, hence the label. Pure.
#pragma once
#include <string>

#include "actors/plan/service/decision_cause.h"
#include "events/domain/reasons.h"
#include "events/domain/spec/dependency.h"
#include "events/views/view.h"

namespace skein::plan {

inline TaskError waits_for_service(const std::string& name) {
  return {"waits for service " + name, TaskStatus::DEPENDENCY_NOT_UP};
}

// In the stack of `of`, else by its full name. Null: it does not exist.
ServicePtr find_dependency(const View& view, const ServiceSpec& of, const std::string& name);
// As is_up(), with the options of the dependency.
bool is_met(const service::Dependency& dependency, const Service& service, const std::vector<TaskPtr>& tasks);

// Is the service up as others depend on it?
bool is_up(const Service& service, const std::vector<TaskPtr>& tasks);

// "waits for service db", for a dependency of `spec` that is not met. It also names a failed job that `db` is or waits
// for, and a cycle.
TaskError waits_for_dependency(const View& view, const ServiceSpec& spec, const std::string& name);

// "waits for service db": the first of them that is not up or not there. No text: nothing to wait for.
TaskError waits_for(const View& view, const ServiceSpec& spec);

// True if the log has such a reason for the task.
bool waited_for_service(const Task& task);

// The service that came up last, and the record of its last task. REQUIRES that there is nothing to wait for.
DecisionCause last_to_come_up(const View& view, const ServiceSpec& spec);

}  // namespace skein::plan
