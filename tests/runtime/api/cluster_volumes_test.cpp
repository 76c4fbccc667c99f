// Volumes of the driver `skein` in the Engine API, and the words for their events.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "runtime/api/cluster_volumes.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/history/event_words.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

constexpr const char* kClusterVolumeId = "volumeidvolumeidvolumeid1";

class ClusterVolumes : public testing::Test {
 protected:
  ClusterVolumes() {
    world.found_swarm();
    world.gateway->on_submit = [this](const Command& command) { return decide(command); };
  }

  Outcome decide(const Command& command) {
    Outcome outcome;
    Event event = event_about(kClusterVolumeId);
    if (command.has_read_volume_status() && leader_answers) *outcome.mutable_volume_status() = status;
    if (command.has_read_volume_status() && !leader_answers)
      outcome.set_code(static_cast<std::uint32_t>(Errc::unavailable));
    if (command.has_create_volume()) *event.mutable_volume_created()->mutable_spec() = command.create_volume().spec();
    if (command.has_update_volume()) *event.mutable_volume_updated()->mutable_spec() = command.update_volume().spec();
    if (command.has_remove_volume()) event.mutable_volume_removed();
    if (event.body_case() != Event::BODY_NOT_SET) outcome.set_index(world.gateway->append(event));
    return outcome;
  }
  ApiWorld::Answer create(const std::string& more = "") {
    return world.ask("POST", "/volumes/create", R"({"Name":"db","Driver":"skein")" + more + "}");
  }
  // On node1, with a copy on node4 that is 12 seconds old.
  void place() {
    Event owned = event_about(kClusterVolumeId);
    owned.mutable_volume_owner_changed()->set_node_id(kNode1);
    owned.mutable_volume_owner_changed()->set_hostname("node1");
    owned.mutable_volume_owner_changed()->set_epoch(1);
    world.gateway->append(owned);
    Event copied = event_about(kClusterVolumeId);
    VolumeCopy& copy = *copied.mutable_volume_copies_changed()->add_copies();
    copy.set_node_id(kNode4);
    copy.set_hostname("node4");
    world.gateway->append(copied);
    status.set_now_ns(100 * kSecondNs);
    status.add_volumes()->set_volume_id(kClusterVolumeId);
    VolumeCopyStatus& seen = *status.mutable_volumes(0)->add_copies();
    seen.set_node_id(kNode4);
    seen.set_hostname("node4");
    seen.set_data_at_ns(88 * kSecondNs);
    seen.set_reachable(true);
  }
  nlohmann::json shown() { return world.ask("GET", "/volumes/db").json(); }
  std::size_t listed(const std::string& filters) {
    return world.ask("GET", "/volumes?filters=" + percent_encode(filters)).json()["Volumes"].size();
  }

  ApiWorld world;
  VolumeStatusList status;
  bool leader_answers = true;
};

TEST_F(ClusterVolumes, PlainVolumesSendNoCommand) {
  EXPECT_EQ(world.ask("POST", "/volumes/create", R"({"Name":"plain"})").status, 201);
  EXPECT_EQ(listed("{}"), 1U);
  EXPECT_EQ(world.ask("DELETE", "/volumes/plain").status, 204);
  EXPECT_TRUE(world.gateway->commands.empty());
}

TEST_F(ClusterVolumes, TakesTheSpecOfDockersClient) {
  const auto made = create(R"(,"ClusterVolumeSpec":{"Group":"g","Availability":"pause","AccessibilityRequirements":{},
      "AccessMode":{"Scope":"single","Sharing":"none","BlockVolume":{}},
      "CapacityRange":{"RequiredBytes":1,"LimitBytes":536870912}})");
  ASSERT_EQ(made.status, 201) << made.body;
  const nlohmann::json json = made.json();
  EXPECT_EQ(json["Scope"], "global");
  EXPECT_EQ(json["Options"]["size"], "536870912");
  EXPECT_EQ(json["ClusterVolume"]["ID"], kClusterVolumeId);
  EXPECT_EQ(json["ClusterVolume"]["Spec"]["Group"], "g");
  EXPECT_EQ(json["ClusterVolume"]["Spec"]["Availability"], "pause");
  EXPECT_EQ(json["ClusterVolume"]["Info"]["CapacityBytes"], 536870912);
  EXPECT_EQ(create(R"(,"DriverOpts":{"size":"1G"})").status, 409);
  EXPECT_EQ(create().json()["Options"], json["Options"]) << "it stays as it is";
}

