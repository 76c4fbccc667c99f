// Versions of secrets and configs: roll-outs, rollbacks, and how long old contents exist.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "events/domain/file_versions.h"
#include "events/domain/kept_contents.h"
#include "tests/actors/secret_rig.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

class SecretVersionsTest : public testing::Test, public SecretRig {
 protected:
  SecretVersionsTest() {
    run(creation("shop_pw", "one"));
    first = file("shop_pw")->spec().payload();
  }
  static std::set<FileContents> only(const std::string& data) { return {FileContents{{"shop_pw", data}}}; }
  void pass(int seconds) { node.actors.pass(std::chrono::seconds{seconds}); }
  void replace(const std::string& data) {
    run(replacement("shop_pw", data, true));
    settle();
  }
  std::string refusal_of(const Command& command) { return node.done(command).text(); }
  Record record_at(std::uint64_t index) { return *node.log.read(LogIndex{index}, {.records_max = 1})->front(); }
  void tag(const std::string& name) {
    Command command;
    Tag& tag = *command.mutable_create_tag()->mutable_tag();
    tag.set_name(name);
    node.read([&](const View& view) { tag.set_index(view.index().value()), tag.set_at_ns(view.time().ns); });
    run(command);
    pass(1);
  }

  std::string first;  // the digest of "one"
};

TEST_F(SecretVersionsTest, ANewLeaderUpdatesTheServicesWithTheReplacementAsCause) {
  create_service("app", {"shop_pw"});
  const Outcome replaced = node.done(replacement("shop_pw", "two", true));
  node.restart();
  settle();
  EXPECT_EQ(seen_by("app"), only("two"));
  const Record update = record_at(service("app")->spec_version());
  EXPECT_TRUE(update.events(0).service_updated().refreshes());
  EXPECT_EQ(update.origin().cause_index(), replaced.index());
}

TEST_F(SecretVersionsTest, ASlowDeploymentIsNotOutOfSequenceAfterTheLeadersUpdate) {
  create_service("shop_app", {"shop_pw"});
  run(replacement("shop_pw", "two", false));
  const Command prepared_early = service_update("shop_app", [](ServiceSpec& spec) { replicas(spec, 3); });
  pass(19);
  EXPECT_EQ(seen_by("shop_app"), only("one"));
  settle();
  EXPECT_EQ(seen_by("shop_app"), only("two"));
  run(prepared_early);
  EXPECT_EQ(refusal_of(prepared_early), "update out of sequence");
}

TEST_F(SecretVersionsTest, AFailedUpdateIsRolledBackToTheOldContentAndStaysThere) {
  create_service("app", {"shop_pw"}, 1);
  run(service_update("app",
                     [](ServiceSpec& spec) { spec.mutable_update()->set_failure_action(UpdateConfig::ROLLBACK); }));
  run(replacement("shop_pw", "bad", true));
  pass(3);
  ASSERT_EQ(seen_by("app"), only("bad"));
  node.executor.exit(containers_of("app").front(), 1);
  settle();
  EXPECT_EQ(service("app")->update_status().state(), UpdateStatus::ROLLBACK_COMPLETED);
  node.restart();
  settle();
  EXPECT_EQ(seen_by("app"), only("one"));
  const std::size_t before = prepared();
  replace("one");
  EXPECT_EQ(prepared(), before) << "the service has this content already";
  EXPECT_EQ(file("shop_pw")->spec().payload(), first);
}

TEST_F(SecretVersionsTest, AJobDoesNotRunAgainForANewVersion) {
  node.create("job", [&](ServiceSpec& spec) {
    spec.mutable_replicated_job()->set_total_completions(1);
    spec.mutable_replicated_job()->set_max_concurrent(1);
    FileReference& reference = *spec.mutable_task()->mutable_container()->add_secrets();
    reference.set_id(file("shop_pw")->id());
    reference.set_name("shop_pw");
    reference.set_file_name("/shop_pw");
  });
  pass(1);
  node.executor.exit(containers_of("job").at(0), 0);
  replace("two");
  EXPECT_EQ(prepared(), 1U);
  run(service_update("job", [](ServiceSpec& spec) { spec.mutable_task()->set_force_update(1); }));
  pass(1);
  EXPECT_EQ(seen_by("job"), only("two"));
}

TEST_F(SecretVersionsTest, WithoutTheSettingsAllIsAsInSwarm) {
  set("secrets.versions", "off");
  set("secrets.keep", "off");
  EXPECT_EQ(refusal_of(replacement("shop_pw", "two", false)), "only updates to Labels are allowed");
  run(replacement("shop_pw", "one", false));
  run(removal("shop_pw"));
  EXPECT_FALSE(is_stored(first));
  node.read([](const View& view) { EXPECT_EQ(view.kept_contents()->kept_size(), 0); });
}

TEST_F(SecretVersionsTest, ARemovedSecretExpiresAlsoUnderANewLeader) {
  set("secrets.keep", "60s");
  const std::uint64_t revision = cluster()->revision();
  run(removal("shop_pw"));
  pass(30);
  node.restart();
  pass(25);
  EXPECT_TRUE(is_stored(first));
  pass(7);
  EXPECT_FALSE(is_stored(first));
  node.read([](const View& view) { EXPECT_EQ(view.kept_contents()->kept_size(), 0); });
  EXPECT_EQ(cluster()->revision(), revision);
}

