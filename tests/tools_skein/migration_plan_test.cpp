// What a migration takes over, and what it says of the rest, from the listings of both engines.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/migration_table.h"

namespace skein::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using State = MigrationStep::State;

std::vector<Json> list_of(const char* text) {
  const Json parsed = Json::parse(text);
  return {parsed.begin(), parsed.end()};
}

struct MigrationPlanTest : testing::Test {
  EngineListing from{.id = "old", .hostname = "old1", .in_swarm = true, .is_manager = true};
  EngineListing to{.id = "new", .hostname = "new1", .in_swarm = true, .is_manager = true};
  MigrationChoice choice;

  std::vector<MigrationStep> plan() {
    auto steps = plan_migration(from, to, choice);
    EXPECT_TRUE(steps) << steps.refusal().text;
    return steps ? *steps : std::vector<MigrationStep>{};
  }
  // "image app:1: to take over", with the note in brackets
  std::vector<std::string> told() {
    std::vector<std::string> out;
    for (const MigrationStep& step : plan())
      out.push_back(std::string{kind_name(step.kind)} + " " + step.name + ": " + state_name(step.state) +
                    (step.note.empty() ? "" : " (" + step.note + ")"));
    return out;
  }
};

TEST_F(MigrationPlanTest, ImagesAreThereByTheirDigest) {
  from.images = list_of(R"([
    {"Id":"sha256:a","RepoTags":["app:1"],"RepoDigests":null,"Created":5,"Size":10},
    {"Id":"sha256:b","RepoTags":["app:2"],"Created":5},
    {"Id":"sha256:c","RepoTags":["moved:1"],"Created":5},
    {"Id":"sha256:d","RepoTags":["old:1"],"Created":5},
    {"Id":"sha256:e","RepoTags":["<none>:<none>"],"RepoDigests":["<none>@<none>"],"Created":5}])");
  to.images = list_of(R"([
    {"Id":"sha256:a","RepoTags":["app:1"]},
    {"Id":"sha256:x","RepoTags":["moved:1"],"Created":3},
    {"Id":"sha256:y","RepoTags":["old:1"],"Created":7}])");
  EXPECT_THAT(told(), ElementsAre("image app:1: there already", "image app:2: to take over",
                                  "image moved:1: to take over (replaces an older moved:1)",
                                  "image old:1: left out (there is a newer old:1 here)"));
}

TEST_F(MigrationPlanTest, AnImageThatIsHereWithoutItsNameIsOnlyNamed) {
  from.images = list_of(R"([{"Id":"sha256:a","RepoTags":["app:1","app:2"],"RepoDigests":["app@sha256:1"]}])");
  to.images = list_of(R"([{"Id":"sha256:a","RepoTags":["app:1"],"RepoDigests":[]}])");
  const auto steps = plan();
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(dump(steps[0].body), R"({"Id":"sha256:a","Here":"sha256:a","Tags":["app:2"],"Digests":["app@sha256:1"]})");
}

TEST_F(MigrationPlanTest, VolumesAreFilledUnlessTheirContentIsHere) {
  from.volumes = list_of(R"([
    {"Name":"data","Driver":"local","UsageData":{"Size":9}},
    {"Name":"kept","Driver":"local","UsageData":{"Size":9}},
    {"Name":"made-by-a-task","Driver":"local","UsageData":{"Size":9}},
    {"Name":"half","Driver":"local","UsageData":{"Size":9}},
    {"Name":"share","Driver":"local","Options":{"type":"nfs","device":":/srv","o":"addr=10.0.0.1"}},
    {"Name":"cloud","Driver":"rexray"},
    {"Name":"0123456789012345678901234567890123456789012345678901234567890123","Driver":"local"}])");
  to.volumes = list_of(R"([
    {"Name":"kept","UsageData":{"Size":4}}, {"Name":"made-by-a-task","UsageData":{"Size":0}},
    {"Name":"half","UsageData":{"Size":4}}])");
  to.containers = list_of(R"([{"Name":"/x","Config":{"Labels":{"skein.migrate.volume":"half"}}}])");
  EXPECT_THAT(told(), ElementsAre("volume cloud: not possible (its driver \"rexray\" is a plugin that does not list it "
                                  "here)",
                                  "volume data: to take over", "volume half: to take over",
                                  "volume kept: there already (the one here has 4B, and is not replaced)",
                                  "volume made-by-a-task: to take over",
                                  "volume share: to take over (its content stays where it is: :/srv)"));
}

