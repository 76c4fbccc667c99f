// The log says which images tasks run. The truth is what the containers of the machines were made from.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "events/domain/image_pins.h"
#include "events/proto/history.pb.h"
#include "events/views/changed_ids.h"
#include "events/views/ran_images.h"
#include "tests/actors/test_swarm.h"
#include "tests/support/parsed_delta.h"

namespace skein::test {
namespace {

using ImageIds = std::set<std::string>;

std::string numbered_image(std::uint64_t number) { return fmt::format("sha256:{:012x}{:052}", number, 0); }

ImageIds ids_of_images(const std::vector<ExactImage>& images) {
  ImageIds ids;
  for (const ExactImage& image : images) ids.insert(image.id());
  return ids;
}

// Three managers and a service "web" with the image "bb:1".
class ImageSwarm {
 public:
  explicit ImageSwarm(std::uint64_t seed) : swarm{{.seed = seed}} {
    swarm.found(3);
    move_tag(1);
    Command command = create_service("web");
    command.mutable_create_service()->mutable_spec()->mutable_task()->mutable_restart()->set_delay_ns(0);
    id = swarm.done(*swarm.leader(), command).object_id();
  }

  void move_tag(std::uint64_t number) {
    for (const auto& host : swarm.hosts())
      host->executor.image_ids["bb:1"] = host->executor.image_ids[numbered_image(number)] = numbered_image(number);
  }
  void read(const std::function<void(const View&)>& reader) {
    swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
    ASSERT_TRUE(swarm.read(*swarm.leader(), reader));
  }
  void update(const std::function<void(ServiceSpec&)>& edit) {
    Command command;
    read([&](const View& view) {
      command.mutable_update_service()->set_service_id(id);
      command.mutable_update_service()->set_expected_revision(view.service(id)->revision());
      *command.mutable_update_service()->mutable_spec() = view.service(id)->spec();
    });
    ServiceSpec& spec = *command.mutable_update_service()->mutable_spec();
    spec.mutable_update()->set_parallelism(0);
    edit(spec);
    const Outcome outcome = swarm.done(*swarm.leader(), command);
    EXPECT_EQ(outcome.code(), 0U) << outcome.text();
    swarm.pass(milliseconds{500});
  }
  void scale(std::uint64_t replicas) {
    update([&](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(replicas); });
  }
  void force() {
    update([](ServiceSpec& spec) { spec.mutable_task()->set_force_update(spec.task().force_update() + 1); });
  }
  void crash_one(Rng& rng) {
    FakeExecutor& executor = swarm.host(1 + rng.below(3)).executor;
    const auto runs = std::ranges::find_if(executor.containers, [](const auto& each) { return each.second.running; });
    if (runs != executor.containers.end()) executor.exit(runs->first, 1);
    swarm.pass(milliseconds{500});
  }
  void restart_leader() {
    TestHost& leader = *swarm.leader();
    leader.kill();
    leader.start(TestHost::Start::joins);
    swarm.pass(milliseconds{4000});
  }

