// Runs the simulation of standalone containers, and shows that it finds the faults that CMakeLists.txt plants.
// SKEIN_SEEDS sets the number of seeds.
#include "tests/sim/containers/container_simulation.h"

#include <gmock/gmock.h>

#include <cstdlib>

namespace skein {

int planted_fault = 0;  // 0: the lifecycle as it ships

namespace sim {
namespace {

constexpr int kActions = 600;

std::uint64_t seed_count() {
  const char* typed = std::getenv("SKEIN_SEEDS");
  return typed == nullptr ? 300 : std::strtoull(typed, nullptr, 10);
}

TEST(ContainerSimulation, UsersGetWhatTheyWereAnswered) {
  std::map<std::string, int> counts;
  for (std::uint64_t seed = 1; seed <= seed_count(); ++seed) {
    ContainerSimulation simulation{seed};
    ASSERT_EQ(simulation.run(kActions), "") << "seed " << seed;
    for (const auto& [what, count] : simulation.counts) counts[what] += count;
  }
  for (const char* what : {"answered", "refused", "restarts by a policy", "kills of the daemon", "health checks"})
    EXPECT_GT(counts[what], 100) << what;
}

std::string first_violation_with(int fault) {
  planted_fault = fault;
  std::string violation;
  for (std::uint64_t seed = 1; seed <= 1000 && violation.empty(); ++seed)
    violation = ContainerSimulation{seed}.run(kActions);
  planted_fault = 0;
  return violation;
}

TEST(ContainerSimulation, FindsAStopThatIsNotStored) {
  EXPECT_THAT(first_violation_with(1), testing::AnyOf(testing::HasSubstr("restarted after a user had stopped it"),
                                                      testing::HasSubstr("its policy did not restart it")));
}

TEST(ContainerSimulation, FindsARemovalThatIsLostWithTheDaemon) {
  EXPECT_THAT(first_violation_with(2), testing::HasSubstr("it has ended with --rm, but it exists"));
}

TEST(ContainerSimulation, FindsAnEndThatTwoCommandsWaitForInVain) {
  EXPECT_THAT(first_violation_with(3), testing::HasSubstr("a command was never answered"));
}

TEST(ContainerSimulation, FindsARestartDuringATurn) {
  EXPECT_THAT(first_violation_with(4), testing::HasSubstr("a step during a turn"));
}

}  // namespace
}  // namespace sim
}  // namespace skein