TEST_F(MigrationPlanTest, AVolumeIsNotCopiedWhileAContainerWritesToIt) {
  from.volumes = list_of(R"([{"Name":"busy","Driver":"local","UsageData":{"Size":9}},
    {"Name":"early","Driver":"local","UsageData":{"Size":9}},{"Name":"half","Driver":"local","UsageData":{"Size":9}},
    {"Name":"read","Driver":"local","UsageData":{"Size":9}}])");
  from.containers = list_of(R"([{"Name":"/db","State":{"Running":true},
    "Mounts":[{"Name":"busy","RW":true},{"Name":"read","RW":false}]}])");
  to.volumes = list_of(R"([{"Name":"early","UsageData":{"Size":0}},{"Name":"half","UsageData":{"Size":4}}])");
  to.containers = list_of(R"([
    {"Name":"/x","Config":{"Labels":{"skein.migrate.volume":"half"}},"Mounts":[{"Name":"half"}]},
    {"Name":"/idle","Mounts":[{"Name":"half","RW":true}]},
    {"Name":"/web","State":{"Running":true},"Mounts":[{"Name":"early","RW":true}]}])");
  choice.kinds = {ObjectKind::volume};
  EXPECT_THAT(told(), ElementsAre(HasSubstr("busy: not possible (the container db may write"),
                                  HasSubstr("early: not possible (the container web runs with the empty one"),
                                  HasSubstr("half: not possible (the one here is unfinished, and cannot be replaced: "
                                            "remove the container idle"),
                                  "volume read: to take over"));
}

// The old swarm has two nodes, and a service "db" with the volume "rows".
struct MigrationDataTest : MigrationPlanTest {
  MigrationDataTest() {
    from.node_id = "n1";
    from.nodes = list_of(R"([{"ID":"n1","Description":{"Hostname":"old1"}},
      {"ID":"n2","Description":{"Hostname":"old2"}}])");
    from.services = list_of(R"([{"ID":"s","Spec":{"Name":"db","Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{
      "ContainerSpec":{"Image":"db","Mounts":[{"Type":"volume","Source":"rows","Target":"/rows"}]}}}}])");
  }
  void add_task(const char* node, const char* state, int slot = 1) {
    from.tasks.push_back({{"ServiceID", "s"},
                          {"NodeID", node},
                          {"Slot", slot},
                          {"CreatedAt", std::to_string(from.tasks.size())},
                          {"Status", {{"State", state}, {"ContainerStatus", {{"ContainerID", "c"}}}}}});
  }
  static std::vector<Json> rows(int size = 9, const char* name = "rows") {
    return {Json{{"Name", name}, {"Driver", "local"}, {"UsageData", {{"Size", size}}}}};
  }
};

TEST_F(MigrationDataTest, AServiceWaitsUntilItsWriterHasStoppedAndItsVolumeIsHere) {
  add_task("n2", "running");
  EXPECT_THAT(told(),
              ElementsAre("service db: not possible (its task on old2 writes to volume rows: stop that first)"));
  from.tasks[0]["Status"]["State"] = "shutdown";
  EXPECT_THAT(told(), ElementsAre(HasSubstr("db: not possible (volume rows is on old2: take it over with the socket")));
  choice.homes = {{"rows", "db"}};
  EXPECT_THAT(told(), ElementsAre("service db: to take over"));
  choice.homes.clear();
  to.volumes = rows();
  EXPECT_THAT(told(), ElementsAre("service db: to take over"));
}

TEST_F(MigrationDataTest, WhatAnEarlierTaskHasLeftOnTheOldEngineIsNotTheData) {
  from.volumes = rows();
  add_task("n1", "shutdown");
  EXPECT_THAT(told(), ElementsAre("volume rows: to take over", "service db: to take over"));
  add_task("n2", "shutdown");
  EXPECT_THAT(told(), ElementsAre("volume rows: not possible (the service db has its data on old2)",
                                  HasSubstr("db: not possible (volume rows is on old2")));
}

