// A node neither creates an empty volume under a name that the log knows, nor deletes the data in passing.
#include "runtime/containers/files/known_volumes.h"

#include <gmock/gmock.h>

#include <optional>

#include "runtime/containers/files/volumes.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;

class KnownVolumesTest : public ExecutorTest {
 protected:
  void start_node(const std::string& id = "me") {
    volumes_.emplace(root_ / "some", claims_);
    volumes_->known().set_node(id);
  }
  // `service` is empty for a volume of the driver `skein`.
  void notify(const std::string& node, std::uint64_t index, const std::string& service = "db", bool is_needed = true) {
    VolumePlaces told;
    told.set_complete(true);
    told.set_digest(++digests_);
    VolumePlace& place = *told.add_places();
    place.set_volume("data");
    place.set_service(service);
    place.set_node_id(node);
    place.set_hostname(node);
    place.set_index(index);
    place.set_is_needed(is_needed);
    volumes_->known().apply(told);
    volumes_->known().save();
  }
  void create(const std::string& name = "data") { ASSERT_TRUE(volumes_->create({.name = name, .options = {}})); }
  static std::string error_of(const Result<void>& result) { return result ? "" : result.refusal().text; }
  std::string error_of_run() const {
    Mount mount;
    mount.set_source("data");
    return error_of(volumes_->check_place(mount));
  }

  std::optional<Volumes> volumes_;
  std::uint64_t digests_ = 0;
};

TEST_F(KnownVolumesTest, ANameThatIsElsewhereIsRefusedAlsoAfterARestartUntilItIsCreated) {
  start_node();
  notify("other", 5, "");
  EXPECT_THAT(error_of_run(), HasSubstr("volume data is on node other"));
  notify("other", 5);
  start_node();
  EXPECT_EQ(error_of_run(),
            "volume data is on other; to use an empty one on this node, type here: docker volume create data");
  create();
  EXPECT_EQ(error_of_run(), "");
}

TEST_F(KnownVolumesTest, PlacesCountOnlyInTheirSwarm) {
  start_node();
  notify("other", 5);
  volumes_->known().set_member_file(root_ / "missing");
  EXPECT_EQ(error_of_run(), "");
  start_node("rejoined");
  EXPECT_EQ(error_of_run(), "");
}

TEST_F(KnownVolumesTest, ChangesOfOtherPlacesAreIgnored) {
  start_node();
  notify("other", 5);
  VolumePlaces changes;
  changes.set_base_digest(digests_ + 1);
  changes.set_digest(99);
  changes.add_removed()->set_volume("data");
  changes.mutable_removed(0)->set_service("db");
  volumes_->known().apply(changes);
  EXPECT_EQ(volumes_->known().holdings().digest(), digests_);
  changes.set_base_digest(digests_);
  volumes_->known().apply(changes);
  EXPECT_EQ(error_of_run(), "");
}

TEST_F(KnownVolumesTest, AnOwnedVolumeIsNeverPrunedAndRemovedOnlyWithoutItsService) {
  start_node();
  create();
  notify("me", 5);
  EXPECT_THAT(error_of(volumes_->remove("data", true)), HasSubstr("skein volume release --service db data"));
  notify("me", 5, "db", false);
  EXPECT_FALSE(volumes_->prune("data"));
  EXPECT_EQ(error_of(volumes_->remove("data")), "");
}

TEST_F(KnownVolumesTest, AVolumeIsOwnedUnderTheNameThatTheLogHasForIt) {
  start_node();
  create("expanded");
  volumes_->set_home_name("expanded", "data");
  notify("me", 5);
  EXPECT_FALSE(volumes_->prune("expanded"));
  EXPECT_FALSE(volumes_->remove("expanded"));
}

TEST_F(KnownVolumesTest, ARestoredLogDoesNotLeadBackToOlderData) {
  start_node();
  create();
  notify("me", 5);
  notify("other", 9);
  notify("me", 5);
  start_node();
  EXPECT_THAT(error_of(volumes_->check_home({"data", "me", 5})), HasSubstr("has newer data on other"));
  EXPECT_EQ(error_of(volumes_->check_home({"data", "me", 10})), "");
  create();
  EXPECT_EQ(error_of(volumes_->check_home({"data", "me", 5})), "");
}

TEST_F(KnownVolumesTest, NoPruneTakesDataThatIsNewerThanARestoredLog) {
  start_node();
  create();
  notify("me", 9);
  notify("other", 5);
  EXPECT_FALSE(volumes_->prune("data"));
  notify("other", 10);
  EXPECT_TRUE(volumes_->prune("data"));
}

}  // namespace
}  // namespace skein
