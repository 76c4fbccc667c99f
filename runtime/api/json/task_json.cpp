#include "events/domain/restart_delay.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/json/service_spec_json.h"

namespace skein {
namespace {

Json status_to_json(const JoinedTask& joined) {
  const TaskStatus& status = joined.task->status();
  Json out{{"Timestamp", time_json(status.at_ns())}, {"State", task_state_name(status.state())}};
  put(out, "Message", status.message());
  put(out, "Err", joined.spec ? restart_delay::error_or_wait(joined.spec->spec(), *joined.task) : status.error());
  if (status.has_container())
    out["ContainerStatus"] =
        Json{{"ContainerID", status.container_id()}, {"PID", status.pid()}, {"ExitCode", status.exit_code()}};
  out["PortStatus"] = Json::object();
  if (!status.host_ports().empty()) out["PortStatus"]["Ports"] = ports_to_json(status.host_ports());
  return out;
}

Json attachments_to_json(const JoinedTask& joined) {
  Json out = Json::array();
  for (const TaskNetwork& attached : joined.task->networks())
    for (const NetworkPtr& network : joined.networks)
      if (network->id() == attached.network_id())
        out.push_back(
            Json{{"Network", swarm_network_to_json(*network)}, {"Addresses", texts_json(attached.addresses())}});
  return out;
}

}  // namespace

Json task_to_json(const JoinedTask& joined) {
  const Task& task = *joined.task;
  Json out = object_head(task);
  out["Labels"] = Json::object();
  out["Spec"] = task_spec_to_json(joined.spec ? joined.spec->spec().task() : TaskSpec{}, false);
  out["ServiceID"] = task.service_id();
  put(out, "Slot", task.slot());
  put(out, "NodeID", task.node_id());
  out["Status"] = status_to_json(joined);
  out["DesiredState"] = task_state_name(task.desired());
  if (!task.networks().empty()) out["NetworksAttachments"] = attachments_to_json(joined);
  if (!task.generic().empty()) out["GenericResources"] = generic_resources_to_json(task.generic());
  if (joined.spec && service::is_job(joined.spec->spec())) out["JobIteration"] = Json{{"Index", task.job_iteration()}};
  return out;
}

}  // namespace skein