TEST_F(MigrationDataTest, WithoutTasksTheDataMayBeOnAnyNode) {
  EXPECT_THAT(told(), ElementsAre(HasSubstr("not possible (volume rows may be on another node")));
  from.volumes = rows(0);
  EXPECT_THAT(told().back(), HasSubstr("not possible (volume rows may be on another node"));
  from.nodes.pop_back();
  EXPECT_EQ(told().back(), "service db: to take over");
}

TEST_F(MigrationDataTest, AServiceDoesNotComeWithoutItsVolume) {
  from.volumes = rows();
  choice.kinds = {ObjectKind::service};
  EXPECT_THAT(told(), ElementsAre(HasSubstr("db: not possible (needs the volume rows, which is not here")));
  from.services[0]["Spec"]["Labels"] = {{"skein.volumes", "disposable"}};
  EXPECT_THAT(told(), ElementsAre("service db: to take over"));
}

TEST_F(MigrationDataTest, EachSlotNeedsItsVolume) {
  from.services[0]["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"][0]["Source"] = "rows-{{.Task.Slot}}";
  from.volumes = rows(9, "rows-1");
  add_task("n1", "shutdown");
  add_task("n2", "shutdown", 2);
  choice.names = {"db"};
  EXPECT_THAT(told(), ElementsAre("volume rows-1: to take over", HasSubstr("not possible (volume rows-2 is on old2")));
}

TEST_F(MigrationPlanTest, AFileForASecretThatIsHereIsNotUsed) {
  from.secrets = to.secrets = list_of(R"([{"Spec":{"Name":"key"}}])");
  choice.given_secrets = {"key"};
  EXPECT_THAT(told(), ElementsAre("secret key: there already (the one here is kept: --secret is not used)"));
}

TEST_F(MigrationPlanTest, OnlyAPlainVolumeIsFilled) {
  from.volumes = list_of(R"([{"Name":"cluster","Driver":"local","UsageData":{"Size":9}},
    {"Name":"share","Driver":"local","UsageData":{"Size":9}}])");
  to.volumes = list_of(R"([{"Name":"cluster","Driver":"skein"},
    {"Name":"share","Driver":"local","Options":{"device":":/srv"},"UsageData":{"Size":0}}])");
  EXPECT_THAT(told(), ElementsAre(HasSubstr("cluster: there already (its content is not copied"),
                                  HasSubstr("share: there already (its content is not copied")));
}

TEST_F(MigrationPlanTest, TheVolumesOfAServiceAreFoundByItsName) {
  from.volumes = list_of(R"([{"Name":"rows","Driver":"local"},{"Name":"other","Driver":"local"}])");
  from.services = list_of(R"([{"Spec":{"Name":"db","TaskTemplate":{"ContainerSpec":{
    "Mounts":[{"Type":"volume","Source":"rows"}]}}}}])");
  choice.names = {"db"};
  choice.kinds = {ObjectKind::volume};
  EXPECT_THAT(told(), ElementsAre("volume rows: to take over"));
}

TEST_F(MigrationPlanTest, AMarkIsForTheVolumeThatItWasMadeFor) {
  from.volumes = list_of(R"([{"Name":"half","Driver":"local","UsageData":{"Size":9}},
    {"Name":"skein-migrate.own","Driver":"local","Labels":{"skein.migrate.volume":"own"}}])");
  to.volumes = list_of(R"([{"Name":"half","CreatedAt":"then","UsageData":{"Size":9}},
    {"Name":"skein-migrate.half","Labels":{"skein.migrate.volume":"half","skein.migrate.volume-created":"then"}}])");
  EXPECT_THAT(told(), ElementsAre("volume half: to take over"));
  to.volumes[0]["CreatedAt"] = "later";
  EXPECT_THAT(told(), ElementsAre("volume half: there already"));
}

