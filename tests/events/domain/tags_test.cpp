// Tags of moments, and pins of images.
#include "events/domain/tags.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "events/domain/cluster.h"
#include "events/domain/image_pins.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

class TagsTest : public testing::Test {
 protected:
  // The refusal's text; empty: it was created.
  std::string create(const std::string& name, std::uint64_t index = 5, const std::vector<std::string>& images = {}) {
    CreateTag command;
    command.mutable_tag()->set_name(name);
    command.mutable_tag()->set_index(index);
    command.mutable_tag()->set_at_ns(50);
    command.mutable_tag()->set_created_by("somebody else");
    command.mutable_tag()->mutable_images()->Assign(images.begin(), images.end());
    return fold(tags::decide(state, command, "alice", {WallTime{70}, rng}));
  }
  std::string remove(const std::string& name) {
    RemoveTag command;
    command.set_name(name);
    return fold(tags::decide(state, command));
  }
  std::string fold(const Result<Decision>& decision) {
    if (!decision) return decision.refusal().text;
    for (const Event& event : decision->events) cluster::evolve(state, event, {9, 70});
    return {};
  }

  Cluster state;
  SeededRng rng{1};
};

TEST_F(TagsTest, ATagSaysWhoAndWhenAndNeverMoves) {
  EXPECT_EQ(create("v2"), "");
  EXPECT_EQ(create("before-upgrade", 3), "");
  EXPECT_EQ(create("v2", 8), "tag v2 already exists, at index 5; remove it first");
  ASSERT_EQ(state.tags_size(), 2);
  EXPECT_EQ(state.tags(0).ShortDebugString(),
            R"(name: "before-upgrade" index: 3 at_ns: 50 created_at_ns: 70 created_by: "alice")");
  EXPECT_EQ(state.user_revision(), 0U) << "a tag must not make `docker swarm update` fail as out of sequence";
  EXPECT_EQ(remove("v2"), "");
  EXPECT_EQ(remove("v2"), "tag v2 not found");
  EXPECT_EQ(tags::find(state, "v2"), nullptr);
}

TEST_F(TagsTest, NoNameLooksLikeAnIndexOrATime) {
  for (const char* name : {"", "12", "10m", "2026-01-02", "14:00", "now", "Today", "yesterday", "ls", "rm", "a b",
                           "app:1", "-x", "a\n", "\xc3\xa4"})
    EXPECT_TRUE(create(name).starts_with("invalid tag name")) << name;
  for (const char* name : {"list", "help", "Delete", "remove"})
    EXPECT_NE(create(name).find("skein tag ls"), std::string::npos) << name;
  EXPECT_EQ(create(std::string(65, 'a')), "the name of a tag has at most 64 characters");
  EXPECT_EQ(create(std::string(64, 'a')), "");
}

TEST_F(TagsTest, TagsAndTheirImagesAreBounded) {
  EXPECT_NE(create("a", 0), "");
  EXPECT_NE(create("a", 5, {"0123456789ab\nx"}), "");
  EXPECT_EQ(create("a", 5, std::vector<std::string>(tags::kImagesMax, "0123456789ab")), "");
  EXPECT_TRUE(create("b", 5, {"0123456789ab"}).starts_with("all tags together keep at most 10000 images"));
  for (int i = 1; i < tags::kTagsMax; ++i) EXPECT_EQ(create("t" + std::to_string(i)), "");
  EXPECT_TRUE(create("more").starts_with("a cluster has at most 100 tags"));
}

TEST_F(TagsTest, AMomentThatWasDroppedCannotBeTagged) {
  state.mutable_dropped()->set_last_index(4096);
  EXPECT_NE(create("gone", 4095), "");
  EXPECT_EQ(create("kept", 4096), "");
}

TEST_F(TagsTest, NodesKeepTheImagesOfAllTagsAlsoWithoutTheSetting) {
  create("a", 5, {"000000000001", "000000000002"});
  create("b", 6, {"000000000002", "000000000003"});
  remove("a");
  EXPECT_EQ(tags::image_retention(state).ShortDebugString(),
            R"(tagged { image: "000000000002" tag: "b" } tagged { image: "000000000003" tag: "b" })");
  settings::set_recommended(*state.mutable_spec());
  EXPECT_EQ(tags::image_retention(state).keep_ns(), 7 * 86'400 * kSecondNs);
}

ServiceSpec pinned_spec() {
  ServiceSpec spec;
  spec.mutable_task()->mutable_container()->set_image("app:1");
  ExactImage image;
  image.set_id("sha256:" + std::string(64, 'a'));
  image_pins::pin(spec, image);
  return spec;
}

TEST(ImagePins, AnotherImageOrAForcedUpdateEndsAPin) {
  ServiceSpec renamed = pinned_spec(), forced = pinned_spec(), scaled = pinned_spec();
  renamed.mutable_task()->mutable_container()->set_image("app:2");
  forced.mutable_task()->set_force_update(1);
  scaled.mutable_replicated()->set_replicas(7);
  for (ServiceSpec* spec : {&renamed, &forced, &scaled}) {
    image_pins::drop_outdated(*spec);
    EXPECT_EQ(spec->task().container().has_pin(), spec == &scaled);
  }
}

TEST(ImagePins, APinHasAWholeIdAndADigestOrNone) {
  ExactImage image = *image_pins::pinned(pinned_spec().task());
  EXPECT_TRUE(image_pins::check(image));
  image.set_digest("app:1");
  EXPECT_FALSE(image_pins::check(image));
  image.set_digest("app@" + image.id());
  EXPECT_TRUE(image_pins::check(image));
  image.mutable_id()->pop_back();
  EXPECT_FALSE(image_pins::check(image));
}

}  // namespace
}  // namespace skein
