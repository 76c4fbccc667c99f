#include "tools/skein/machine/ecs/ecs_flags.h"

#include <unistd.h>

#include <filesystem>
#include <optional>

#include "events/base/ascii.h"
#include "events/domain/ip_prefix.h"
#include "tools/skein/machine/ecs/ecs_endpoint.h"

namespace skein::cli {

using Kind = DriverFlag::Kind;

const DriverFlag kEcsKeyId{"aliyunecs-access-key-id", "ECS_ACCESS_KEY_ID", "", "Access key's ID", Kind::text, true};
const DriverFlag kEcsKeySecret{
    "aliyunecs-access-key-secret", "ECS_ACCESS_KEY_SECRET", "", "Access key's secret", Kind::text, true};
const DriverFlag kEcsSecurityToken{"aliyunecs-security-token", "ECS_SECURITY_TOKEN", "",
                                   "Token of a temporary key", Kind::text,           true};
const DriverFlag kEcsPassword{"aliyunecs-ssh-password",
                              "ECS_SSH_PASSWORD",
                              "",
                              "Password of root; without it, only a key of the machine's own opens it",
                              Kind::text,
                              true};

namespace {

constexpr std::int64_t kBandwidthMax = 100;
constexpr std::size_t kTagsMax = 19;  // the provider takes 20, and one is ours

std::vector<DriverFlag> list_ecs_flags() {
  return {
      kEcsKeyId,
      kEcsKeySecret,
      kEcsSecurityToken,
      {"aliyunecs-region", "ECS_REGION", "cn-hangzhou", "Region"},
      {"aliyunecs-zone", "ECS_ZONE", "", "Zone; any zone of the region by default"},
      {"aliyunecs-instance-type", "ECS_INSTANCE_TYPE", "ecs.n4.small", "Instance type"},
      {"aliyunecs-image-id", "ECS_IMAGE_ID", "", "Image; the newest Debian 12 by default"},
      kEcsPassword,
      {"aliyunecs-ssh-keypair", "ECS_SSH_KEYPAIR", "", "Name of a key pair in the region, for root"},
      {"aliyunecs-ssh-keypath", "ECS_SSH_KEYPATH", "", "File of the private SSH key, which is copied"},
      {"aliyunecs-internet-max-bandwidth", "ECS_INTERNET_MAX_BANDWIDTH", "1", "Mbit/s to the Internet, up to 100",
       Kind::number},
      {"aliyunecs-internet-charge-type", "ECS_INTERNET_CHARGE_TYPE", "PayByTraffic", "PayByTraffic or PayByBandwidth"},
      {"aliyunecs-vpc-id", "ECS_VPC_ID", "", "VPC; the region's default VPC unless given"},
      {"aliyunecs-vswitch-id", "ECS_VSWITCH_ID", "", "vSwitch of that VPC"},
      {"aliyunecs-security-group", "ECS_SECURITY_GROUP", "docker-machine",
       "Name of the security group, made if missing"},
      {"aliyunecs-private-address-only", "ECS_PRIVATE_ADDR_ONLY", "false", "No address in the Internet", Kind::boolean},
      {"aliyunecs-private-ip", "ECS_VPC_PRIVATE_IP", "", "Address within the vSwitch"},
      {"aliyunecs-system-disk-size", "ECS_SYSTEM_DISK_SIZE", "40", "GB of the system disk", Kind::number},
      {"aliyunecs-system-disk-category", "ECS_SYSTEM_DISK_CATEGORY", "",
       "Its category; by default one that the instance type takes"},
      {"aliyunecs-disk-size", "ECS_DISK_SIZE", "0", "GB of a data disk for images and containers; 0: none",
       Kind::number},
      {"aliyunecs-disk-category", "ECS_DISK_CATEGORY", "", "Its category; by default one that the instance type takes"},
      {"aliyunecs-disk-fs", "ECS_DISK_FS", "ext4", "Its file system: ext4 or xfs"},
      {"aliyunecs-io-optimized", "ECS_IO_OPTIMIZED", "true", "I/O-optimized instance"},
      {"aliyunecs-route-cidr", "ECS_ROUTE_CIDR", "", "Containers' subnet that the VPC routes to the machine"},
      {"aliyunecs-slb-id", "ECS_SLB_ID", "", "Load balancer that gets the machine as a backend"},
      {"aliyunecs-tag", "ECS_TAGS", "", "Tag of the instance, KEY=VALUE", Kind::list},
      {"aliyunecs-description", "ECS_DESCRIPTION", "", "Description of the instance"},
      {"aliyunecs-resource-group-id", "ECS_RESOURCE_GROUP_ID", "", "Resource group"},
      {"aliyunecs-upgrade-kernel", "ECS_UPGRADE_KERNEL", "false", "Ignored", Kind::boolean},
      {"aliyunecs-api-endpoint", "ECS_API_ENDPOINT", "", "URL of the ECS API; that of the region by default"},
      {"aliyunecs-vpc-endpoint", "ECS_VPC_ENDPOINT", "", "URL of the VPC API; that of the region by default"},
      {"aliyunecs-slb-endpoint", "ECS_SLB_ENDPOINT", "", "URL of the SLB API; that of the region by default"},
  };
}

// Reads the options, and notes the first thing that is wrong with them.
class EcsFieldReader {
 public:
  explicit EcsFieldReader(const DriverOptions& options) : options_{options} {}

