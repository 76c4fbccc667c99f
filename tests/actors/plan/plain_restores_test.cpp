#include "actors/plan/volume/plain_restores.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "events/domain/plain_backups.h"
#include "events/domain/settings.h"
#include "events/domain/volume_homes.h"

namespace skein::plan {
namespace {

// The nodes a and b are ready; "lost" was removed.
class PlainRestoresTest : public testing::Test {
 protected:
  PlainRestoresTest() {
    SettingChanged secret;
    secret.set_name("backup.secret");
    secret.set_value("s");
    settings::evolve(*cluster_->mutable_spec(), secret);
    facts_.cluster = cluster_;
    facts_.storage = storage_;
    for (const char* id : {"a", "b"}) {
      auto node = std::make_shared<Node>();
      node->set_id(id);
      node->mutable_description()->set_hostname(id);
      node->mutable_status()->set_state(NodeStatus::READY);
      placer_.upsert_node(std::move(node));
      facts_.nodes[id].keeps = true;
    }
  }

  // In the order of volumes and services.
  ServiceSpec& own(const std::string& volume, const std::string& service, const std::string& node_id) {
    VolumeHome& home = *storage_->add_volumes();
    home.set_volume(volume);
    home.set_service(service);
    home.set_node_id(node_id);
    home.mutable_backup()->set_id("aaaaaaaa");
    const auto state = std::make_shared<Service>();
    ServiceSpec& spec = *state->mutable_spec();
    spec.set_name(service);
    spec.mutable_replicated()->set_replicas(1);
    Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source(volume);
    const auto version = std::make_shared<SpecVersion>();
    *version->mutable_spec() = spec;
    facts_.services[service] = {state, version};
    facts_.mounted_by[volume].insert(service);
    return spec;
  }

  void log(const std::vector<Event>& events) {
    ++index_;
    for (const Event& event : events) volume_homes::evolve(*storage_, event, {index_, now_ns_});
  }
  Result<void> restore(const std::string& volume, const std::string& service = {}) {
    RestorePlainVolume command;
    command.set_volume(volume);
    command.set_service(service);
    const Result<std::vector<Event>> events = decide_plain_restore(facts_, command);
    if (!events) return events.refusal();
    log(*events);
    return {};
  }
  // Nodes answer their orders with `error`. Returns how many they got.
  std::size_t fetch(const std::string& error = {}) {
    std::size_t ordered = 0;
    for (int pass = 0; pass < 4; ++pass) {
      BackupPlan plan;
      plan.repository = {"RESTIC_PASSWORD=x"};
      log(continue_plain_restores(facts_, plan, now_ns_).events);
      ordered = std::max(ordered, plan.orders.size());
      for (const auto& [node_id, order] : plan.orders) {
        BackupReport& report = facts_.nodes[node_id].backups.emplace_back();
        report.set_key(order.key());
        report.set_error(error);
      }
    }
    return ordered;
  }
  const std::string& node_of(const std::string& volume, const std::string& service) const {
    return volume_homes::find(*storage_, {volume, service})->node_id();
  }

  const std::shared_ptr<Cluster> cluster_ = std::make_shared<Cluster>();
  const std::shared_ptr<Storage> storage_ = std::make_shared<Storage>();
  Placer placer_;
  VolumeHomes ledger_{[this](std::string_view id) { return placer_.node(id); }};
  VolumeFacts facts_{placer_, ledger_};
  std::uint64_t index_ = 10;
  std::int64_t now_ns_ = kSecondNs;
};

TEST_F(PlainRestoresTest, AFailureLeavesAVolumeThatHasDataAsItWas) {
  own("rows", "db", "b");
  ASSERT_TRUE(restore("rows"));
  EXPECT_EQ(why_being_restored(facts_, "rows", "reader").text, "volume rows is being restored on b");
  EXPECT_FALSE(restore("rows"));
  EXPECT_EQ(fetch("no such backup"), 1U);
  EXPECT_EQ(why_being_restored(facts_, "rows", "db").text, "");
  EXPECT_EQ(storage_->volumes(0).index(), 0U);
}

TEST_F(PlainRestoresTest, TheTaskOfALostNodeWaitsUntilAnAttemptSucceeds) {
  own("rows", "db", "lost");
  ASSERT_TRUE(restore("rows"));
  EXPECT_EQ(fetch("no answer"), 1U);
  EXPECT_THAT(why_being_restored(facts_, "rows", "db").text, testing::HasSubstr("will be tried again: no answer"));
  EXPECT_EQ(fetch(), 0U);
  now_ns_ += 10 * kSecondNs;
  EXPECT_EQ(fetch(), 1U);
  EXPECT_EQ(node_of("rows", "db"), "a");
  EXPECT_EQ(why_being_restored(facts_, "rows", "db").text, "");
}

TEST_F(PlainRestoresTest, TheDataOfANodeThatMayReturnIsLeftBehind) {
  own("rows", "db", "b");
  storage_->mutable_volumes(0)->set_hostname("b");
  storage_->mutable_volumes(0)->mutable_backup()->set_failure("its node is down");
  auto down = std::make_shared<Node>(*placer_.node("b"));
  down->mutable_status()->set_state(NodeStatus::DOWN);
  placer_.upsert_node(std::move(down));
  RestorePlainVolume command;
  command.set_volume("rows");
  command.set_owner_is_lost(true);
  log(*decide_plain_restore(facts_, command));
  fetch();
  EXPECT_EQ(node_of("rows", "db"), "a");
  EXPECT_EQ(storage_->volumes(0).left_on(), "b");
  EXPECT_EQ(storage_->volumes(0).backup().failure(), "");
}

TEST_F(PlainRestoresTest, TwoVolumesOfOneNameComeBackOnTwoNodes) {
  own("data", "one", "lost");
  own("data", "two", "lost too");
  EXPECT_THAT(restore("data").refusal().text, testing::HasSubstr("--service"));
  ASSERT_TRUE(restore("data", "one") && restore("data", "two"));
  fetch();
  EXPECT_EQ(node_of("data", "one") + node_of("data", "two"), "ab");
}

TEST_F(PlainRestoresTest, AVolumeComesBackBesideThoseThatAreMountedWithIt) {
  own("journal", "db", "b");
  own("rows", "db", "lost");
  facts_.mounted_with["rows"]["journal"] = 1;
  ASSERT_TRUE(restore("rows"));
  fetch();
  EXPECT_EQ(node_of("rows", "db"), "b");
}

TEST_F(PlainRestoresTest, ARunStoresASharedVolumeOnceAndNoDisposableOne) {
  Label& label = *own("cache", "web", "a").add_labels();
  label.set_key("skein.backup.skip");
  label.set_value("cache");
  own("rows", "db", "a");
  own("rows", "dump", "a");
  BackupInput input{*cluster_, *storage_, {}, "a", invalid(""), {}, {}};
  add_plain_volumes(facts_, input);
  ASSERT_EQ(input.plain.size(), 1U);
  EXPECT_EQ(input.plain[0].home->volume(), "rows");
  EXPECT_TRUE(input.omitted.empty());

  facts_.logs_plain_backups = false;
  input.plain.clear();
  add_plain_volumes(facts_, input);
  EXPECT_TRUE(input.plain.empty());
  EXPECT_EQ(backup::omissions_text(input.omitted), "no backup of volume rows of db: a manager runs an earlier release");
}

}  // namespace
}  // namespace skein::plan
