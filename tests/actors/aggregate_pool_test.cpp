#include "actors/base/aggregate_pool.h"

#include <gtest/gtest.h>

#include <caf/typed_event_based_actor.hpp>
#include <string>
#include <vector>

#include "tests/support/actor_fixture.h"

namespace skein::test {
namespace {

class AggregatePoolTest : public testing::Test {
 protected:
  AggregatePoolTest() {
    const auto world = std::make_shared<const World>(
        World{&clock_, [] { return std::make_unique<SeededRng>(1); }, [](const std::string&) { return Payload{}; }});
    const auto spares = std::make_shared<SpareActors<Task>>(AggregateArgs{{}, world});
    pool_.emplace(actors_.parent(), sink_into(&told_), spares);
    other_pool_.emplace(actors_.parent(), sink_into(&other_told_), spares);
    before_ = actors_.actors();
  }
  ~AggregatePoolTest() override {
    pool_.reset();
    other_pool_.reset();
  }

  PassivationSink sink_into(std::vector<Passivated>* told) {
    return actors_.root(actors_.system().spawn([told](PassivationSink::pointer) -> PassivationSink::behavior_type {
      return {[told](const Passivated& actor) { told->push_back(actor); }};
    }));
  }
  void ask(const std::string& id) { ask(*pool_, id); }
  // A decision that only looks whose state it gets.
  void ask(AggregatePool<Task>& pool, const std::string& id) {
    auto state = std::make_shared<Task>();
    state->set_id(id);
    pool.ask(id, state,
             {[this](const Task& task, const DecideContext&) {
                seen_.push_back(task.id());
                return Result<Decision>{Decision{}};
              },
              {},
              {}});
  }
  std::size_t alive() { return actors_.actors() - before_; }

  ActorFixture actors_;
  FixtureClock clock_{actors_};
  std::vector<Passivated> told_, other_told_;
  std::vector<std::string> seen_;
  std::optional<AggregatePool<Task>> pool_, other_pool_;
  std::size_t before_ = 0;
};

TEST_F(AggregatePoolTest, AnActorThatRestsStandsForTheNextAggregate) {
  for (const std::string id : {"a", "b", "c"}) {
    ask(id);
    actors_.run();
    ASSERT_EQ(told_.size(), 1U);
    pool_->passivated(told_.front());
    told_.clear();
    EXPECT_TRUE(pool_->all_passivated());
    EXPECT_EQ(alive(), 1U);
  }
  EXPECT_EQ(seen_, (std::vector<std::string>{"a", "b", "c"}));
  pool_->release_spares();
  actors_.run();
  EXPECT_EQ(alive(), 0U);
}

TEST_F(AggregatePoolTest, WhoWasAskedMeanwhileKeepsItsActor) {
  ask("a");
  actors_.run();
  ask("a");
  pool_->passivated(told_.front());  // it rested before it was asked again
  EXPECT_FALSE(pool_->all_passivated());
  actors_.run();
  ASSERT_EQ(told_.size(), 2U);
  pool_->passivated(told_.back());
  EXPECT_TRUE(pool_->all_passivated());
}

TEST_F(AggregatePoolTest, ASpareActorReportsToTheParentThatHasTakenIt) {
  ask("a");
  actors_.run();
  pool_->passivated(told_.front());
  ask(*other_pool_, "b");
  actors_.run();
  EXPECT_EQ(alive(), 1U);
  EXPECT_EQ(told_.size(), 1U);
  ASSERT_EQ(other_told_.size(), 1U);
  other_pool_->passivated(other_told_.front());
  EXPECT_TRUE(other_pool_->all_passivated());
  EXPECT_EQ(seen_, (std::vector<std::string>{"a", "b"}));
  pool_->release_spares();
  actors_.run();
  EXPECT_EQ(alive(), 1U) << "the other pool may need it";
  other_pool_.reset();
  actors_.run();
  EXPECT_EQ(alive(), 0U);
}

TEST_F(AggregatePoolTest, SparesAreBounded) {
  constexpr std::size_t kSparesMax = SpareActors<Task>::kSparesMax;
  for (std::size_t number = 0; number <= kSparesMax; ++number) ask(std::to_string(number));
  actors_.run();
  EXPECT_EQ(alive(), kSparesMax + 1);
  for (const Passivated& actor : told_) pool_->passivated(actor);
  actors_.run();
  EXPECT_EQ(alive(), kSparesMax);
}

}  // namespace
}  // namespace skein::test
