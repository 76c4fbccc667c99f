// YAML as people and Windows save it, and as nobody should.
#include "tools/skein/compose/compose_yaml.h"

#include <gmock/gmock.h>

namespace skein::cli {
namespace {

using testing::HasSubstr;

std::string refusal_of(const std::string& text) {
  const auto read = parse_yaml(text);
  return read ? "none: " + read->dump() : read.refusal().text;
}

TEST(ComposeYamlTest, DecodesWhatAMarkSays) {
  const YamlValue wanted{{"a", "\u00fc"}};
  EXPECT_EQ(*parse_yaml("a: \u00fc\r\n"), wanted);
  EXPECT_EQ(*parse_yaml("\xEF\xBB\xBF"
                        "a: \u00fc\r\n"),
            wanted);
  EXPECT_EQ(*parse_yaml({"\xFF\xFE"
                         "a\0:\0 \0\xFC\0",
                         10}),
            wanted);
  EXPECT_EQ(*parse_yaml({"\xFE\xFF"
                         "\0a\0:\0 \0\xFC",
                         10}),
            wanted);
}

TEST(ComposeYamlTest, NamesTheLineOfWhatIsWrong) {
  EXPECT_EQ(refusal_of("a: 1\nb: \xFC\n"), "yaml: line 2: the byte 0xfc is not UTF-8; save the file as UTF-8");
  EXPECT_EQ(refusal_of("a: 1\nb: \x1B[2J\n"), "yaml: line 2: control characters are not allowed");
  EXPECT_EQ(refusal_of("a: 1\nb: 1\na: 2"), "yaml: line 3: mapping key \"a\" already defined");
  EXPECT_EQ(refusal_of("a: 1\n80: 2"), "yaml: line 2: a key must be text; write it in quotes: \"80\"");
  EXPECT_THAT(refusal_of("a:\n  - b\n\t- c\n"), HasSubstr("yaml: line 3: "));
  EXPECT_THAT(refusal_of("<<: 3"), HasSubstr("map merge requires map or sequence of maps as the value"));
}

TEST(ComposeYamlTest, SaysWhatCannotBeSeen) {
  EXPECT_THAT(refusal_of("a:\n  - b\n\t- c\n"), HasSubstr("; indent with spaces, not with tabs"));
  EXPECT_THAT(refusal_of("a:\n  b:\u00A01\n  c: 2\n"), HasSubstr("; it contains a no-break space"));
  EXPECT_THAT(refusal_of("```yaml\na: 1\n```\n"), HasSubstr("; remove this line: it is Markdown"));
}

TEST(ComposeYamlTest, BreaksLinesAsOldMacsDid) { EXPECT_EQ(*parse_yaml("a: 1\rb: 2\r"), *parse_yaml("a: 1\nb: 2\n")); }

TEST(ComposeYamlTest, DecodesTextThatIsTaggedAsBinary) {
  EXPECT_EQ(*parse_yaml("a: !!binary |\n  aG\n  k=\n"), *parse_yaml("a: hi"));
  EXPECT_EQ(refusal_of("a: !!binary '?'"), "yaml: line 1: !!binary value contains invalid base64 data");
  EXPECT_EQ(refusal_of("a: !!binary /w=="), "yaml: line 1: a !!binary value must be text in UTF-8");
}

TEST(ComposeYamlTest, AliasesDoNotGrowWithoutEnd) {
  std::string bomb = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n";
  for (int i = 1; i < 10; ++i) {
    const std::string before = "*a" + std::to_string(i - 1);
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + before;
    for (int more = 1; more < 10; ++more) bomb += ", " + before;
    bomb += "]\n";
  }
  EXPECT_EQ(refusal_of(bomb),
            "yaml: document contains excessive aliasing: its aliases stand for more than 400000 values");
  EXPECT_THAT(refusal_of("a: &a [*a]"), HasSubstr("yaml: "));
}

TEST(ComposeYamlTest, TheLimitOfNestingIsNamed) {
  const auto nested = [](std::size_t depth) { return "a: " + std::string(depth, '[') + std::string(depth, ']'); };
  EXPECT_THAT(refusal_of(nested(600)), HasSubstr("values are nested"));
}

TEST(ComposeYamlTest, WritesTextThatStaysText) {
  for (const char* text :
       {"", "yes", "n", "1", "0400", "1e3", "null", "~", "12:30", "2001-12-14", "a: b", "#a", "a\nb", "<<"})
    EXPECT_EQ((*parse_yaml(to_yaml({{"k", text}})))["k"], text);
  EXPECT_EQ(to_yaml({{"k", true}, {"l", 5}, {"m", nullptr}}), "k: true\nl: 5\nm: ~\n");
}

}  // namespace
}  // namespace skein::cli
