#include "runtime/input/pattern.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

using testing::EndsWith;

TEST(Pattern, IsFoundAnywhereInTheText) {
  EXPECT_TRUE(Pattern::compile("eb")->found_in("web.1"));
  EXPECT_FALSE(Pattern::compile("eb")->found_in(""));
  EXPECT_TRUE(Pattern::compile("")->found_in(""));
  EXPECT_TRUE(Pattern::compile(R"(^(web|db)\.\d+$)")->found_in("web.1"));
  EXPECT_FALSE(Pattern::compile("^eb")->found_in("web.1"));
  EXPECT_TRUE(Pattern::compile(R"((?i)^\pL+$)")->found_in("Größe"));
  EXPECT_TRUE(Pattern::compile("^[0-9a-f]{64}$")->found_in(std::string(64, 'a')));
}

TEST(Pattern, ALongTextNeedsNoStack) {
  EXPECT_TRUE(Pattern::compile("^(a|b)*$")->found_in(std::string(std::size_t{1} << 20, 'a')));
}

TEST(Pattern, WhatIsNoExpressionIsRefusedOrFoundNowhere) {
  PatternBudget budget;
  EXPECT_EQ(Pattern::compile("(a").refusal().text, "error parsing regexp: missing ): (a");
  EXPECT_FALSE(Pattern::compile_or_nothing("(a", budget)->found_in("(a"));
}

TEST(Pattern, EachHasLimits) {
  PatternBudget budget;
  EXPECT_TRUE(Pattern::compile(std::string(kPatternBytesMax, 'a')));
  EXPECT_THAT(Pattern::compile(std::string(kPatternBytesMax + 1, 'a')).refusal().text, EndsWith("at most 4096 bytes"));
  EXPECT_THAT(Pattern::compile_or_nothing(R"(\pL{100})", budget).refusal().text, EndsWith("at most 131072 bytes"));
}

TEST(Pattern, ThoseOfARequestShareABudget) {
  PatternBudget budget;
  for (int i = 0; i < 10'000; ++i) ASSERT_TRUE(Pattern::compile("plain_name-1", budget));
  for (int i = 0; i < 512; ++i) ASSERT_TRUE(Pattern::compile("^/project-web-1$", budget));
  EXPECT_THAT(Pattern::compile("a.", budget).refusal().text, EndsWith("at most 8192 bytes"));
  budget = {};
  for (int i = 0; i < 19; ++i) ASSERT_TRUE(Pattern::compile("a{1000}", budget));
  EXPECT_THAT(Pattern::compile("a{1000}", budget).refusal().text, EndsWith("at most 20000 instructions"));
}

}  // namespace
}  // namespace skein
