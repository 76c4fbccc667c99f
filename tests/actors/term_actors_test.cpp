// Each command is taken by an actor in the leader's table, or by the command router.
#include <gtest/gtest.h>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

TEST(TermActorsTest, APartOfTheLeaderTakesEachCommand) {
  TestSwarm swarm;
  swarm.found(1);
  const google::protobuf::OneofDescriptor& bodies = *Command::descriptor()->FindOneofByName("body");
  for (int at = 0; at < bodies.field_count(); ++at) {
    Command command;
    Command::GetReflection()->MutableMessage(&command, bodies.field(at));
    const Outcome outcome = swarm.done(swarm.host(1), command);
    EXPECT_NE(static_cast<Errc>(outcome.code()), Errc::unimplemented)
        << bodies.field(at)->name() << " needs a row in actors/leader/term_actors.cpp, or a case in the router";
  }
}

}  // namespace
}  // namespace skein::test
