#include "tools/skein/machine/ecs/ecs_creation.h"

#include "events/base/ascii.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_flags.h"
#include "tools/skein/machine/ecs/ecs_instance.h"

namespace skein::cli {
namespace {

// "2 to 128 characters, begins with a letter"; machines may be called "1".
std::string instance_name(const std::string& machine) {
  return machine.size() > 1 && is_letter(machine.front()) ? machine : "skein-" + machine;
}

void put_tags(EcsParameters& parameters, const Json& fields) {
  int number = 0;
  const auto put = [&](const std::string& key, const std::string& value) {
    const std::string prefix = "Tag." + std::to_string(++number);
    parameters[prefix + ".Key"] = key;
    parameters[prefix + ".Value"] = value;
  };
  put(kMachineTag, text_part(fields, "CreateToken"));
  const Json& tags = part(fields, "Tags");
  if (!tags.is_object()) return;
  for (const auto& [key, value] : tags.items())
    if (value.is_string()) put(key, value);
}

void put_data_disk(EcsParameters& parameters, const Json& fields, const std::string& machine) {
  const std::int64_t size = number_part(fields, "DiskSize");
  if (size == 0) return;
  parameters["DataDisk.1.DiskName"] = instance_name(machine) + "_data";
  parameters["DataDisk.1.Description"] = "Images and containers";
  parameters["DataDisk.1.Size"] = std::to_string(size);
  parameters["DataDisk.1.Category"] = text_part(fields, "DiskCategory");
  parameters["DataDisk.1.Device"] = "/dev/xvdb";
  parameters["DataDisk.1.DeleteWithInstance"] = "true";
}

// A refusal may be the answer to a repetition only, with the instance made by the first request. Once it is certain
// that there is none, the next attempt needs another token.
Result<void> after_refusal(EcsSession& session, const Refusal& refusal) {
  if (refusal.code == Errc::conflict) return wait_for_listed_instance(session, refusal);
  if (!was_never_made(refusal)) return refusal;
  const auto found = find_ecs_instance(session);
  if (found) return {};
  if (found.refusal().code == Errc::not_found)
    if (auto noted = session.note("CreateToken", ""); !noted) return noted;
  return refusal;
}

}  // namespace

EcsParameters ecs_creation_parameters(const Json& fields, const std::string& machine) {
  const std::string key_pair = text_part(fields, "SSHKeyPairName");
  EcsParameters out{{"InstanceName", instance_name(machine)},
                    {"ClientToken", text_part(fields, "CreateToken")},
                    {"ZoneId", text_part(fields, "Zone")},
                    {"ImageId", text_part(fields, "ImageID")},
                    {"PrivateIpAddress", text_part(fields, "WantedPrivateIP")},
                    {"KeyPairName", key_pair.empty() ? text_part(fields, "OwnKeyPair") : key_pair},
                    {"IoOptimized", part(fields, "IoOptimized") == Json(true) ? "optimized" : "none"},
                    {"SystemDisk.Category", text_part(fields, "SystemDiskCategory")}};
  for (const char* same :
       {"InstanceType", "SecurityGroupId", "Description", "InternetChargeType", "VSwitchId", "ResourceGroupId"})
    out[same] = text_part(fields, same);
  // In a VPC the elastic address has the bandwidth; one of the instance's own would be paid for as well.
  if (out["VSwitchId"].empty() && part(fields, "PrivateIPOnly") != Json(true))
    out["InternetMaxBandwidthOut"] = std::to_string(number_part(fields, "InternetMaxBandwidthOut"));
  if (const std::int64_t size = number_part(fields, "SystemDiskSize"); size > 0)
    out["SystemDisk.Size"] = std::to_string(size);
  put_data_disk(out, fields, machine);
  put_tags(out, fields);
  return out;
}

Result<void> make_ecs_instance(EcsSession& session) {
  const auto existing = find_ecs_instance(session);
  if (existing) return {};
  if (existing.refusal().code != Errc::not_found || !session.field("InstanceId").empty()) return existing.refusal();
  if (session.field("CreateToken").empty())
    if (auto noted = session.note("CreateToken", new_ecs_token()); !noted) return noted;
  EcsParameters parameters = ecs_creation_parameters(session.work.fields(), session.work.name());
  if (session.field("SSHLogin") == kLoginByPassword) {
    const auto password = session.work.secret(kEcsPassword);
    if (!password) return password.refusal();
    parameters["Password"] = *password;
  }
  const auto answer = session.api.call("CreateInstance", parameters);
  return answer ? session.note("InstanceId", text_part(*answer, "InstanceId"))
                : after_refusal(session, answer.refusal());
}

Result<void> wait_for_new_instance(EcsSession& session) {
  const std::int64_t listed_until = session.work.around().now().ns + std::chrono::nanoseconds{kListedWithin}.count();
  return session.work.wait_for({.what = "the new instance"}, [&]() -> Result<void> {
    const auto instance = find_ecs_instance(session);
    if (instance) return instance->status == "Pending" ? not_yet("it is Pending") : Result<void>{};
    const bool is_early = session.work.around().now().ns < listed_until;
    if (instance.refusal().code != Errc::not_found || !is_early) return instance.refusal();
    return not_yet("the provider does not list it yet");
  });
}

}  // namespace skein::cli
