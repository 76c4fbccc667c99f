// Attempts: ends of the daemon are counted by marker files. A child process that exits during its work is such an end.
#include "runtime/attempts/attempts.h"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "runtime/attempts/caught.h"
#include "runtime/images/digest.h"
#include "tests/runtime/images/store_fixture.h"

namespace skein::images {
namespace {

using namespace std::chrono_literals;
using Steps = std::vector<std::pair<std::string, std::string>>;

// The last step is under way when the process ends.
void end_during(const std::string& folder, const Steps& steps, bool stops = false) {
  const pid_t child = ::fork();
  if (child == 0) {
    Attempts attempts{folder};
    std::shared_ptr<void> attempt;
    for (const auto& [subject, step] : steps) {
      attempt.reset();
      attempt = attempts.begin(subject, step);
    }
    if (stops) attempts.stop();
    ::_exit(0);
  }
  ASSERT_EQ(::waitpid(child, nullptr, 0), child);
}

class AttemptsTest : public testing::Test {
 protected:
  TemporaryFolder folder;
  const std::string markers = folder.path() + "/attempts";
};

TEST_F(AttemptsTest, AnEndCountsOnceAndFinishedWorkResetsTheCount) {
  end_during(markers, {{"a", "start"}});
  EXPECT_EQ(Attempts{markers}.ends("a"), 1U);
  Attempts attempts{markers};
  EXPECT_EQ(attempts.ends("a"), 1U);
  EXPECT_TRUE(attempts.admit("a", "image a", "pulling it"));
  attempts.begin("a", "start").reset();
  EXPECT_EQ(attempts.ends("a"), 0U);
  EXPECT_EQ(entries_in(markers), 0U);
}

TEST_F(AttemptsTest, AStepThatPassesDoesNotHideALaterOne) {
  for (int life = 0; life < 2; ++life) end_during(markers, {{"a", "read"}, {"b", "start"}, {"a", "start"}});
  const Attempts attempts{markers};
  EXPECT_EQ(attempts.ends("a"), 2U);
  EXPECT_EQ(attempts.ends("a", "read"), 0U);
  EXPECT_EQ(attempts.ends("b"), 0U);
}

TEST_F(AttemptsTest, AStopInGoodOrderIsNotCounted) {
  end_during(markers, {{"a", "pull"}});
  end_during(markers, {{"a", "pull"}}, true);
  EXPECT_EQ(Attempts{markers}.ends("a"), 1U);
}

TEST_F(AttemptsTest, WorkStaysMarkedWhileAnotherPieceWithItsNameRuns) {
  Attempts attempts{markers};
  const auto first = attempts.begin("a", "start");
  attempts.begin("a", "start").reset();
  EXPECT_EQ(entries_in(markers), 1U);
}

TEST_F(AttemptsTest, ThePauseDoublesAndEnds) {
  for (const char* pause : {"", "3600 s", "7200 s"}) {
    end_during(markers, {{"a", "pull"}});
    Attempts attempts{markers, {.pause = 1h}};
    const auto admitted = attempts.admit("a", "image a", "pulling it");
    EXPECT_EQ(static_cast<bool>(admitted), *pause == 0);
    EXPECT_THAT(refusal_text(admitted), testing::HasSubstr(pause));
    EXPECT_EQ(attempts.messages().size(), admitted ? 0U : 1U);
  }
  EXPECT_TRUE((Attempts{markers, {.pause = 0s}}.admit("a", "image a", "pulling it")));
}

TEST_F(AttemptsTest, InterruptedWorkRunsAloneButOtherWorkDoesNotWait) {
  for (const char* subject : {"a", "b"}) end_during(markers, {{subject, "start"}});
  Attempts attempts{markers, {.alone = 1h}};
  auto first = attempts.begin("a", "start");
  std::atomic<bool> first_has_ended{false};
  std::thread second{[&] {
    const auto attempt = attempts.begin("b", "start");
    EXPECT_TRUE(first_has_ended);
  }};
  for (int n = 0; n < 1000; ++n) attempts.begin("c", "start").reset();
  first_has_ended = true;
  first.reset();
  second.join();
}

TEST_F(AttemptsTest, InterruptedWorkThatHangsKeepsOthersWaitingOnlyForAWhile) {
  for (const char* subject : {"a", "b"}) end_during(markers, {{subject, "start"}});
  Attempts attempts{markers, {.alone = 10ms}};
  const auto hanging = attempts.begin("a", "start");
  attempts.begin("b", "start").reset();
  EXPECT_EQ(attempts.ends("b"), 0U);
}

TEST_F(AttemptsTest, AnExceptionBecomesARefusal) {
  const auto read = caught([]() -> Result<int> { return nlohmann::json{"text"}.at(0).get<int>(); });
  EXPECT_THAT(refusal_text(read), testing::HasSubstr("type must be number"));
}

class ImageSetAsideTest : public StoreTest {
 protected:
  ImageSetAsideTest() {
    EXPECT_TRUE(load(archive));
    EXPECT_TRUE(load(docker_archive({layer_of(TarMaker{}.file("g", "2").bytes())}, {"good:1"})));
    id = store->find("bad:1")->id;
    layer = layers("bad:1").front();
  }
  void open_counting() {
    store.reset();
    attempts = std::make_shared<Attempts>(markers);
    auto opened = ImageStore::open({root(), {}, {}, 5, attempts});
    ASSERT_TRUE(opened) << refusal_text(opened);
    store = *std::move(opened);
  }
  std::string blob() const { return root() + "/blobs/sha256/" + hex_of(id); }
  void expect_set_aside(const std::string& why) {
    using testing::HasSubstr;
    EXPECT_THAT(attempts->messages(), testing::ElementsAre(testing::AllOf(HasSubstr("image bad:1"), HasSubstr(why))));
    EXPECT_THAT(refusal_text(store->find("bad:1")), HasSubstr("is set aside"));
    EXPECT_THAT(refusal_text(store->layers(id)), HasSubstr("is set aside"));
    EXPECT_THAT(refusal_text(store->save({"bad:1"}, [](std::string_view) { return true; })), HasSubstr("is set aside"));
    EXPECT_EQ(store->list().size(), 2U);
    EXPECT_EQ(layers("good:1").size(), 1U);
    EXPECT_TRUE(std::filesystem::exists(layer));
  }

