#include "tools/skein/machine/ecs/ecs_instance.h"

#include <optional>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

std::string first_text(const Json& list) {
  return list.is_array() && !list.empty() && list[0].is_string() ? list[0] : "";
}

Result<EcsInstance> describe_instance(const EcsApi& api, const std::string& id) {
  const auto answer = api.call("DescribeInstanceAttribute", {{"InstanceId", id}});
  if (!answer) return answer.refusal();
  return ecs_instance_of(*answer);
}

}  // namespace

EcsInstance ecs_instance_of(const Json& attributes) {
  const Json& vpc = part(attributes, "VpcAttributes");
  const std::string inner = first_text(part(attributes, "InnerIpAddress", "IpAddress"));
  return {.id = text_part(attributes, "InstanceId"),
          .status = text_part(attributes, "Status"),
          .zone = text_part(attributes, "ZoneId"),
          .vpc = text_part(vpc, "VpcId"),
          .public_ip = first_text(part(attributes, "PublicIpAddress", "IpAddress")),
          .private_ip = inner.empty() ? first_text(part(vpc, "PrivateIpAddress", "IpAddress")) : inner,
          .eip = text_part(part(attributes, "EipAddress"), "IpAddress"),
          .eip_id = text_part(part(attributes, "EipAddress"), "AllocationId")};
}

Result<EcsInstance> find_ecs_instance(EcsSession& session) {
  const std::string id = session.field("InstanceId"), token = session.field("CreateToken");
  if (!id.empty()) return describe_instance(session.api, id);
  std::optional<EcsInstance> found;
  if (!token.empty()) {
    const auto searched = session.api.each("DescribeInstances", {{"Tag.1.Key", kMachineTag}, {"Tag.1.Value", token}},
                                           {"Instances", "Instance"}, [&](const Json& item) {
                                             found = ecs_instance_of(item);
                                             return false;
                                           });
    if (!searched) return searched.refusal();
  }
  if (!found) return Refusal{Errc::not_found, "there is no instance of this machine"};
  if (const auto noted = session.note("InstanceId", found->id); !noted) return noted.refusal();
  return *found;
}

// An instance may be missing in lists for some seconds after it has been made.
Result<void> wait_for_listed_instance(EcsSession& session, const Refusal& otherwise) {
  bool is_absent = false;
  const auto listed = session.work.wait_for(
      {.what = "an instance whose creation got no answer", .limit = kListedWithin}, [&]() -> Result<void> {
        const auto found = find_ecs_instance(session);
        is_absent = !found && found.refusal().code == Errc::not_found;
        if (is_absent) return not_yet(found.refusal().text);
        return found ? Result<void>{} : found.refusal();
      });
  return !listed && listed.refusal().code == Errc::unavailable && is_absent ? Result<void>{otherwise} : listed;
}

}  // namespace skein::cli
