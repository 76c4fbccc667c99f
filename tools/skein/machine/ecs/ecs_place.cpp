#include "tools/skein/machine/ecs/ecs_place.h"

#include <fmt/format.h>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

Result<std::vector<Json>> vswitches_of_vpc(const EcsSession& session, const std::string& vpc, const std::string& id) {
  std::vector<Json> all;
  const auto listed = session.vpc.each("DescribeVSwitches", {{"VpcId", vpc}, {"VSwitchId", id}},
                                       {"VSwitches", "VSwitch"}, [&](const Json& item) {
                                         if (id.empty() || text_part(item, "VSwitchId") == id) all.push_back(item);
                                         return true;
                                       });
  if (!listed) return listed.refusal();
  return all;
}

Result<EcsPlace> named_ecs_place(const EcsSession& session) {
  EcsPlace place{session.field("VpcId"), session.field("VSwitchId"), session.field("Zone")};
  const auto found = vswitches_of_vpc(session, place.vpc, place.vswitch);
  if (!found && ecs_cannot_tell(found.refusal())) return place;
  if (!found) return found.refusal();
  if (found->empty()) return invalid("--aliyunecs-vswitch-id: the VPC " + place.vpc + " has no " + place.vswitch);
  const std::string actual = text_part(found->front(), "ZoneId");
  if (!place.zone.empty() && place.zone != actual)
    return invalid(
        fmt::format("--aliyunecs-zone: the vSwitch {} is in {}, not in {}", place.vswitch, actual, place.zone));
  place.zone = actual;
  return place;
}

// The vSwitches of the default VPC that have a free address; default ones first.
Result<std::vector<EcsPlace>> default_ecs_places(const EcsSession& session) {
  std::string vpc;
  const auto searched =
      session.vpc.each("DescribeVpcs", {{"IsDefault", "true"}}, {"Vpcs", "Vpc"}, [&](const Json& item) {
        if (part(item, "IsDefault") == Json(true)) vpc = text_part(item, "VpcId");
        return vpc.empty();
      });
  if (!searched) return searched.refusal();
  std::vector<EcsPlace> places;
  if (vpc.empty()) return places;
  const auto all = vswitches_of_vpc(session, vpc, "");
  if (!all) return all.refusal();
  const std::string wanted_zone = session.field("Zone");
  for (const Json& item : *all) {
    const EcsPlace place{vpc, text_part(item, "VSwitchId"), text_part(item, "ZoneId")};
    if (!wanted_zone.empty() && wanted_zone != place.zone) continue;
    if (number_part(item, "AvailableIpAddressCount") == 0) continue;
    places.insert(part(item, "IsDefault") == Json(true) ? places.begin() : places.end(), place);
  }
  return places;
}

}  // namespace

bool ecs_cannot_tell(const Refusal& refusal) {
  return refusal.code == Errc::forbidden || refusal.code == Errc::not_found || refusal.code == Errc::unimplemented;
}

Result<std::vector<EcsPlace>> ecs_places(const EcsSession& session) {
  if (!session.field("VSwitchId").empty()) {
    const auto named = named_ecs_place(session);
    if (!named) return named.refusal();
    return std::vector<EcsPlace>(1, *named);
  }
  auto places = default_ecs_places(session);
  if (places && !places->empty()) return places;
  if (!places && !ecs_cannot_tell(places.refusal()) && places.refusal().code != Errc::invalid) return places;
  return std::vector<EcsPlace>(1, EcsPlace{"", "", session.field("Zone")});
}

}  // namespace skein::cli