TEST_F(MigrationPlanTest, WhatNeedsAnImpossibleObjectIsHeldBack) {
  from.networks = list_of(R"([{"Name":"back","Driver":"bridge","Internal":true}])");
  to.networks = list_of(R"([{"Name":"back","Driver":"bridge","Internal":false}])");
  from.configs = list_of(R"([{"Spec":{"Name":"site","Data":"eA=="}}])");
  to.configs = list_of(R"([{"Spec":{"Name":"site","Data":"eQ=="}}])");
  from.containers =
      list_of(R"([{"Id":"ee","Name":"/db","Image":"sha256:a","NetworkSettings":{"Networks":{"back":{}}}}])");
  from.services =
      list_of(R"([{"Spec":{"Name":"api","TaskTemplate":{"ContainerSpec":{"Configs":[{"ConfigName":"site"}]}}}},
    {"Spec":{"Name":"free"}}])");
  std::vector<MigrationStep> steps = plan();
  ASSERT_EQ(steps.size(), 5U);
  for (MigrationStep& step : steps) hold_back_if_lacking(step, steps);
  EXPECT_THAT(steps[2].note, HasSubstr("needs the network back"));
  EXPECT_THAT(steps[3].note, HasSubstr("needs the config site"));
  EXPECT_EQ(migration_summary(steps), "1 to take over, 4 not possible");
}

TEST_F(MigrationPlanTest, AServiceThatGetsAnotherImageSaysSo) {
  from.images = list_of(R"([{"Id":"sha256:d","RepoTags":["app:latest"],"Created":5}])");
  to.images = list_of(R"([{"Id":"sha256:y","RepoTags":["app:latest"],"Created":7}])");
  from.services = list_of(R"([{"Spec":{"Name":"api","TaskTemplate":{"ContainerSpec":{"Image":"app"}}}}])");
  EXPECT_EQ(told().back(), "service api: to take over (runs the newer app:latest that is here)");
}

TEST_F(MigrationPlanTest, AnonymousMountsLinksAndShortIdsComeAlong) {
  from.containers = list_of(R"([{"Id":"aaaabbbbccccdddd","Name":"/db"},
    {"Id":"eeee","Name":"/app",
     "HostConfig":{"IpcMode":"container:aaaabbbbcccc","Mounts":[{"Type":"volume","Target":"/an"}]},
     "Mounts":[{"Type":"volume","Name":"anonymous","Destination":"/an","RW":true}],
     "NetworkSettings":{"Networks":{"shop":{"Links":["db:base"],"GwPriority":5}}}}])");
  const Json body = plan().back().body;
  EXPECT_EQ(dump(body["HostConfig"]["Mounts"]), R"([{"Type":"volume","Target":"/an","Source":"anonymous"}])");
  EXPECT_EQ(body["HostConfig"]["IpcMode"], "container:db");
  EXPECT_EQ(dump(body["NetworkingConfig"]["EndpointsConfig"]["shop"]), R"({"GwPriority":5,"Links":["db:base"]})");
}

TEST_F(MigrationPlanTest, AContainerIsMadeAsItWasTyped) {
  from.images = list_of(R"([{"Id":"sha256:a","RepoTags":["app:1"]}])");
  from.containers = list_of(R"([
    {"Id":"aaaabbbbccccdddd","Name":"/db","Image":"sha256:a","Config":{"Image":"app:1","Hostname":"aaaabbbbcccc"},
     "State":{"Running":true},"HostConfig":{"NetworkMode":"shop","Binds":["data:/data"]},
     "Mounts":[{"Type":"volume","Name":"data","Destination":"/data","RW":true},
               {"Type":"volume","Name":"anonymous","Destination":"/tmp/x","RW":true}],
     "NetworkSettings":{"Networks":{"shop":{"Aliases":["aaaabbbbcccc","database"],"IPAMConfig":null}}}},
    {"Id":"eeee","Name":"/side","Image":"sha256:a","Config":{"Image":"app:1","Hostname":"own"},
     "HostConfig":{"NetworkMode":"container:aaaabbbbccccdddd","Links":["/db:/side/base"]}},
    {"Id":"ffff","Name":"/web.1","Config":{"Labels":{"com.docker.swarm.task.id":"t"}}}])");
  const auto steps = plan();
  ASSERT_EQ(steps.size(), 3U);
  EXPECT_EQ(dump(steps[1].body),
            R"({"Image":"app:1","HostConfig":{"NetworkMode":"shop","Binds":["data:/data","anonymous:/tmp/x"],)"
            R"("Links":[]},"NetworkingConfig":{"EndpointsConfig":{"shop":{"Aliases":["database"]}}}})");
  EXPECT_EQ(dump(steps[2].body), R"({"Image":"app:1","HostConfig":{"NetworkMode":"container:db","Links":["db:base"]},)"
                                 R"("NetworkingConfig":{"EndpointsConfig":{}}})");
}