  Result<Json> read() {
    read_place();
    read_network();
    read_disks();
    read_login();
    read_tags();
    for (const auto& [field, flag] : {std::pair{"InstanceType", "instance-type"},
                                      {"ImageID", "image-id"},
                                      {"SecurityGroupName", "security-group"},
                                      {"Description", "description"},
                                      {"ResourceGroupId", "resource-group-id"}})
      fields_[field] = text(flag);
    if (refusal_) return *refusal_;
    return fields_;
  }

 private:
  std::string text(const std::string& flag) const { return options_.text("aliyunecs-" + flag); }
  std::int64_t number(const std::string& flag) const { return options_.number("aliyunecs-" + flag); }
  void need(bool condition, const std::string& otherwise) {
    if (!condition && !refusal_) refusal_ = invalid(otherwise);
  }

  void read_place() {
    const std::string region = text("region"), zone = text("zone"), url = text("api-endpoint");
    need(is_region_name(region), "--aliyunecs-region: '" + region + "' is no name of a region, like cn-hangzhou");
    need(!url.empty() || zone.empty() || zone.starts_with(region),
         "--aliyunecs-zone: " + zone + " is not in the region " + region);
    for (const std::string& endpoint : {url, text("slb-endpoint"), text("vpc-endpoint")})
      if (const auto checked = endpoint.empty() ? Result<void>{} : check_endpoint(endpoint); !checked)
        need(false, checked.refusal().text);
    need(url.empty() || text("slb-id").empty() || !text("slb-endpoint").empty(),
         "--aliyunecs-slb-id with --aliyunecs-api-endpoint also needs --aliyunecs-slb-endpoint");
    fields_["Region"] = region;
    fields_["Zone"] = zone;
    fields_["APIEndpoint"] = url;
    fields_["VPCEndpoint"] = text("vpc-endpoint");
    fields_["SLBID"] = text("slb-id");
    fields_["SLBEndpoint"] = text("slb-endpoint");
  }

