// ?filter=: what fits, and what is refused with a reason.
#include "runtime/catalog/filter.h"

#include <gtest/gtest.h>

namespace skein::catalog {
namespace {

const nlohmann::json kElement = nlohmann::json::parse(R"({
  "ServiceName": "web", "ServicePort": 8080, "ServiceTags": ["v1", "blue"], "Kind": "", "Native": false,
  "NodeMeta": {"os": "linux", "a.b": "c"}, "Checks": [{"Status": "passing"}, {"Status": "critical"}]})");

bool fits(const std::string& expression) {
  const Result<Filter> filter = parse_filter(expression, kElement);
  EXPECT_TRUE(filter) << expression << ": " << (filter ? "" : filter.refusal().text);
  return filter && (*filter)(kElement);
}

TEST(Filter, EachOperator) {
  EXPECT_TRUE(fits(R"(ServiceName == "web")"));
  EXPECT_TRUE(fits("ServiceName==web and ServicePort == 8080"));
  EXPECT_FALSE(fits(R"(ServiceName != "web")"));
  EXPECT_TRUE(fits(R"("v1" in ServiceTags)"));
  EXPECT_TRUE(fits(R"("v2" not in ServiceTags)"));
  EXPECT_TRUE(fits("ServiceTags contains `blue`"));
  EXPECT_FALSE(fits(R"(ServiceTags not contains "blue")"));
  EXPECT_TRUE(fits("Kind is empty"));
  EXPECT_TRUE(fits("ServiceTags is not empty"));
  EXPECT_TRUE(fits(R"(ServiceName matches "^w.b$")"));
  EXPECT_TRUE(fits(R"(ServiceName not matches "x")"));
  EXPECT_TRUE(fits(R"("os" in NodeMeta)"));
}

TEST(Filter, MapsByAnyKeyAndListsOfObjectsByAnyElement) {
  EXPECT_TRUE(fits(R"(NodeMeta.os == "linux")"));
  EXPECT_TRUE(fits(R"(NodeMeta["a.b"] == "c")"));
  EXPECT_FALSE(fits(R"(NodeMeta.absent == "linux")"));
  EXPECT_TRUE(fits(R"(Checks.Status == "critical")"));
  EXPECT_FALSE(fits(R"(Checks.Status == "warning")"));
  EXPECT_TRUE(fits(R"(Checks.Status != "critical")"));  // one of them is not
  EXPECT_FALSE(fits(R"(not Checks.Status == "critical")"));
  EXPECT_TRUE(fits(R"(NodeMeta.absent != "linux")"));
}

TEST(Filter, ValuesHaveTheTypeOfTheirField) {
  EXPECT_TRUE(fits(R"(ServicePort == "8080")"));
  EXPECT_TRUE(fits("Native == 0 and Native == false"));
  for (const char* const wrong :
       {"ServicePort == x", "Native == x", "ServicePort matches 80", "ServicePort is empty", "80 in ServicePort",
        "ServiceTags == v1", "ServiceTags matches v", "NodeMeta == linux", "Checks contains x", "NodeMeta.os.x == 1"})
    EXPECT_FALSE(parse_filter(wrong, kElement)) << wrong;
}

TEST(Filter, NotBindsBeforeAndBeforeOr) {
  EXPECT_TRUE(fits(R"(ServiceName == "x" and ServiceName == "y" or ServiceName == "web")"));
  EXPECT_FALSE(fits(R"(ServiceName == "x" and (ServiceName == "y" or ServiceName == "web"))"));
  EXPECT_TRUE(fits(R"(not ServiceName == "x" and ServiceName == "web")"));
  EXPECT_FALSE(fits(R"(not (ServiceName == "x" or ServiceName == "web"))"));
}

TEST(Filter, WhatMakesNoSenseIsRefused) {
  for (const char* const wrong : {"ServiceName", "ServiceName ==", R"(ServiceName == "web)", "(ServiceName == web",
                                  "ServiceName == web web", R"(Unknown == "x")", "ServiceName matches \"(\"", "and",
                                  "ServiceName is full", "% == 1", "ServiceName.x == 1"}) {
    const Result<Filter> filter = parse_filter(wrong, kElement);
    ASSERT_FALSE(filter) << wrong;
    EXPECT_TRUE(filter.refusal().text.starts_with("Failed to create boolean expression evaluator: ")) << wrong;
  }
  EXPECT_FALSE(parse_filter(std::string(10'000, '('), kElement));
  EXPECT_FALSE(parse_filter(std::string(5'000, '('), kElement));
}

TEST(Filter, RefusalsNameTheLimit) {
  const auto refusal = [](const std::string& text) { return parse_filter(text, kElement).refusal().text; };
  EXPECT_TRUE(refusal(std::string(10'000, '(')).ends_with("the limit is 8192 bytes"));
  EXPECT_TRUE(refusal(std::string(5'000, '(')).ends_with("the limit is 64 levels"));
  EXPECT_TRUE(refusal(R"(ServiceName matches `\pL{400}`)").ends_with("at most 131072 bytes"));
  std::string many = "ServiceName == web";
  for (int i = 0; i < 100; ++i) many += R"( or Kind matches `\pL`)";
  EXPECT_TRUE(refusal(many).ends_with("at most 2000 instructions"));
}

TEST(Filter, LongChainsKeepTheirMeaning) {
  std::string any, all;
  for (int i = 0; i < 500; ++i) {
    any += "Kind == a or ";
    all += "Kind != a and ";
  }
  EXPECT_TRUE(fits(any + "ServiceName == web"));
  EXPECT_FALSE(fits(any + "ServiceName == db"));
  EXPECT_TRUE(fits(all + "ServiceName == web"));
  EXPECT_FALSE(fits(all + "ServiceName == db"));
}

}  // namespace
}  // namespace skein::catalog
