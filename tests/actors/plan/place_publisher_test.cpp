// What nodes are told of the places of volumes, and which old copies expire.
#include "actors/plan/volume/place_publisher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/domain/old_copies.h"

namespace skein::plan {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class PlacePublisherTest : public testing::Test {
 protected:
  PlacePublisherTest() {
    for (const char* id : {"a", "b"}) set_node(id, NodeStatus::READY);
  }

  void set_node(const std::string& id, NodeStatus::State state) {
    auto node = std::make_shared<Node>();
    node->set_id(id);
    node->mutable_description()->set_hostname(id);
    node->mutable_status()->set_state(state);
    placer_.upsert_node(std::move(node));
  }
  // In the order of their names.
  void set_homes(const std::vector<std::string>& volumes, const std::string& left_on = {}) {
    auto storage = std::make_shared<Storage>();
    for (const std::string& volume : volumes) {
      VolumeHome& home = *storage->add_volumes();
      home.set_volume(volume);
      home.set_service("db");
      home.set_node_id("a");
      home.set_index(7);
      home.set_left_on(left_on);
    }
    facts_.storage = std::move(storage);
    publisher_.on_storage();
  }
  void set_service(const std::string& source, std::uint64_t replicas, bool removed = false) {
    auto service = std::make_shared<Service>();
    service->set_spec_version(++version_);
    service->mutable_spec()->set_name("db");
    service->mutable_spec()->mutable_replicated()->set_replicas(replicas);
    Mount& mount = *service->mutable_spec()->mutable_task()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source(source);
    publisher_.on_service(service, removed);
  }
  void run_task() {
    auto task = std::make_shared<Task>();
    task->set_node_id("a");
    task->set_desired(TASK_RUNNING);
    task->mutable_status()->set_state(TASK_RUNNING);
    facts_.users["data"]["task"] = {std::move(task), nullptr};
  }
  void on_report(const std::string& node, std::uint64_t digest, const std::vector<std::string>& copies = {}) {
    VolumeHoldings holdings;
    holdings.set_digest(digest);
    for (const std::string& name : copies) {
      holdings.add_old_copies()->set_name(name);
      holdings.mutable_old_copies()->rbegin()->set_used_at_ns(100);
    }
    publisher_.on_holdings(node, holdings);
  }
  // "a b: all data! cache -logs": the nodes, whether it is complete, places with ! if they are needed, and removals.
  std::vector<std::string> sent() {
    std::vector<std::string> lines;
    for (const auto& [places, nodes] : publisher_.plan()) {
      std::string line;
      for (const std::string& node : nodes) line += (line.empty() ? "" : " ") + node;
      line += places.complete() ? ": all" : ":";
      for (const VolumePlace& place : places.places()) line += " " + place.volume() + (place.is_needed() ? "!" : "");
      for (const VolumePlace& place : places.removed()) line += " -" + place.volume();
      lines.push_back(std::move(line));
      digest_ = places.digest();
    }
    return lines;
  }
  std::vector<std::string> expired(std::int64_t now_ns = 100 + old_copies::kKeep_ns) const {
    std::vector<std::string> names;
    for (const auto& [places, nodes] : publisher_.plan_expiry(now_ns)) names.append_range(places.expired());
    return names;
  }

  Placer placer_;
  VolumeHomes ledger_{[this](std::string_view id) { return placer_.node(id); }};
  VolumeFacts facts_{placer_, ledger_};
  VolumePlacePublisher publisher_{facts_};
  std::uint64_t version_ = 0, digest_ = 0;
};

TEST_F(PlacePublisherTest, ANodeGetsAllPlacesOnlyIfItHasOthersAndThenTheChanges) {
  on_report("a", 0);
  EXPECT_THAT(sent(), IsEmpty());
  set_homes({"data", "logs"});
  EXPECT_THAT(sent(), ElementsAre("a: data logs"));
  on_report("b", digest_);
  EXPECT_THAT(sent(), IsEmpty());
  on_report("b", 0);
  EXPECT_THAT(sent(), ElementsAre("b: all data logs"));
  set_homes({"cache", "data"});
  EXPECT_THAT(sent(), ElementsAre("a b: cache -logs"));
  set_homes({});
  EXPECT_THAT(sent(), ElementsAre("a b: -cache -data"));
  EXPECT_EQ(digest_, 0U);
}

TEST_F(PlacePublisherTest, AVolumeIsNeededWhileAnySlotOfItsServiceWouldMountIt) {
  on_report("a", 0);
  set_homes({"data", "data-12", "data-x"});
  sent();
  set_service("data", 0);
  EXPECT_THAT(sent(), ElementsAre("a: data!"));
  set_service("data", 3);
  EXPECT_THAT(sent(), ElementsAre("a: -data")) << "each node has its own";
  set_service("data-{{.Task.Slot}}", 3);
  EXPECT_THAT(sent(), ElementsAre("a: data data-12!"));
  set_service("data-{{.Task.Slot}}", 3, true);
  EXPECT_THAT(sent(), ElementsAre("a: data-12"));
}

TEST_F(PlacePublisherTest, AnOldCopyExpiresOnlyWhileItsDataIsInUseElsewhere) {
  set_homes({"data"});
  on_report("b", 0, {"data.before-move", "data.moved-away", "data.moved-away-2", "gone.moved-away", "data"});
  EXPECT_EQ(publisher_.old_copies().size(), 4U);
  EXPECT_THAT(expired(), IsEmpty()) << "no task shows that the data is there";
  run_task();
  EXPECT_THAT(expired(), ElementsAre("data.moved-away", "data.moved-away-2"));
  EXPECT_THAT(expired(99 + old_copies::kKeep_ns), IsEmpty());
  set_node("a", NodeStatus::DOWN);
  EXPECT_THAT(expired(), IsEmpty());
  set_node("a", NodeStatus::READY);
  set_homes({"data"}, "c");
  EXPECT_THAT(expired(), IsEmpty()) << "the task may have begun with an empty volume";
}

TEST_F(PlacePublisherTest, OnlyTheNewestCopyOnANodeIsKeptForTheWholeTime) {
  set_homes({"data"});
  run_task();
  VolumeHoldings holdings;
  for (const char* name : {"data.moved-away", "data.moved-away-2", "data.before-move"}) {
    OldVolumeCopy& copy = *holdings.add_old_copies();
    copy.set_name(name);
    copy.set_used_at_ns(holdings.old_copies_size());
  }
  publisher_.on_holdings("b", holdings);
  EXPECT_THAT(expired(10), ElementsAre("data.moved-away"));
  set_homes({"data"}, "c");
  EXPECT_THAT(expired(10), IsEmpty());
}

TEST_F(PlacePublisherTest, TheCopyFromBeforeAnAdoptionStaysIfTheVolumeWasCreatedAgain) {
  on_report("a", 0, {"data.before-skein"});
  run_task();
  for (const std::int64_t created_ns : {50, 150}) {
    auto volume = std::make_shared<ClusterVolume>();
    volume->set_owner("a");
    volume->set_created_at_ns(created_ns);
    facts_.volumes["data"] = std::move(volume);
    EXPECT_EQ(expired().size(), created_ns < 100 ? 1U : 0U);
  }
}

}  // namespace
}  // namespace skein::plan
