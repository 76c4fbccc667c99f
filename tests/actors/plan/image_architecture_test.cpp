// A pinned id is an image for one architecture; a registry's digest may stand for several.
#include <gtest/gtest.h>

#include "actors/plan/placement/place_filter.h"
#include "events/domain/image_pins.h"

namespace skein::plan {
namespace {

bool image_suits(const ExactImage& image, const char* architecture) {
  SpecVersion version;
  version.mutable_spec()->mutable_task()->mutable_container()->set_image("app:1");
  image_pins::pin(*version.mutable_spec(), image);
  Node node;
  node.mutable_description()->mutable_platform()->set_architecture(architecture);
  return Filters{version}.suits(node);
}

TEST(ImageArchitecture, AnOwnImageRunsOnlyOnNodesOfItsOwn) {
  ExactImage built, pushed;
  built.set_id("sha256:" + std::string(64, 'a'));
  built.set_architecture("amd64");
  pushed.set_digest("app@" + built.id());
  EXPECT_TRUE(image_suits(built, "x86_64"));
  EXPECT_FALSE(image_suits(built, "aarch64"));
  EXPECT_TRUE(image_suits(pushed, "x86_64"));
  EXPECT_TRUE(image_suits(pushed, "aarch64"));
}

}  // namespace
}  // namespace skein::plan