TEST_F(SecretVersionsTest, AVersionExpiresOnlyAfterItsLastUse) {
  set("secrets.keep", "40s");
  create_service("app", {"shop_pw"});
  replace("two");
  pass(60);
  EXPECT_TRUE(is_stored(first)) << "the previous spec names it";
  run(rollback("app"));
  pass(60);
  EXPECT_EQ(seen_by("app"), only("one"));
  node.remove(service("app")->id());
  pass(35);
  EXPECT_TRUE(is_stored(first)) << "a revert to 35 s ago needs it";
  pass(7);
  EXPECT_FALSE(is_stored(first));
}

TEST_F(SecretVersionsTest, WithoutKeepAVersionGoesWhenNoSpecNamesIt) {
  set("secrets.keep", "off");
  create_service("app", {"shop_pw"});
  replace("two");
  EXPECT_TRUE(is_stored(first));
  run(service_update("app", [](ServiceSpec& spec) { replicas(spec, 1); }));
  pass(1);
  EXPECT_FALSE(is_stored(first));
}

TEST_F(SecretVersionsTest, ATagKeepsOnlyTheVersionsOfItsMoment) {
  set("secrets.keep", "10s");
  tag("release");
  run(creation("later", "x"));
  const std::string later = file("later")->spec().payload();
  run(replacement("shop_pw", "two", true));
  const std::string second = file("shop_pw")->spec().payload();
  run(removal("later"));
  replace("three");
  EXPECT_TRUE(is_stored(first));
  EXPECT_FALSE(is_stored(second) || is_stored(later));
  Command untag;
  untag.mutable_remove_tag()->set_name("release");
  run(untag);
  pass(1);
  EXPECT_FALSE(is_stored(first));
}

TEST_F(SecretVersionsTest, APurgeAndTurningKeepOffDestroyTaggedVersions) {
  run(creation("conf", "x"));
  const std::string config = file("conf")->spec().payload();
  tag("release");
  run(removal("shop_pw"));
  run(removal("conf"));
  run(purge("shop_pw"));
  EXPECT_FALSE(is_stored(first));
  EXPECT_TRUE(is_stored(config));
  set("secrets.keep", "off");
  pass(1);
  EXPECT_FALSE(is_stored(config));
}