TEST_F(ClusterVolumes, RefusesWhatTheDriverCannotDoByName) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"({"AccessMode":{"Scope":"multi"}})", "multi"},
      {R"({"AccessMode":{"Sharing":"some"}})", "Sharing"},
      {R"({"AccessMode":{"MountVolume":{"FsType":"xfs"}}})", "FsType"},
      {R"({"Secrets":[{"Key":"k","Secret":"s"}]})", "Secrets"},
      {R"({"AccessibilityRequirements":{"Requisite":[{"Segments":{"zone":"a"}}]}})", "AccessibilityRequirements"},
      {R"({"CapacityRange":{"RequiredBytes":2,"LimitBytes":1}})", "CapacityRange"},
      {R"({"Availability":"soon"})", "Availability"}};
  for (const auto& each : cases) {
    const auto answer = create(R"(,"ClusterVolumeSpec":)" + each.first);
    ASSERT_EQ(answer.status, 400) << each.first;
    EXPECT_THAT(answer.message(), testing::HasSubstr(each.second));
  }
  EXPECT_TRUE(world.gateway->commands.empty());
}

TEST_F(ClusterVolumes, NeitherKindHidesTheOther) {
  ASSERT_EQ(world.ask("POST", "/volumes/create", R"({"Name":"db"})").status, 201);
  EXPECT_THAT(create().message(), testing::HasSubstr("no service owns it"));
  ASSERT_EQ(world.ask("DELETE", "/volumes/db").status, 204);
  ASSERT_EQ(create().status, 201);
  EXPECT_EQ(world.ask("POST", "/volumes/create", R"({"Name":"db","Driver":"local"})").status, 409);
  EXPECT_EQ(world.ask("DELETE", "/volumes/volume").status, 404) << "a prefix of the id";
  EXPECT_EQ(world.ask("DELETE", "/volumes/db").status, 204);
  EXPECT_EQ(listed("{}"), 0U);
}

TEST_F(ClusterVolumes, OnlyAManagerCreates) {
  world.gateway = nullptr;
  const auto answer = create();
  EXPECT_EQ(answer.status, 503);
  EXPECT_THAT(answer.message(), testing::HasSubstr("create them on a manager"));
}

TEST_F(ClusterVolumes, ShowsOwnerAgesAndProblems) {
  ASSERT_EQ(create(R"(,"DriverOpts":{"copies":"3"},"Labels":{"skein.problem":"typed"})").status, 201);
  place();
  EXPECT_EQ(shown()["Labels"], nlohmann::json::parse(R"j({"skein.owner":"node1","skein.copies":"node4 (12s)"})j"));
  EXPECT_EQ(shown()["Status"]["MissingCopies"], 1);
  EXPECT_EQ(listed(R"({"label":["skein.problem"]})"), 0U);
  status.mutable_volumes(0)->set_problem("node4 is full");
  EXPECT_EQ(listed(R"({"label":["skein.problem"],"driver":["skein"],"name":["^d"]})"), 1U);
  EXPECT_EQ(listed(R"({"driver":["local"]})"), 0U);
  EXPECT_EQ(listed(R"({"dangling":["true"]})"), 0U);
}

TEST_F(ClusterVolumes, ListsWithoutTheLeader) {
  ASSERT_EQ(create().status, 201);
  place();
  leader_answers = false;
  const nlohmann::json list = world.ask("GET", "/volumes").json();
  EXPECT_EQ(list["Volumes"][0]["Labels"]["skein.copies"], "node4");
  EXPECT_EQ(list["Warnings"].size(), 1U);
}

TEST_F(ClusterVolumes, UpdatesTheAvailabilityOfTheSpecThatWasRead) {
  ASSERT_EQ(create(R"(,"DriverOpts":{"copies":"3"})").status, 201);
  const std::string target =
      std::string{"/volumes/"} + kClusterVolumeId + "?version=" + shown()["ClusterVolume"]["Version"]["Index"].dump();
  place();
  EXPECT_EQ(world.ask("PUT", target, R"({"Spec":{"Availability":"drain"}})").status, 200);
  EXPECT_EQ(shown()["ClusterVolume"]["Spec"]["Availability"], "drain");
  EXPECT_EQ(shown()["Options"]["copies"], "3");
  EXPECT_THAT(world.ask("PUT", target, R"({"Spec":{"Availability":"active"}})").message(),
              testing::HasSubstr("out of sequence"));
}

