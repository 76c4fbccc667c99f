#include "events/domain/spec/spec_defaults.h"

#include "events/base/clock.h"

namespace skein {
namespace {

void default_update(UpdateConfig* update) {
  update->set_parallelism(1);
  update->set_monitor_ns(5 * kSecondNs);
}

}  // namespace

void insert_defaults(ServiceSpec& spec) {
  TaskSpec& task = *spec.mutable_task();
  if (!task.container().has_stop_grace_ns()) task.mutable_container()->set_stop_grace_ns(10 * kSecondNs);
  task.mutable_container()->mutable_dns();
  task.mutable_resources()->mutable_limits();
  task.mutable_resources()->mutable_reservations();
  if (!task.restart().has_delay_ns()) task.mutable_restart()->set_delay_ns(5 * kSecondNs);
  task.mutable_placement();
  if (!spec.has_update()) default_update(spec.mutable_update());
  if (!spec.has_rollback()) default_update(spec.mutable_rollback());
  for (UpdateConfig* update : {spec.mutable_update(), spec.mutable_rollback()})
    if (update->monitor_ns() == 0) update->set_monitor_ns(5 * kSecondNs);
  spec.mutable_endpoint();
}

}  // namespace skein
