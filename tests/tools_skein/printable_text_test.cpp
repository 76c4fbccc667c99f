// Foreign text on its way to a terminal.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "tools/skein/format/frame_reader.h"
#include "tools/skein/format/listing.h"
#include "tools/skein/format/printable.h"

namespace skein::cli {
namespace {

std::string shown(const std::string& foreign) { return Printable{foreign}.text(); }

TEST(PrintableText, WhatActsOnATerminalIsEscaped) {
  EXPECT_EQ(shown("\x1b[2J\r\nweb\t1\b\x7f"), R"(\x1b[2J\r\nweb\t1\x08\x7f)");
  EXPECT_EQ(shown("\u009b2J \u2028 \u2029"), R"(\x9b2J \u2028 \u2029)");
  EXPECT_EQ(shown("gpj.\u202eexe \u2066a\u2069 \u200f \u061c"), R"(gpj.\u202eexe \u2066a\u2069 \u200f \u061c)");
  EXPECT_EQ(shown(std::string{"a\0b", 3}), R"(a\x00b)");
}

TEST(PrintableText, WhatPeopleWriteStaysAsItIs) {
  for (const char* text : {"", "Grüße", "日本語", "🦆 x", "שלום", R"(C:\new\table)", "a\u200db"})
    EXPECT_EQ(shown(text), text);
}

TEST(PrintableText, BytesThatAreNoTextAreShownAsNumbers) {
  EXPECT_EQ(shown("a\xff\x80"), R"(a\xff\x80)");
  EXPECT_EQ(shown("\xc0\xaf \xed\xa0\x80 \xf4\x90\x80\x80 \xe2\x82"),
            R"(\xc0\xaf \xed\xa0\x80 \xf4\x90\x80\x80 \xe2\x82)");
}

TEST(PrintableText, OnlyTheProgramsOwnWordsBreakLines) {
  EXPECT_EQ(printable("Name:\t{}\n{:>4}", std::string{"a\nb"}, 7).text(), "Name:\ta\\nb\n   7");
  EXPECT_EQ((Printable{"a:\n"} + std::string{"b\n"}).text(), "a:\nb\\n");
  EXPECT_EQ(Printable::lines("a\n\tb\x1b").text(), "a\n\tb\\x1b");
}

TEST(PrintableText, JsonKeepsItsMeaning) {
  const nlohmann::json all{{"text", "\x1b\u009b\u202e\u2028\x7f ü"}};
  const std::string printed = Printable::json(all.dump(2)).text();
  EXPECT_EQ(printed, "{\n  \"text\": \"\\u001b\\u009b\\u202e\\u2028\\u007f ü\"\n}");
  EXPECT_EQ(nlohmann::json::parse(printed), all);
}

struct Screen {
  std::istringstream in;
  std::ostringstream out, err;
  Terminal console{.in = in, .out = out, .err = err, .now = {}, .pause = {}, .environment = {}};
};

TEST(PrintableText, ATableKeepsItsRowsAndColumns) {
  Screen screen;
  Listing list{{{"NAME", "Name"}, {"NOTE", "Note"}}};
  list.add({"a\nb", "x"});
  ASSERT_TRUE(list.print(screen.console, {}));
  ASSERT_TRUE(list.print(screen.console, *parse_listing("table {{.Name}}\t{{.Note}}", false)));
  EXPECT_EQ(screen.out.str(), "NAME      NOTE\na\\nb      x\nNAME      NOTE\na\\nb      x\n");
}

TEST(PrintableText, ATemplateGivesValuesToProgramsAsTheyAre) {
  Screen screen;
  Listing list{{{"NAME", "Name"}}};
  list.add({"a\nb"});
  ASSERT_TRUE(list.print(screen.console, *parse_listing("{{.Name}}", false)));
  EXPECT_EQ(screen.out.str(), "a\nb\n");
}

TEST(PrintableText, AContainersOwnOutputIsLeftAlone) {
  Screen screen;
  FrameReader{screen.console}.take(std::string{"\1\0\0\0\0\0\0\5", 8} + "\x1b[1m\n");
  EXPECT_EQ(screen.out.str(), "\x1b[1m\n");
}

}  // namespace
}  // namespace skein::cli
