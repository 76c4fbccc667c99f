#include "tools/skein/machine/ecs/ecs_session.h"

#include <utility>

#include "tools/skein/machine/ecs/ecs_endpoint.h"
#include "tools/skein/machine/ecs/ecs_flags.h"

namespace skein::cli {
namespace {

constexpr const char* kEcsVersion = "2014-05-26";
constexpr const char* kVpcVersion = "2016-04-28";
constexpr const char* kSlbVersion = "2014-05-15";

// A store that docker-machine wrote has it in a field.
Result<std::string> access_part(const MachineWork& work, const DriverFlag& flag, const char* field) {
  auto found = work.secret(flag);
  if (!found && !work.field(field).empty()) return work.field(field);
  return found;
}

Result<EcsAccess> access_of(const MachineWork& work) {
  const auto id = access_part(work, kEcsKeyId, "AccessKey");
  if (!id) return id.refusal();
  const auto secret = access_part(work, kEcsKeySecret, "SecretKey");
  if (!secret) return secret.refusal();
  const auto token = work.secret(kEcsSecurityToken);
  const bool has_file = !work.around().environment(std::string{kEcsSecurityToken.variable} + "_FILE").empty();
  if (!token && has_file) return token.refusal();
  return EcsAccess{*id, *secret, token ? *token : ""};
}

EcsSurroundings surroundings_of(const MachineWork& work) {
  const MachineSurroundings& around = work.around();
  return {.get = ecs_exchange(),
          .now = around.now,
          .pause = around.pause,
          .wait_note = [status = around.status, name = work.name()](
                           const std::string& reason) { status(name, printable("trying again: {}", reason)); },
          .interrupted = around.interrupted};
}

Result<EcsApi> open_api(const MachineWork& work, std::string url, const char* version, const char* other_version = "") {
  auto access = access_of(work);
  if (!access) return access.refusal();
  return EcsApi{
      {std::move(url), version, work.field("Region"), other_version}, std::move(*access), surroundings_of(work)};
}

std::string url_or(const std::string& own, const std::string& usual) {
  return own.empty() ? usual : own.substr(0, own.find_last_not_of('/') + 1);
}

// A private cloud may have a single endpoint, and the actions of VPCs only as a part of its ECS API.
Result<EcsApi> open_vpc_api(const MachineWork& work, const std::string& ecs_url) {
  const std::string own = work.field("VPCEndpoint");
  if (own.empty() && !is_public_cloud(ecs_url)) return open_api(work, ecs_url, kVpcVersion, kEcsVersion);
  return open_api(work, url_or(own, vpc_endpoint(work.field("Region"))), kVpcVersion);
}

}  // namespace

Result<void> EcsSession::note(const char* key, const std::string& value) {
  work.fields()[key] = value;
  return work.save();
}

Result<EcsSession> open_ecs_session(MachineWork& work) {
  const std::string region = work.field("Region");
  if (!is_region_name(region)) return invalid("the machine's record names no region");
  const std::string url = url_or(work.field("APIEndpoint"), ecs_endpoint(region));
  auto api = open_api(work, url, kEcsVersion);
  if (!api) return api.refusal();
  auto vpc = open_vpc_api(work, url);
  if (!vpc) return vpc.refusal();
  return EcsSession{work, std::move(*api), std::move(*vpc)};
}

Result<EcsApi> open_slb_api(MachineWork& work) {
  return open_api(work, url_or(work.field("SLBEndpoint"), slb_endpoint(work.field("Region"))), kSlbVersion);
}

Refusal not_yet(std::string text) { return {Errc::unavailable, std::move(text)}; }

Result<void> not_yet_if_busy(const Result<Json>& answer) {
  if (answer) return {};
  const Refusal& refusal = answer.refusal();
  return refusal.code == Errc::failed_precondition ? not_yet(refusal.text) : refusal;
}

bool was_never_made(const Refusal& refusal) {
  return refusal.code == Errc::invalid || refusal.code == Errc::exhausted || refusal.code == Errc::not_found;
}

}  // namespace skein::cli