  void read_network() {
    const std::int64_t bandwidth = number("internet-max-bandwidth");
    const std::string charge = text("internet-charge-type"), cidr = text("route-cidr"), vpc = text("vpc-id");
    need(bandwidth <= kBandwidthMax, "--aliyunecs-internet-max-bandwidth must be between 0 and 100");
    need(charge == "PayByTraffic" || charge == "PayByBandwidth",
         "--aliyunecs-internet-charge-type must be PayByTraffic or PayByBandwidth");
    need(vpc.empty() == text("vswitch-id").empty(), "--aliyunecs-vpc-id and --aliyunecs-vswitch-id need each other");
    const auto subnet = IpPrefix::parse(cidr);
    need(cidr.empty() || (subnet && subnet->is_v4()), "--aliyunecs-route-cidr must be a subnet, like 172.18.3.0/24");
    need(cidr.empty() || !vpc.empty(), "--aliyunecs-route-cidr needs --aliyunecs-vpc-id");
    fields_["VpcId"] = vpc;
    fields_["VSwitchId"] = text("vswitch-id");
    fields_["InternetMaxBandwidthOut"] = std::max<std::int64_t>(bandwidth, 1);
    fields_["InternetChargeType"] = charge;
    fields_["PrivateIPOnly"] = options_.boolean("aliyunecs-private-address-only");
    fields_["WantedPrivateIP"] = vpc.empty() ? "" : text("private-ip");
    fields_["RouteCIDR"] = cidr;
  }

  void read_disks() {
    const std::string io = lower_case(text("io-optimized")), fs = text("disk-fs");
    const bool optimized = io == "true" || io == "optimized" || io == "1";
    need(optimized || io == "false" || io == "none" || io == "0" || io.empty(),
         "--aliyunecs-io-optimized must be true or false");
    need(fs == "ext4" || fs == "xfs", "--aliyunecs-disk-fs must be ext4 or xfs");
    fields_["IoOptimized"] = optimized;
    fields_["DiskFS"] = fs;
    fields_["DiskSize"] = number("disk-size");
    fields_["SystemDiskSize"] = number("system-disk-size");
    fields_["DiskCategory"] = text("disk-category");
    fields_["SystemDiskCategory"] = text("system-disk-category");
  }

  void read_login() {
    const std::string pair = text("ssh-keypair"), path = text("ssh-keypath");
    need(pair.empty() || !path.empty(), "--aliyunecs-ssh-keypair also needs --aliyunecs-ssh-keypath");
    need(path.empty() || ::access(path.c_str(), R_OK) == 0, "--aliyunecs-ssh-keypath: cannot read " + path);
    need(pair.empty() || text("ssh-password").empty(),
         "--aliyunecs-ssh-password and --aliyunecs-ssh-keypair exclude each other");
    std::error_code unknown;
    fields_["SSHKeyPairName"] = pair;
    fields_["SSHPrivateKeyPath"] = path.empty() ? path : std::filesystem::absolute(path, unknown).string();
    fields_["SSHLogin"] = !pair.empty()                   ? kLoginByKeyPair
                          : !text("ssh-password").empty() ? kLoginByPassword
                                                          : kLoginByOwnKey;
  }

  void read_tags() {
    Json tags = Json::object();
    for (const std::string& tag : options_.list("aliyunecs-tag")) {
      const std::size_t equals = tag.find('=');
      need(equals != std::string::npos && equals > 0, "--aliyunecs-tag: '" + tag + "' must have the form KEY=VALUE");
      if (equals != std::string::npos) tags[trimmed_text(tag.substr(0, equals))] = trimmed_text(tag.substr(equals + 1));
    }
    need(tags.size() <= kTagsMax, "--aliyunecs-tag: an instance can have 19 tags");
    fields_["Tags"] = tags;
  }

  static std::string trimmed_text(const std::string& text) {
    const std::size_t first = text.find_first_not_of(' ');
    return first == std::string::npos ? "" : text.substr(first, text.find_last_not_of(' ') - first + 1);
  }

  const DriverOptions& options_;
  Json fields_ = Json::object();
  std::optional<Refusal> refusal_;
};

}  // namespace

const std::vector<DriverFlag>& ecs_flags() {
  static const std::vector<DriverFlag> flags = list_ecs_flags();
  return flags;
}

Result<Json> ecs_fields(const DriverOptions& options) { return EcsFieldReader{options}.read(); }

}  // namespace skein::cli