TEST_F(ClusterVolumes, RefusesAnUpdateOfAnythingButTheAvailability) {
  ASSERT_EQ(create(R"(,"DriverOpts":{"size":"1g"},"ClusterVolumeSpec":{"Group":"a"})").status, 201);
  const auto put_spec = [this](const std::string& changes) {
    const nlohmann::json volume = shown()["ClusterVolume"];
    nlohmann::json spec = volume["Spec"];
    spec.merge_patch(nlohmann::json::parse(changes));
    return world.ask("PUT", "/volumes/db?version=" + volume["Version"]["Index"].dump(),
                     nlohmann::json{{"Spec", spec}}.dump());
  };
  EXPECT_THAT(put_spec(R"({"Group":"b"})").message(), testing::HasSubstr("Group cannot be updated"));
  for (const auto& [field, value] : std::vector<std::pair<std::string, std::string>>{
           {"Scope", R"("multi")"},
           {"Sharing", R"("none")"},
           {"MountVolume", R"({"FsType":"xfs"})"},
           {"Secrets", R"([{"Key":"a"}])"},
           {"AccessibilityRequirements", R"({"Preferred":[{"zone":"a"}]})"},
           {"CapacityRange", R"({"RequiredBytes":7})"},
           {"CapacityRange", R"({"LimitBytes":7})"}})
    EXPECT_EQ(put_spec(R"({"AccessMode":{")" + field + "\":" + value + "}}").status, 400) << field;
  EXPECT_EQ(put_spec(R"({"Availability":"pause"})").status, 200);
  EXPECT_EQ(put_spec(R"({"Availability":null,"AccessMode":{"Availability":"drain"}})").status, 200);
  EXPECT_EQ(shown()["ClusterVolume"]["Spec"]["Availability"], "drain");
}

TEST_F(ClusterVolumes, AReaderGetsTheStatusAndChangesNothing) {
  ASSERT_EQ(create().status, 201);
  const auto reader = reader_gateway(world.gateway);
  EXPECT_TRUE(survey_volumes(*reader, world.clock.now()).has_status);
  Command removal;
  removal.mutable_remove_volume()->set_volume_id(kClusterVolumeId);
  EXPECT_EQ(reader->submit(removal, {}).code(), static_cast<std::uint32_t>(Errc::forbidden));
}

TEST(VolumeWords, AFailoverStatesItsSnapshotAndItsLoss) {
  Event event;
  VolumeOpened& opened = *event.mutable_volume_opened();
  opened.set_reason(VolumeOpening::FAILED_OVER);
  opened.set_hostname("node4");
  opened.set_snapshot("round-7");
  opened.set_data_at_ns(1'795'176'000 * kSecondNs);
  opened.set_lost_ns(6'500'000'000);
  EXPECT_THAT(what_happened(event),
              testing::MatchesRegex("on node4 after a failover, from snapshot round-7 with the data of "
                                    "2026-11-20T12:00:00.*Z; 6.5 seconds are lost, and what the former owner .*"));
}

TEST(VolumeWords, ARestoreLeavesOutTheNodesOwnNameOfTheSnapshot) {
  Event event;
  VolumeOpened& opened = *event.mutable_volume_opened();
  opened.set_reason(VolumeOpening::RESTORED);
  opened.set_hostname("node4");
  opened.set_snapshot("s1-39-18f742ca80482b2c");
  EXPECT_EQ(what_happened(event), "on node4 after a restore");
}

TEST_F(ClusterVolumes, ARepeatedCreationIsRefusedIfAnOptionWouldHaveNoEffect) {
  ASSERT_EQ(create(R"(,"DriverOpts":{"copies":"3","size":"1G"})").status, 201);
  for (const std::string same : {"{}", R"({"copies":"3"})", R"({"size":"1024M","interval":"10s"})"})
    EXPECT_EQ(create(R"(,"DriverOpts":)" + same).status, 201) << same;
  for (const std::string other : {R"({"copies":"2"})", R"({"from":"old@3"})"})
    EXPECT_EQ(create(R"(,"DriverOpts":)" + other).status, 409) << other;
  EXPECT_EQ(create(R"(,"DriverOpts":{"copys":"3"})").status, 400);
}

}  // namespace
}  // namespace skein