TEST_F(MigrationPlanTest, AnOptionThatIsRefusedIsNamed) {
  from.containers = list_of(R"([{"Id":"eeee","Name":"/gpu","HostConfig":{"DeviceRequests":[{"Count":-1}]}}])");
  EXPECT_THAT(told(), ElementsAre(HasSubstr("container gpu: not possible (DeviceRequests is not supported")));
}

TEST_F(MigrationPlanTest, AServiceNamesWhatItNeeds) {
  from.network_names = {{"n1", "back"}, {"n2", "host"}};
  from.nodes = list_of(R"([{"ID":"oldid","Description":{"Hostname":"node1"}}])");
  to.nodes = list_of(R"([{"ID":"newid","Description":{"Hostname":"node1"}}])");
  from.services = list_of(R"([{"ID":"s","Spec":{"Name":"api","TaskTemplate":{
    "ContainerSpec":{"Image":"app:1","Secrets":[{"SecretID":"x","SecretName":"key","File":{"Name":"key"}}]},
    "Placement":{"Constraints":["node.id==oldid","node.role==manager"]},
    "Networks":[{"Target":"n1"},{"Target":"n2"}]}}}])");
  const auto steps = plan();
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(dump(steps[0].body),
            R"({"Name":"api","TaskTemplate":{"ContainerSpec":{"Image":"app:1","Secrets":[{"SecretName":"key",)"
            R"("File":{"Name":"key"}}]},"Placement":{"Constraints":["node.id==newid","node.role==manager"]},)"
            R"("Networks":[{"Target":"back"},{"Target":"host"}]}})");
}

TEST_F(MigrationPlanTest, JobsRunAgainOnlyWhenAsked) {
  from.services = list_of(R"([{"Spec":{"Name":"clean","Mode":{"ReplicatedJob":{}}}}])");
  EXPECT_THAT(told(), ElementsAre("service clean: left out (a job would run once more: --start)"));
  choice.start = true;
  EXPECT_THAT(told(), ElementsAre("service clean: to take over"));
}

TEST_F(MigrationPlanTest, OnlyLabelsThatANodeLacksAreAdded) {
  from.nodes = list_of(R"([
    {"Description":{"Hostname":"node1"},"Spec":{"Labels":{"zone":"a","type":"db"}}},
    {"Description":{"Hostname":"node2"},"Spec":{"Labels":{"zone":"b"}}},
    {"Description":{"Hostname":"node3"},"Spec":{"Labels":{}}}])");
  to.nodes = list_of(R"([{"ID":"n","Description":{"Hostname":"node1"},"Spec":{"Labels":{"zone":"c"}}}])");
  const auto steps = plan();
  ASSERT_EQ(steps.size(), 2U);
  EXPECT_EQ(dump(steps[0].body), R"({"ID":"n","Labels":{"type":"db"}})");
  EXPECT_EQ(steps[1].state, State::left_out);
}

TEST_F(MigrationPlanTest, AConfigWithOtherContentIsNotTakenForTheSame) {
  from.configs = list_of(R"([{"Spec":{"Name":"a","Data":"eA=="}},{"Spec":{"Name":"b","Data":"eA=="}}])");
  to.configs = list_of(R"([{"Spec":{"Name":"a","Data":"eA=="}},{"Spec":{"Name":"b","Data":"eQ=="}}])");
  EXPECT_THAT(told(),
              ElementsAre("config a: there already", HasSubstr("config b: not possible (the one here has other")));
}