  ImageIds truth() {
    ImageIds ids;
    for (const auto& host : swarm.hosts())
      for (const auto& [task, container] : host->executor.containers)
        if (container.running) ids.insert(container.image->id());
    return ids;
  }
  ImageIds logged() {
    ImageIds ids;
    read([&](const View& view) { ids = ids_of_images(ran_images(view, *view.service(id))); });
    return ids;
  }
  std::vector<RecordPtr> records() { return *swarm.leader()->log->read(LogIndex{1}, {100'000, 100'000'000}); }
  std::ptrdiff_t image_events() {
    return std::ranges::count_if(records(), [](const RecordPtr& record) { return record->events(0).has_image_ran(); });
  }

  TestSwarm swarm;
  std::string id;
};

TEST(ImageRuns, ManyTasksLogOneEventThatIsIgnorable) {
  ImageSwarm images{1};
  images.scale(30);
  EXPECT_EQ(images.logged(), ImageIds{numbered_image(1)});
  images.restart_leader();
  SeededRng rng{1};
  images.crash_one(rng);
  EXPECT_EQ(images.image_events(), 1);
  for (const RecordPtr& record : images.records())
    for (const Event& event : record->events()) EXPECT_TRUE(!event.has_image_ran() || event.ignorable());
}

TEST(ImageRuns, TheLogSaysWhatContainersRunWhileTheTagMoves) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    ImageSwarm images{seed};
    SeededRng rng{seed};
    images.scale(3);
    for (int step = 0; step < 25; ++step) {
      const std::uint64_t what = rng.below(10);
      if (what < 3) images.move_tag(1 + rng.below(4));
      if (what == 3 || what == 4) images.scale(1 + rng.below(5));
      if (what == 5) images.force();
      if (what > 5 && what < 9) images.crash_one(rng);
      if (what == 9) images.restart_leader();
      ASSERT_EQ(images.logged(), images.truth()) << "seed " << seed << ", step " << step;
    }
    images.swarm.expect_agreement();
  }
}

TEST(ImageRuns, ALaterTaskOfAVersionWithoutAPinRunsTheImageOfTheFirst) {
  ImageSwarm images{1};
  images.scale(3);
  images.move_tag(2);
  SeededRng rng{1};
  for (int round = 0; round < 8; ++round) {
    round == 4 ? images.restart_leader() : images.crash_one(rng);
    EXPECT_EQ(images.truth(), ImageIds{numbered_image(1)});
  }
  images.force();
  EXPECT_EQ(images.truth(), ImageIds{numbered_image(2)});
}

TEST(ImageRuns, NodesMayDisagreeAboutATag) {
  ImageSwarm images{1};
  images.swarm.host(2).executor.image_ids["bb:1"] = numbered_image(2);
  images.scale(6);
  EXPECT_EQ(images.logged(), (ImageIds{numbered_image(1), numbered_image(2)}));
  images.read([](const View& view) {
    EXPECT_EQ(images_of_moment(view), (std::vector<std::string>{"000000000001", "000000000002"}));
  });
}

// At every index, and from snapshots and stored states as well as from the fold.
TEST(ImageRuns, APastStateKnowsTheImagesOfItsRunningTasks) {
  ImageSwarm images{1};
  images.scale(2);
  images.move_tag(2);
  images.force();
  images.scale(0);
  EXPECT_EQ(images.logged(), ImageIds{numbered_image(2)});
  View view;
  std::vector<StateDelta> stored{parsed_delta(view.whole_state())};
  std::vector<ImageIds> seen;
  for (const RecordPtr& record : images.records()) {
    ChangedIds changed;
    for (const Change& change : view.apply(*record)) changed.note(change.kind, change.id);
    stored.insert(stored.begin(), parsed_delta(view.changes_of(changed)));
    const ServicePtr web = view.service(images.id);
    if (!web) continue;
    const ImageIds ids = ids_of_images(ran_images(view, *web));
    EXPECT_EQ(ids_of_images(ran_images(View::from_deltas(stored), *web)), ids);
    EXPECT_EQ(ids_of_images(ran_images(View::from_snapshot(view.to_snapshot()), *web)), ids);
    const auto runs = [](const TaskPtr& task) { return task->status().state() == TASK_RUNNING; };
    EXPECT_FALSE(ids.empty() && std::ranges::any_of(view.tasks(), runs)) << record->index();
    if (seen.empty() || seen.back() != ids) seen.push_back(ids);
  }
  EXPECT_EQ(seen, (std::vector<ImageIds>{{}, {numbered_image(1)}, {numbered_image(2)}}));
}

TEST(ImageRuns, NodesAreToldAPinnedImageByItsIdUntilAnUpdateIsForced) {
  ImageSwarm images{1};
  images.move_tag(2);
  ExactImage old;
  old.set_id(numbered_image(1));
  images.update([&](ServiceSpec& spec) { image_pins::pin(spec, old); });
  images.scale(4);
  EXPECT_EQ(images.truth(), ImageIds{old.id()});
  images.read([](const View& view) { EXPECT_GT(view.log_level(), kFirstLogLevel); });
  images.force();
  EXPECT_EQ(images.truth(), ImageIds{numbered_image(2)});
}

}  // namespace
}  // namespace skein::test
