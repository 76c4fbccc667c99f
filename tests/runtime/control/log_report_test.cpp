// `log report` says when it is incomplete; a short id of a command must be unique.
#include <gmock/gmock.h>

#include "runtime/history/command_search.h"
#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;

class LogReportTest : public ControlFixture {
 protected:
  std::uint64_t append_access(const std::string& command_id, std::uint64_t dropped = 0) {
    Record record;
    record.mutable_origin()->set_principal(dropped == 0 ? "bob (uid 1001)" : "skein");
    record.mutable_origin()->set_command_id(command_id);
    Event& event = *record.add_events();
    event.mutable_access_logged()->set_action("volume rm");
    if (dropped != 0) event.mutable_accesses_dropped()->set_count(dropped);
    return world_.gateway->append(record);
  }
};

TEST_F(LogReportTest, WarnsOfAccessesThatWereNotLoggedWhateverItsFilters) {
  const std::string before = std::to_string(append_access(""));
  append_access("", 70);
  const Ran ran = skein({"log", "report", "--person", "bob", "--format", "{{.Person}}: {{.Action}}"});
  EXPECT_EQ(ran.out, "bob: volume rm\n");
  EXPECT_THAT(ran.err, HasSubstr("70 accesses in this range"));
  EXPECT_EQ(skein({"log", "report", "--person", "bob", "--to", before}).err, "");
}

TEST_F(LogReportTest, APurgeHasItsObjectAndACommandForANetworkOneRow) {
  const auto append = [this](const Event& event) {
    Record record;
    record.mutable_origin()->set_principal("bob (uid 1001)");
    *record.add_events() = event;
    world_.gateway->append(record);
  };
  Event event;
  event.mutable_contents_dropped()->add_versions()->set_name("key");
  event.mutable_contents_dropped()->add_versions()->set_name("key");
  append(event);
  EXPECT_EQ(skein({"log", "report", "--person", "bob", "--format", "{{.Object}}"}).out, "key\n");
  event.set_id("back");  // the report names an unknown network by its id
  event.mutable_network_removed();
  append(event);
  event.mutable_access_logged()->set_action("network rm");
  event.mutable_access_logged()->set_name("back");
  append(event);
  event.mutable_access_logged()->set_name("local");
  append(event);
  event.set_id("other");
  event.mutable_network_created()->mutable_spec()->set_name("front");
  append(event);
  event.mutable_access_logged()->set_action("network create");
  event.mutable_access_logged()->set_name("front");
  append(event);
  EXPECT_EQ(skein({"log", "report", "--person", "bob", "--format", "{{.Type}}"}).out,
            "ContentsDropped\nNetworkRemoved\nAccessLogged\nNetworkCreated\n");
}

TEST_F(LogReportTest, RefusesAnUnknownFormatAndARangeThatEndsBeforeItBegins) {
  EXPECT_THAT(skein({"log", "report", "--format", "xlsx"}).err, HasSubstr("use table, json, csv"));
  EXPECT_EQ(skein({"log", "report", "--from", "9", "--to", "3"}).err, "--to is before --from\n");
}

TEST_F(LogReportTest, ACommandIsFoundByAUniquePrefixOfAnIdThatSkeinHasMade) {
  const std::uint64_t first = append_access("abcd1" + std::string(20, '0'));
  append_access("abcd2" + std::string(20, '0'));
  const std::uint64_t chosen = append_access("order-4711");
  EXPECT_EQ((*find_command(*world_.gateway, "abcd1"))->index(), first);
  EXPECT_EQ((*find_command(*world_.gateway, "order-4711"))->index(), chosen);
  EXPECT_THAT(find_command(*world_.gateway, "abcd").refusal().text, HasSubstr("is ambiguous (2 matches"));
  for (const char* typed : {"abc", "order-47"})
    EXPECT_THAT(find_command(*world_.gateway, typed).refusal().text, HasSubstr("has no command"));
}

}  // namespace
}  // namespace skein
