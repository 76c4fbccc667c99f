#include "tools/skein/machine/ecs/ecs_offer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "tools/skein/format/json_part.h"
#include "tools/skein/machine/ecs/ecs_place.h"

namespace skein::cli {
namespace {

constexpr const char* kDebian = "debian_12_";
constexpr std::size_t kNamesShown = 12;

using TypesByZone = std::map<std::string, std::set<std::string>>;

struct EcsDisks {
  std::string system_disk, data_disk;  // categories; empty: the provider's choice
};

struct EcsStockQuestion {
  bool in_vpc = false;
  std::string type, zone;  // empty: all
  EcsDisks disks;
};

void read_zone(const Json& zone, TypesByZone& out) {
  const Json& resources = part(zone, "AvailableResources", "AvailableResource");
  for (const Json& resource : resources.is_array() ? resources : Json::array()) {
    const Json& types = part(resource, "SupportedResources", "SupportedResource");
    for (const Json& type : types.is_array() ? types : Json::array())
      if (text_part(type, "Status") == "Available") out[text_part(zone, "ZoneId")].insert(text_part(type, "Value"));
  }
}

Result<TypesByZone> types_in_stock(const EcsSession& session, const EcsStockQuestion& question) {
  const bool has_data_disk = number_part(session.work.fields(), "DiskSize") > 0;
  const bool optimized = part(session.work.fields(), "IoOptimized") == Json(true);
  const auto answer = session.api.call("DescribeAvailableResource",
                                       {{"DestinationResource", "InstanceType"},
                                        {"InstanceChargeType", "PostPaid"},
                                        {"IoOptimized", optimized ? "optimized" : "none"},
                                        {"NetworkCategory", question.in_vpc ? "vpc" : "classic"},
                                        {"InstanceType", question.type},
                                        {"SystemDiskCategory", question.disks.system_disk},
                                        {"DataDiskCategory", has_data_disk ? question.disks.data_disk : std::string{}},
                                        {"ZoneId", question.zone}});
  if (!answer) return answer.refusal();
  TypesByZone out;
  const Json& zones = part(*answer, "AvailableZones", "AvailableZone");
  for (const Json& each : zones.is_array() ? zones : Json::array()) read_zone(each, out);
  return out;
}

// "a, b, c and 7 more"
std::string some_of(const std::set<std::string>& names) {
  std::vector<std::string> shown;
  for (const std::string& name : names)
    if (shown.size() < kNamesShown) shown.push_back(name);
  const std::string more = names.size() > shown.size() ? fmt::format(" and {} more", names.size() - shown.size()) : "";
  return fmt::format("{}{}", fmt::join(shown, ", "), more);
}

Result<void> no_such_type(const EcsSession& session, const TypesByZone& elsewhere, const EcsPlace& place) {
  const std::string& zone = place.zone;
  const std::string type = session.field("InstanceType"), where = zone.empty() ? session.api.region() : zone;
  const std::string what = type + " is not sold, or sold out, in " + where;
  std::set<std::string> zones, types;
  for (const auto& [name, sold] : elsewhere) zones.insert(name);
  if (!zones.empty()) return Refusal{Errc::exhausted, what + "; zones that have it: " + some_of(zones)};
  const auto stock = types_in_stock(session, {!place.vpc.empty(), "", zone, {}});
  if (!stock) return Refusal{Errc::exhausted, what};
  for (const auto& [name, sold] : *stock) types.insert(sold.begin(), sold.end());
  return Refusal{Errc::exhausted, what + (types.empty() ? "" : "; there are: " + some_of(types))};
}

// In the order of preference. Older instance families take cloud_ssd, and newer ones only kinds of ESSD.
std::vector<EcsDisks> disk_choices(const EcsSession& session) {
  const EcsDisks typed{session.field("SystemDiskCategory"), session.field("DiskCategory")};
  if (part(session.work.fields(), "IoOptimized") != Json(true)) return std::vector<EcsDisks>(1, typed);
  std::vector<EcsDisks> choices;
  for (const char* usual : {"cloud_ssd", "cloud_essd", "cloud_essd_entry", "cloud_efficiency"}) {
    EcsDisks disks = typed;
    if (disks.system_disk.empty()) disks.system_disk = usual;
    if (disks.data_disk.empty()) disks.data_disk = usual;
    choices.push_back(std::move(disks));
  }
  return choices;
}

// Null: the type is in stock in none of the places.
const EcsPlace* place_with_stock(const std::vector<EcsPlace>& places, const TypesByZone& stock) {
  for (const EcsPlace& place : places)
    if (place.zone.empty() ? !stock.empty() : stock.contains(place.zone)) return &place;
  return nullptr;
}

Result<void> take_offer(EcsSession& session, const EcsPlace& place, const EcsDisks& disks) {
  Json& fields = session.work.fields();
  fields["VpcId"] = place.vpc;
  fields["VSwitchId"] = place.vswitch;
  fields["SystemDiskCategory"] = disks.system_disk;
  fields["DiskCategory"] = disks.data_disk;
  return {};
}

Refusal no_default_vpc(const EcsSession& session) {
  const std::string zone = session.field("Zone");
  return invalid("found no default VPC with a vSwitch in " + (zone.empty() ? session.api.region() : zone) +
                 "; create one at the provider, or give --aliyunecs-vpc-id and --aliyunecs-vswitch-id");
}

}  // namespace

Result<void> choose_ecs_image(EcsSession& session) {
  if (!session.field("ImageID").empty()) return {};
  std::pair<std::string, std::string> newest;  // its time, its id
  const EcsParameters wanted{{"ImageOwnerAlias", "system"},
                             {"OSType", "linux"},
                             {"Architecture", "x86_64"},
                             {"InstanceType", session.field("InstanceType")}};
  const auto searched = session.api.each("DescribeImages", wanted, {"Images", "Image"}, [&](const Json& image) {
    const std::string id = text_part(image, "ImageId");
    if (id.starts_with(kDebian)) newest = std::max(newest, {text_part(image, "CreationTime"), id});
    return true;
  });
  if (!searched) return searched.refusal();
  if (newest.second.empty())
    return invalid(session.api.region() + " has no image of Debian 12 for " + session.field("InstanceType") +
                   "; name another one by --aliyunecs-image-id");
  return session.note("ImageID", newest.second);
}

Result<void> choose_ecs_offer(EcsSession& session) {
  const auto places = ecs_places(session);
  if (!places) return places.refusal();
  const std::vector<EcsDisks> choices = disk_choices(session);
  EcsStockQuestion question{!places->front().vpc.empty(), session.field("InstanceType"), "", {}};
  const auto stock = types_in_stock(session, question);
  if (!stock && ecs_cannot_tell(stock.refusal())) return take_offer(session, places->front(), choices.front());
  if (!question.in_vpc && (stock ? stock->empty() : stock.refusal().code == Errc::invalid))
    return no_default_vpc(session);
  if (!stock) return stock.refusal();
  if (place_with_stock(*places, *stock) == nullptr) return no_such_type(session, *stock, places->front());
  for (const EcsDisks& disks : choices) {
    question.disks = disks;
    const auto with_disks = types_in_stock(session, question);
    if (!with_disks && with_disks.refusal().code == Errc::unavailable) return with_disks.refusal();
    const EcsPlace* place = with_disks ? place_with_stock(*places, *with_disks) : nullptr;
    if (place != nullptr) return take_offer(session, *place, disks);
  }
  return invalid(question.type +
                 " is not sold with disks of this category; change or omit --aliyunecs-system-disk-category and "
                 "--aliyunecs-disk-category");
}

}  // namespace skein::cli
