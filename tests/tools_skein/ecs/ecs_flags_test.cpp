// What the flags of -d aliyunecs mean, with docker-machine's names, variables and defaults.
#include "tools/skein/machine/ecs/ecs_flags.h"

#include <gmock/gmock.h>

#include <map>

#include "tests/support/scratch_directory.h"
#include "tools/skein/machine/ecs/ecs_creation.h"
#include "tools/skein/machine/flag_sources.h"

namespace skein::cli {
namespace {

using testing::HasSubstr;
using Values = std::map<std::string, std::string>;

DriverOptions options_of(const Values& typed, const Values& environment = {}) {
  TypedFlags flags;
  for (const auto& [name, value] : typed) flags["aliyunecs-" + name] = {value};
  const FlagSources sources{[&](const std::string& name) {
                              const auto found = environment.find(name);
                              return found == environment.end() ? std::string{} : found->second;
                            },
                            [](const Printable&) {}};
  return *read_options(ecs_flags(), flags, sources);
}

std::string refusal(const Values& typed) {
  const auto fields = ecs_fields(options_of(typed));
  return fields ? "none" : fields.refusal().text;
}

TEST(EcsFlagsTest, EnvironmentOfTheFoundingScenarioIsRead) {
  const auto fields = ecs_fields(options_of({}, {{"ECS_ACCESS_KEY_ID", "id"},
                                                 {"ECS_ACCESS_KEY_SECRET", "hunter2"},
                                                 {"ECS_REGION", "cn-beijing"},
                                                 {"ECS_ZONE", "cn-beijing-b"},
                                                 {"ECS_INSTANCE_TYPE", "ecs.g7.large"},
                                                 {"ECS_INTERNET_MAX_BANDWIDTH", "5"},
                                                 {"ECS_SSH_PASSWORD", "hunter3"},
                                                 {"ECS_UPGRADE_KERNEL", "true"},
                                                 {"ECS_TAGS", "a=1,b=2"}}));
  ASSERT_TRUE(fields) << fields.refusal().text;
  EXPECT_EQ(fields->at("Region"), "cn-beijing");
  EXPECT_EQ(fields->at("InternetMaxBandwidthOut"), 5);
  EXPECT_EQ(fields->at("SSHLogin"), kLoginByPassword);
  EXPECT_EQ(fields->at("Tags"), (Json{{"a", "1"}, {"b", "2"}}));
  EXPECT_THAT(fields->dump(), testing::Not(HasSubstr("hunter")));
}

TEST(EcsFlagsTest, DefaultsAreThoseOfDockerMachine) {
  const auto fields = ecs_fields(options_of({{"internet-max-bandwidth", "0"}}));
  ASSERT_TRUE(fields) << fields.refusal().text;
  const Json wanted{{"Region", "cn-hangzhou"},
                    {"InstanceType", "ecs.n4.small"},
                    {"InternetMaxBandwidthOut", 1},
                    {"InternetChargeType", "PayByTraffic"},
                    {"SecurityGroupName", "docker-machine"},
                    {"SystemDiskSize", 40},
                    {"DiskFS", "ext4"},
                    {"IoOptimized", true},
                    {"PrivateIPOnly", false}};
  for (const auto& [name, value] : wanted.items()) EXPECT_EQ(fields->at(name), value) << name;
}

TEST(EcsFlagsTest, ContradictionsAreRefused) {
  EXPECT_THAT(refusal({{"vpc-id", "vpc-1"}}), HasSubstr("need each other"));
  EXPECT_THAT(refusal({{"ssh-keypair", "mine"}}), HasSubstr("also needs --aliyunecs-ssh-keypath"));
  EXPECT_THAT(refusal({{"internet-max-bandwidth", "101"}}), HasSubstr("between 0 and 100"));
  EXPECT_THAT(refusal({{"tag", "x"}}), HasSubstr("KEY=VALUE"));
  EXPECT_THAT(refusal({{"route-cidr", "172.18.3.0/24"}}), HasSubstr("needs --aliyunecs-vpc-id"));
  EXPECT_THAT(refusal({{"zone", "cn-beijing-b"}}), HasSubstr("not in the region"));
  EXPECT_THAT(refusal({{"disk-fs", "btrfs"}}), HasSubstr("ext4 or xfs"));
  EXPECT_THAT(refusal({{"api-endpoint", "http://ecs.example.com"}}), HasSubstr("must use https"));
}

TEST(EcsFlagsTest, RequestsHaveWhatTheFlagsSay) {
  const auto fields = ecs_fields(options_of({{"vpc-id", "vpc-1"},
                                             {"vswitch-id", "vsw-1"},
                                             {"disk-size", "100"},
                                             {"resource-group-id", "rg-1"},
                                             {"tag", "team=a"},
                                             {"io-optimized", "false"}}));
  ASSERT_TRUE(fields) << fields.refusal().text;
  const EcsParameters sent = ecs_creation_parameters(*fields, "1");
  EXPECT_EQ(sent.at("InstanceName"), "skein-1");
  EXPECT_EQ(sent.at("VSwitchId"), "vsw-1");
  EXPECT_FALSE(sent.contains("InternetMaxBandwidthOut"));  // the elastic address has it
  EXPECT_EQ(sent.at("DataDisk.1.Size"), "100");
  EXPECT_EQ(sent.at("DataDisk.1.DeleteWithInstance"), "true");
  EXPECT_EQ(sent.at("ResourceGroupId"), "rg-1");
  EXPECT_EQ(sent.at("Tag.2.Key"), "team");
  EXPECT_EQ(sent.at("IoOptimized"), "none");
}

}  // namespace
}  // namespace skein::cli
