// Whole managers with everything going wrong: users are told the truth, and all settles.
#include "tests/sim/managers/whole_swarm.h"

#include <gtest/gtest.h>

#include <cstdio>

namespace skein::sim {
namespace {

TEST(WholeSwarm, KeepsItsPromisesAndSettlesWhateverStrikes) {
  FaultTable faults = WholeSwarm::no_faults();
  std::uint64_t answered = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    WholeSwarm swarm{{seed, 60, {}}};
    const auto violated = swarm.run();
    EXPECT_FALSE(violated) << *violated << "\nreplay it: tools/sim --managers --steps 60 --seed " << seed;
    faults.add(swarm.faults());
    answered += swarm.answered();
  }
  std::printf("%s", faults.text().c_str());
  for (const std::string& name : faults.silent()) ADD_FAILURE() << "never struck: " << name;
  EXPECT_GT(answered, 500u);
}

TEST(HealthySwarm, HasNoProblem) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const auto violated = HealthySwarm{{seed, 60, {}}}.run();
    EXPECT_FALSE(violated) << *violated << "\nreplay it: tools/sim --healthy --seed " << seed;
  }
}

TEST(WholeSwarm, OneSeedAlwaysRunsTheSameWay) {
  WholeSwarm first{{3, 30, {}}};
  WholeSwarm second{{3, 30, {}}};
  EXPECT_EQ(first.run(), second.run());
  EXPECT_EQ(first.digest(), second.digest());
}

}  // namespace
}  // namespace skein::sim