TEST_F(SecretVersionsTest, APurgeSparesTheTasksOfAnUnfinishedUpdate) {
  create_service("app", {"shop_pw"});
  run(service_update("app", [](ServiceSpec& spec) {
    spec.mutable_update()->set_parallelism(1);
    spec.mutable_update()->set_delay_ns(20'000'000'000);
  }));
  run(replacement("shop_pw", "two", true));
  EXPECT_EQ(node.done(purge("shop_pw")).warnings(0),
            "version 1 of secret shop_pw remains: service app uses it, tasks of service app still run with it");
  pass(5);
  EXPECT_EQ(node.done(purge("shop_pw")).warnings(0),
            "version 1 of secret shop_pw remains: tasks of service app still run with it");
  settle();
  EXPECT_TRUE(node.done(purge("shop_pw")).warnings().empty());
  EXPECT_EQ(refusal_of(rollback("app")),
            "that spec of service app needs a version of secret shop_pw that was destroyed");
}

TEST_F(SecretVersionsTest, APurgeDropsAVersionWhoseContentIsCurrentWithoutAWarning) {
  run(removal("shop_pw"));
  run(restoration("shop_pw", first));
  EXPECT_TRUE(node.done(purge("shop_pw")).warnings().empty());
  node.read([](const View& view) { EXPECT_EQ(view.kept_contents()->kept_size(), 0); });
  EXPECT_TRUE(is_stored(first));
}

TEST_F(SecretVersionsTest, TheOnlyContentSentAgainChangesNothing) {
  create_service("app", {"shop_pw"});
  const std::uint64_t spec_version = service("app")->spec_version();
  replace("one");
  EXPECT_FALSE(file("shop_pw")->has_versions());
  EXPECT_EQ(service("app")->spec_version(), spec_version);
}

TEST_F(SecretVersionsTest, ARemovedSecretIsRestoredWithTheVersionsThatServicesHad) {
  replace("two");
  const std::string second = file("shop_pw")->spec().payload();
  run(removal("shop_pw"));
  run(restoration("shop_pw", second));
  create_service("app", {"shop_pw"});
  EXPECT_EQ(seen_by("app"), only("two"));
  Command pinning = service_update("app", [&](ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->mutable_secrets(0)->set_content(first);
  });
  pinning.mutable_update_service()->set_keeps_contents(true);
  run(pinning);
  set("secrets.keep", "off");
  settle();
  EXPECT_EQ(seen_by("app"), only("one"));
  EXPECT_TRUE(is_stored(first) && is_stored(second));
}

TEST_F(SecretVersionsTest, NoCommandReachesTheContentOfAnotherObject) {
  run(removal("shop_pw"));
  run(creation("shop_pw", "of another team"));
  run(creation("other", "x"));
  create_service("app", {"shop_pw"});
  EXPECT_EQ(refusal_of(restoration("mine", first)), "this version of secret mine was destroyed");
  Command as_config = restoration("conf", first);
  as_config.mutable_restore_config()->mutable_spec()->set_name("shop_pw");
  EXPECT_EQ(refusal_of(as_config), "this version of config shop_pw was destroyed");
  for (const std::string& foreign : {first, file("other")->spec().payload(), cluster()->root_ca_key_payload()}) {
    Command pinning = service_update("app", [&](ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->mutable_secrets(0)->set_content(foreign);
    });
    pinning.mutable_update_service()->set_keeps_contents(true);
    EXPECT_NE(node.done(pinning).code(), 0U);
    pinning.mutable_update_service()->set_keeps_contents(false);
    run(pinning);
    EXPECT_EQ(service("app")->spec().task().container().secrets(0).content(), "");
    Command comparison = replacement("shop_pw", "one", false);
    comparison.mutable_relabel_secret()->set_compare_with(foreign);
    EXPECT_EQ(refusal_of(comparison), "the version to compare with was destroyed");
  }
}

TEST_F(SecretVersionsTest, ANewVersionIsCheckedLikeANewSecret) {
  EXPECT_EQ(refusal_of(replacement("shop_pw", std::string(512'000, 'x'), true)),
            "secret data must be larger than 0 and less than 512000 bytes");
  EXPECT_EQ(refusal_of(replacement("shop_pw", "", true)),
            "secret data must be larger than 0 and less than 512000 bytes");
  Command templated = replacement("shop_pw", "{{.Service.Name}}", true);
  templated.mutable_relabel_secret()->mutable_spec()->set_templating("golang");
  EXPECT_EQ(refusal_of(templated), "the template driver of secret shop_pw cannot be changed; use another name");
  const Command stale = replacement("shop_pw", "three", true);
  run(replacement("shop_pw", "two", true));
  EXPECT_EQ(refusal_of(stale), "update out of sequence");
}

TEST_F(SecretVersionsTest, AStepOfTheClockDoesNotShortenTheTime) {
  run(removal("shop_pw"));
  Snapshot state;
  node.read([&](const View& view) { state = view.to_snapshot(); });
  View view = View::from_snapshot(state);
  Record step;
  step.set_index(state.index() + 1);
  step.set_at_ns(state.at_ns() + 365LL * 86'400 * 1'000'000'000);
  step.add_events()->mutable_clock_stepped()->set_from_ns(state.at_ns());
  view.apply(step);
  ASSERT_EQ(view.kept_contents()->kept_size(), 1);
  EXPECT_TRUE(kept_contents::expiry(*view.kept_contents(), *view.cluster(), step.at_ns(), {}).expired.empty());
}

TEST(KeptContentsTest, ANewManagerGetsThemWithTheSnapshotAndDestroysThemWithTheOthers) {
  TestSwarm swarm{{.records_for_snapshot = 20}};
  swarm.found(1);
  std::vector<std::string> contents;
  for (int i = 0; i < 40; ++i) {
    Command command;
    command.mutable_create_secret()->mutable_spec()->set_name("pw");
    command.mutable_create_secret()->set_data("data " + std::to_string(i));
    const std::string id = swarm.done(swarm.host(1), command).object_id();
    swarm.host(1).read([&](const View& view) { contents.push_back(view.secret(id)->spec().payload()); });
    command.mutable_remove_secret()->set_secret_id(id);
    ASSERT_EQ(swarm.done(swarm.host(1), command).code(), 0U);
  }
  swarm.join(swarm.add());
  swarm.pass_until("the newcomer votes", [&] { return swarm.voters().size() == 2; });
  for (const std::string& content : contents) EXPECT_TRUE(swarm.host(2).log->payload(content));
  Command purge;
  purge.mutable_purge_secret()->set_name("pw");
  ASSERT_EQ(swarm.done(swarm.host(2), purge).code(), 0U);
  swarm.pass(milliseconds{3000});
  swarm.expect_agreement();
  for (const std::string& content : contents)
    EXPECT_FALSE(swarm.host(1).log->payload(content) || swarm.host(2).log->payload(content));
}

TEST_F(SecretVersionsTest, TheOldestVersionsExpireBeyondTheLimits) {
  KeptContents state;
  const auto expired_of = [&](std::size_t versions, std::uint64_t size) {
    state.clear_kept();
    for (std::size_t i = 0; i < versions; ++i) state.add_kept()->set_payload_size(size);
    return kept_contents::expiry(state, *cluster(), 0, {}).expired;
  };
  EXPECT_TRUE(expired_of(kept_contents::kVersionsMax, 1).empty());
  for (const auto& [versions, size] : {std::pair{kept_contents::kVersionsMax + 1, 1UL}, {65, 1024 * 1024}}) {
    const kept_contents::Versions expired = expired_of(versions, size);
    EXPECT_EQ(expired, kept_contents::Versions{&state.kept(0)});
  }
}

}  // namespace
}  // namespace skein::test
