// The helpers for text that all parts share.
#include "events/base/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

namespace skein {
namespace {

TEST(TextTest, ANumberIsAllOfTheTextAndFitsItsType) {
  EXPECT_EQ(parse_number<std::uint16_t>("65535"), 65535);
  EXPECT_EQ(parse_number<int>("-17", 8), -15);
  for (const char* text : {"", "65536", "-1", "+1", " 1", "1 ", "0x1"})
    EXPECT_EQ(parse_number<std::uint16_t>(text), std::nullopt) << text;
}

TEST(TextTest, ALeadingNumberMayBeFollowedByAnything) {
  EXPECT_EQ(leading_number<int>("12 kB"), 12);
  EXPECT_EQ(leading_number("kB", -1), -1);
  EXPECT_EQ(leading_number("99999999999", -1), -1);
}

TEST(TextTest, FieldsMayBeEmptyAndItemsMayNot) {
  EXPECT_THAT(split_fields(",a,,b,", ','), testing::ElementsAre("", "a", "", "b"));
  EXPECT_THAT(split_fields("", ','), testing::IsEmpty());
  EXPECT_THAT(split_items(", a,,b c", ", "), testing::ElementsAre("a", "b", "c"));
  EXPECT_THAT(split_items(",,", ","), testing::IsEmpty());
}

TEST(TextTest, JoiningKeepsEmptyItems) {
  EXPECT_EQ(join_text(std::vector<std::string>{"", "a", ""}, ","), ",a,");
  EXPECT_EQ(join_text(std::vector{1, 2}, "+", [](int number) { return std::to_string(number); }), "1+2");
}

TEST(TextTest, AReplacementIsNotSearchedAgain) {
  std::string text = "a*b**";
  replace_text(text, "*", "**");
  replace_text(text, "", "x");
  EXPECT_EQ(text, "a**b****");
}

}  // namespace
}  // namespace skein
