#include "runtime/swarm/image_tracker.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

namespace skein {
namespace {

class ImageTrackerTest : public testing::Test {
 protected:
  std::string ask(const std::string& node, const std::string& image = "image") {
    const wire::ImageAdvice advice = tracker.ask(image, node, now);
    if (advice.step() == wire::ImageAdvice::FETCH) return advice.node_id();
    return advice.step() == wire::ImageAdvice::WAIT ? "wait" : "registry";
  }
  void has(const std::string& node) { tracker.has("image", node, node + ":2377", now); }

  ImageTracker tracker;
  ImageTracker::Time now{std::chrono::hours{1}};
};

TEST_F(ImageTrackerTest, AThousandNodesPullOnceAndNeedSixRounds) {
  std::set<std::string> waiting, holders;
  for (int number = 0; number < 1000; ++number) waiting.insert("n" + std::to_string(number));
  int rounds = 0, pulls = 0;
  for (; !waiting.empty() && rounds < 20; ++rounds) {
    std::multimap<std::string, std::string> receivers;  // by source
    for (const std::string& node : waiting)
      if (const std::string source = ask(node); source != "wait") receivers.emplace(source, node);
    for (const auto& [source, node] : receivers) {
      pulls += source == "registry" ? 1 : 0;
      EXPECT_TRUE(source == "registry" || holders.contains(source)) << source;
      EXPECT_LE(receivers.count(source), ImageTracker::kReceiversMax);
    }
    for (const auto& [source, node] : receivers) has(*holders.insert(waiting.extract(node)).position);
  }
  EXPECT_EQ(pulls, 1);
  EXPECT_EQ(rounds, 6);
}

TEST_F(ImageTrackerTest, ASilentNodeDelaysTheOthersForAWhileOnly) {
  EXPECT_EQ(ask("a"), "registry");
  EXPECT_EQ(ask("b"), "wait");
  EXPECT_EQ(ask("b", "another image"), "registry");
  EXPECT_EQ(ask("a"), "registry") << "its daemon has started again";
  now += ImageTracker::kPatience;
  EXPECT_EQ(ask("b"), "registry");
  EXPECT_EQ(ask("c"), "wait");
}

TEST_F(ImageTrackerTest, OneOtherNodePullsInsteadOfAForgottenOne) {
  EXPECT_EQ(ask("a"), "registry");
  EXPECT_EQ(tracker.puller("image", now), "a");
  tracker.forget("image", "a", now);
  EXPECT_EQ(ask("b"), "registry");
  EXPECT_EQ(ask("c"), "wait");
  has("b");
  EXPECT_EQ(tracker.puller("image", now), "");
  tracker.forget("image", "b", now);
  EXPECT_EQ(ask("c"), "registry");
}

TEST_F(ImageTrackerTest, AfterAFailedPullNobodyWaits) {
  EXPECT_EQ(ask("a"), "registry");
  tracker.failed("image", "a", "", now);
  EXPECT_EQ(ask("b"), "registry");
  EXPECT_EQ(ask("c"), "registry");
}

TEST_F(ImageTrackerTest, ASourceThatFailsIsNotNamedAgain) {
  has("a");
  has("b");
  ASSERT_EQ(ask("c"), "a");
  tracker.failed("image", "c", "a", now);
  EXPECT_EQ(ask("d"), "b");
  EXPECT_EQ(ask("e"), "b");
  tracker.failed("image", "d", "b", now);
  EXPECT_EQ(ask("f"), "registry");
}

TEST_F(ImageTrackerTest, ASourceThatAnotherManagerNamedIsNotNamedAgain) {
  has("a");
  has("b");
  tracker.failed("image", "c", "a", now);
  EXPECT_EQ(ask("c"), "b");
  EXPECT_EQ(ask("d"), "b");
}

TEST_F(ImageTrackerTest, ForgetsOffersThatHaveEnded) {
  has("a");
  tracker.has("old image", "a", "a:2377", now);
  now += ImageTracker::kOfferTime;
  EXPECT_EQ(ask("b"), "registry");
  EXPECT_EQ(tracker.images(), 1U);
}

}  // namespace
}  // namespace skein