  const std::string archive = docker_archive({layer_of(TarMaker{}.file("f", "1").bytes())}, {"bad:1"});
  const std::string markers = folder.path() + "/attempts";
  std::shared_ptr<Attempts> attempts;
  std::string id, layer;
};

TEST_F(ImageSetAsideTest, OneWithADamagedConfigurationCanBeLoadedAgain) {
  std::ofstream{blob(), std::ios::app} << " ";
  open_counting();
  expect_set_aside("is damaged on disk");
  ASSERT_TRUE(load(archive));
  EXPECT_EQ(layers("bad:1").front(), layer);
  open_counting();
  EXPECT_TRUE(store->find("bad:1"));
}

TEST_F(ImageSetAsideTest, OneWithoutAConfigurationCanBeRemovedWithItsLayers) {
  std::filesystem::remove(blob());
  open_counting();
  expect_set_aside("is not stored");
  ASSERT_TRUE(store->remove("bad:1", false, nobody_uses));
  EXPECT_FALSE(std::filesystem::exists(layer));
  EXPECT_THAT(attempts->messages(), testing::IsEmpty());
}

TEST_F(ImageSetAsideTest, OneThatIsTooDeepIsNotRead) {
  const std::string deep = R"({"config":)" + std::string(200'000, '[') + std::string(200'000, ']') + "}";
  std::string references = content_of(root() + "/references.json");
  const std::string before = std::exchange(id, sha256_of(deep));
  for (std::size_t at = 0; (at = references.find(before)) != std::string::npos;) references.replace(at, id.size(), id);
  std::ofstream{root() + "/references.json"} << references;
  std::ofstream{blob()} << deep;
  open_counting();
  expect_set_aside("invalid image configuration");
}

TEST_F(ImageSetAsideTest, OneThatHasEndedTheDaemonTwiceIsNotRead) {
  for (int life = 0; life < 2; ++life) end_during(markers, {{"image " + id, "read"}});
  open_counting();
  expect_set_aside("the daemon ended 2 times");
}

}  // namespace
}  // namespace skein::images
