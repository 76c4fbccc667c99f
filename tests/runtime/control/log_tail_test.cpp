// `log tail` for people: its end on a terminal, by the names that lists show; and `why` by the same names.
#include <gmock/gmock.h>

#include <algorithm>
#include <sstream>

#include "tests/runtime/control/control_fixture.h"
#include "tools/skein/format/terminal.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class LogTailForPeople : public ControlFixture {
 protected:
  LogTailForPeople() { columns_ = 80; }

  std::vector<std::string> tail(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"log", "tail"});
    const Ran ran = skein(std::move(arguments));
    EXPECT_EQ(ran.code, 0) << ran.err;
    std::vector<std::string> out;
    std::istringstream lines{ran.out};
    for (std::string line; std::getline(lines, line);) out.push_back(line);
    return out;
  }
  void remove_global() {
    Record record;
    record.mutable_origin()->set_principal("bob (uid 1001)");
    *record.add_events() = event_about(kGlobal);
    record.mutable_events(0)->mutable_service_removed();
    world_.gateway->append(record);
  }
};

TEST_F(LogTailForPeople, ATerminalGetsTheEndAndAPipeEverything) {
  for (int i = 0; i < 100; ++i) remove_global();
  EXPECT_EQ(tail({}).size(), 20U);
  EXPECT_EQ(tail({"-n", "3"}).size(), 3U);
  EXPECT_EQ(tail({"-n", "all"}).size(), 118U);
  EXPECT_EQ(tail({"--from", "110"}).size(), 7U);
  EXPECT_EQ(tail({"--format", "json"}).size(), 118U);
  columns_ = 0;
  EXPECT_EQ(tail({}).size(), 118U);
  EXPECT_EQ(tail({"-n", "3"}).size(), 3U);
}

TEST_F(LogTailForPeople, ItEndsAtAnIndexOrATime) {
  for (int i = 0; i < 100; ++i) remove_global();
  columns_ = 0;
  const std::vector<std::string> all = tail({"--from", "50"});
  EXPECT_THAT(tail({"--from", "50", "--to", "52"}), testing::ElementsAreArray(all.begin(), all.begin() + 3));
  EXPECT_THAT(tail({"-n", "2", "--to", "52"}), testing::ElementsAreArray(all.begin() + 1, all.begin() + 3));
  EXPECT_EQ(tail({"--from", "50", "--to", "99999"}), all);
  EXPECT_EQ(tail({"--from", "50", "--until", "2200-01-01"}), all);
  EXPECT_THAT(tail({"--from", "50", "--to", "49"}), testing::IsEmpty());
  EXPECT_THAT(tail({"--until", "2001-01-01"}), testing::IsEmpty());
  EXPECT_THAT(skein({"log", "tail", "--to", "5", "--follow"}).err, HasSubstr("not both"));
}

TEST_F(LogTailForPeople, EightyColumnsTellWhatHappenedToWhatByWhom) {
  Record observed;
  observed.mutable_origin()->set_principal(std::string{"node "} + kNode4);
  *observed.add_events() = event_about(kTask1);
  observed.mutable_events(0)->mutable_task_observed()->mutable_status()->set_state(TASK_RUNNING);
  world_.gateway->append(observed);
  remove_global();
  const auto lines = tail({"-n", "all"});
  EXPECT_THAT(lines.back(), HasSubstr("Z ServiceRemoved glob by bob"));
  EXPECT_TRUE(std::ranges::any_of(lines, [](const std::string& line) {
    return line.find("TaskObserved web.1 by node4: running") != std::string::npos;
  })) << testing::PrintToString(lines);
  for (const std::string& line : lines) EXPECT_LE(cli::width_of(line), 80U) << line;
}

TEST_F(LogTailForPeople, ARemovedServiceIsNamedInAPipeToo) {
  remove_global();
  columns_ = 0;
  EXPECT_THAT(tail({}).back(), HasSubstr("ServiceRemoved        ckjfvh26k8tv  glob"));
  EXPECT_THAT(tail({"--from", "17"}).back(), HasSubstr("ckjfvh26k8tv  glob"));
}

TEST_F(LogTailForPeople, FiltersAreReadAsPeopleTypeThem) {
  EXPECT_EQ(tail({"--filter", "TYPE=servicecreated"}).size(), 3U);
  EXPECT_EQ(tail({"--filter", "type=task*", "-n", "all"}).size(), 9U);
  EXPECT_EQ(tail({"--filter", "principal=root"}).size(), 3U);
  const Ran unknown = skein({"log", "tail", "--filter", "type=ServiceCreate"});
  EXPECT_EQ(unknown.code, 125);
  EXPECT_THAT(unknown.err, StartsWith("unknown event type \"ServiceCreate\"; did you mean \"ServiceCreated\"?"));
}

TEST_F(LogTailForPeople, SinceIsAMoment) {
  const std::uint64_t all = tail({"-n", "all"}).size();
  remove_global();
  Record later;
  later.set_at_ns(now_.ns - 60'000'000'000);
  *later.add_events() = event_about(kWeb);
  later.mutable_events(0)->mutable_service_removed();
  world_.gateway->append(later);
  EXPECT_EQ(tail({"--since", "1m"}).size(), 1U);
  EXPECT_EQ(tail({"--since", "2000-01-01"}).size(), all + 2);
  EXPECT_TRUE(tail({"--since", "now"}).empty());
}

TEST_F(LogTailForPeople, AReasonMustBeGivenInFull) {
  Record record;
  record.mutable_origin()->set_reason("T-3 kernel");
  *record.add_events() = event_about(kGlobal);
  record.mutable_events(0)->mutable_service_removed();
  world_.gateway->append(record);
  EXPECT_EQ(tail({"--filter", "reason=T-3 kernel"}).size(), 1U);
  for (const char* command : {"tail", "report"})
    EXPECT_THAT(skein({"log", command, "--filter", "reason=T-3"}).err, HasSubstr("the whole text of a reason"));
}

TEST_F(LogTailForPeople, WhyTakesTheContainerNameOfARemovedTask) {
  const std::string task = "sy43g0aqws5l378icpwnvoteq";
  Record record;
  *record.add_events() = event_about(task);
  record.mutable_events(0)->mutable_task_reaped();
  world_.gateway->append(record);
  const Ran ran = skein({"why", "--records", "web.1." + task});
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_THAT(ran.out, HasSubstr("TaskCreated"));
}

TEST_F(LogTailForPeople, WhyTakesTheNamesThatListsShow) {
  EXPECT_THAT(skein({"why", "--records", "web.1"}).out, StartsWith("web.1.sy43g0aqws5l378icpwnvoteq  sy43g0aqws5l"));
  EXPECT_THAT(skein({"why", "task", "web.2"}).out, HasSubstr("TaskCreated"));
  EXPECT_THAT(skein({"why", "web"}).out, StartsWith("web runs "));
  EXPECT_THAT(skein({"why", "node4"}).out, HasSubstr("NodeJoined"));
  const Ran unknown = skein({"why", "web.9"});
  EXPECT_EQ(unknown.code, 1);
  EXPECT_THAT(unknown.err, HasSubstr("web.9 does not exist now; searching the log for it ...\n"));
  EXPECT_THAT(unknown.err, HasSubstr("no such task, service or node: web.9\n"));
}

}  // namespace
}  // namespace skein
