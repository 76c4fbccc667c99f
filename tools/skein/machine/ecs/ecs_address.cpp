#include "tools/skein/machine/ecs/ecs_address.h"

#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_instance.h"

namespace skein::cli {
namespace {

struct ElasticAddress {
  std::string status;  // Associating InUse Unassociating Available; "": there is no such address
  std::string instance;
};

// With the same token the provider gives the same address again, so this also finds one whose answer was lost.
Result<void> allocate_eip(EcsSession& session) {
  if (!session.field("EipAllocationId").empty()) return {};
  if (session.field("EipToken").empty())
    if (auto noted = session.note("EipToken", new_ecs_token()); !noted) return noted;
  const std::int64_t bandwidth = number_part(session.work.fields(), "InternetMaxBandwidthOut");
  const auto answer =
      session.vpc.call("AllocateEipAddress", {{"Bandwidth", std::to_string(bandwidth)},
                                              {"InternetChargeType", session.field("InternetChargeType")},
                                              {"ClientToken", session.field("EipToken")}});
  if (answer) return session.note("EipAllocationId", text_part(*answer, "AllocationId"));
  if (was_never_made(answer.refusal()))
    if (auto noted = session.note("EipToken", ""); !noted) return noted;
  return answer.refusal();
}

Result<ElasticAddress> describe_eip(const EcsSession& session) {
  const std::string id = session.field("EipAllocationId");
  ElasticAddress found;
  const auto searched = session.vpc.each("DescribeEipAddresses", {{"AllocationId", id}}, {"EipAddresses", "EipAddress"},
                                         [&](const Json& item) {
                                           if (text_part(item, "AllocationId") != id) return true;
                                           found = {text_part(item, "Status"), text_part(item, "InstanceId")};
                                           return false;
                                         });
  if (!searched) return searched.refusal();
  return found;
}

Result<void> change_eip(const EcsSession& session, const char* action, const std::string& instance) {
  return not_yet_if_busy(
      session.vpc.call(action, {{"AllocationId", session.field("EipAllocationId")}, {"InstanceId", instance}}));
}

Result<void> give_elastic_address(EcsSession& session) {
  if (auto allocated = allocate_eip(session); !allocated) return allocated;
  return session.work.wait_for({.what = "the elastic address"}, [&]() -> Result<void> {
    const auto address = describe_eip(session);
    if (!address) return address.refusal();
    if (address->status == "InUse" && address->instance == session.field("InstanceId")) return {};
    if (address->status == "Available")
      if (auto asked = change_eip(session, "AssociateEipAddress", session.field("InstanceId")); !asked) return asked;
    return not_yet("it is " + (address->status.empty() ? "not listed yet" : address->status));
  });
}

Result<void> give_public_address(EcsSession& session) {
  return session.work.wait_for({.what = "the public address"}, [&]() -> Result<void> {
    const auto instance = find_ecs_instance(session);
    if (!instance) return instance.refusal();
    if (!instance->public_ip.empty()) return {};
    const auto asked = not_yet_if_busy(session.api.call("AllocatePublicIpAddress", {{"InstanceId", instance->id}}));
    return asked ? not_yet("the instance has none yet") : asked;
  });
}

}  // namespace

Result<void> give_ecs_address(EcsSession& session) {
  return session.field("VpcId").empty() ? give_public_address(session) : give_elastic_address(session);
}

// Whether it is gone is said by the answer to its release: a new address may not be listed yet.
Result<void> release_elastic_address(EcsSession& session) {
  if (session.field("EipToken").empty() && session.field("EipAllocationId").empty()) return {};
  if (const auto found = allocate_eip(session); !found) return was_never_made(found.refusal()) ? Result<void>{} : found;
  auto released = session.work.wait_for({.what = "the elastic address to be released"}, [&]() -> Result<void> {
    const auto address = describe_eip(session);
    if (!address) return address.refusal();
    const bool is_used = address->status == "InUse";
    const auto asked = change_eip(session, is_used ? "UnassociateEipAddress" : "ReleaseEipAddress", address->instance);
    if (!asked && asked.refusal().code == Errc::not_found && !is_used) return {};
    return asked ? not_yet("it is " + address->status) : asked;
  });
  if (!released) return released;
  if (auto noted = session.note("EipToken", ""); !noted) return noted;
  return session.note("EipAllocationId", "");
}

}  // namespace skein::cli