TEST_F(MigrationPlanTest, WhatIsNamedBringsWhatItNeeds) {
  from.images = list_of(R"([{"Id":"sha256:a","RepoTags":["app:latest"]},{"Id":"sha256:b","RepoTags":["other:1"]},
    {"Id":"sha256:c","RepoTags":[],"RepoDigests":["pinned@sha256:1"]}])");
  from.networks = list_of(R"([{"Id":"n1","Name":"back","Driver":"overlay","Scope":"swarm"}])");
  from.network_names = {{"n1", "back"}};
  from.services = list_of(R"([
    {"Spec":{"Name":"shop_web","TaskTemplate":{"ContainerSpec":{"Image":"app"},"Networks":[{"Target":"n1"}]}}},
    {"Spec":{"Name":"shop_db","TaskTemplate":{"ContainerSpec":{"Image":"pinned:3@sha256:1"}}}},
    {"Spec":{"Name":"mail","TaskTemplate":{"ContainerSpec":{"Image":"other:1"}}}}])");
  choice.names = {"shop_*"};
  EXPECT_THAT(told(), ElementsAre("image app:latest: to take over", "image pinned@sha256:1: to take over",
                                  "network back: to take over", "service shop_db: to take over",
                                  "service shop_web: to take over"));
  choice.kinds = {ObjectKind::service};
  EXPECT_THAT(told(), ElementsAre("service shop_db: to take over", "service shop_web: to take over"));
  choice.names = {"nobody"};
  EXPECT_EQ(plan_migration(from, to, choice).refusal().text, "the old engine has nothing with the name nobody");
}

TEST_F(MigrationPlanTest, WithoutAClusterHereItsObjectsCannotCome) {
  to.is_manager = false;
  from.configs = list_of(R"([{"Spec":{"Name":"a","Data":"eA=="}}])");
  EXPECT_THAT(told(), ElementsAre(HasSubstr("config a: not possible (this node is no manager")));
}

TEST_F(MigrationPlanTest, NetworksThatEveryEngineHasAreNotTakenOver) {
  from.networks = list_of(R"([{"Name":"bridge"},{"Name":"host"},{"Name":"none"},{"Name":"docker_gwbridge"},
    {"Name":"my-ingress","Ingress":true,"Scope":"swarm"},{"Name":"plugged","Driver":"weave"}])");
  EXPECT_THAT(told(), ElementsAre(HasSubstr("network plugged: not possible (its driver \"weave\" is a plugin")));
}

TEST_F(MigrationPlanTest, AConfigOnlyNetworkComesBeforeTheOneThatUsesIt) {
  from.networks = list_of(R"([{"Name":"lan","Driver":"macvlan","Scope":"swarm","ConfigFrom":{"Network":"wire"}},
    {"Name":"wire","Driver":"null","Scope":"local","ConfigOnly":true}])");
  EXPECT_THAT(told(), ElementsAre(HasSubstr("network wire"), HasSubstr("network lan")));
  EXPECT_THAT(told(), testing::Each(testing::Not(HasSubstr("not possible"))));
}

TEST_F(MigrationPlanTest, TheSummaryCounts) {
  std::vector<MigrationStep> steps{{.kind = ObjectKind::image, .name = "a", .bytes = 2'000'000},
                                   {.kind = ObjectKind::image, .name = "b", .state = State::there, .bytes = 5}};
  EXPECT_EQ(migration_summary(steps), "1 to take over (2MB), 1 there already");
  EXPECT_EQ(migration_summary({}), "nothing to take over");
}

TEST(MigrationKindTest, KindsAreReadAsPeopleTypeThem) {
  EXPECT_EQ(*parse_kind("Images"), ObjectKind::image);
  EXPECT_EQ(*parse_kind("service"), ObjectKind::service);
  EXPECT_THAT(parse_kind("pods").refusal().text, HasSubstr("there is no kind \"pods\"; there are images, volumes"));
}

}  // namespace
}  // namespace skein::cli
