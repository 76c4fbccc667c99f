#include "tools/skein/machine/ecs/ecs_load_balancer.h"

#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_session.h"

namespace skein::cli {
namespace {

constexpr int kWeight = 100;  // as docker-machine gives

Result<Json> ask_balancer(MachineWork& work, const char* action, const Json& backends) {
  const auto api = open_slb_api(work);
  if (!api) return api.refusal();
  return api->call(
      action, {{"LoadBalancerId", work.field("SLBID")}, {"BackendServers", backends.is_null() ? "" : backends.dump()}});
}

// One change at a time: the balancer refuses others while it is configuring.
Result<void> change_backends(MachineWork& work, const char* action, const Json& backends) {
  return work.wait_for({.what = "the load balancer"},
                       [&] { return not_yet_if_busy(ask_balancer(work, action, backends)); });
}

}  // namespace

Result<void> check_load_balancer(MachineWork& work) {
  const auto answer = ask_balancer(work, "DescribeLoadBalancerAttribute", Json());
  if (!answer) return answer.refusal();
  work.fields()["SLBIPAddress"] = text_part(*answer, "Address");
  return {};
}

Result<void> join_load_balancer(MachineWork& work) {
  const Json backend{{"ServerId", work.field("InstanceId")}, {"Weight", std::to_string(kWeight)}};
  return change_backends(work, "AddBackendServers", Json::array({backend}));
}

Result<void> leave_load_balancer(MachineWork& work) {
  if (work.field("SLBID").empty() || work.field("InstanceId").empty()) return {};
  const Json backend{{"ServerId", work.field("InstanceId")}};
  const auto left = change_backends(work, "RemoveBackendServers", Json::array({backend}));
  return !left && left.refusal().code == Errc::not_found ? Result<void>{} : left;
}

}  // namespace skein::cli
