#include "runtime/input/json_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string arrays(std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); }

TEST(JsonText, ReadsWhatTheLibraryReads) {
  for (const char* text : {"null", "-1", "18446744073709551615", "1.5e300", R"("a\u00e9\n")", "[]", "{}", "[{}]",
                           R"([["a",1],["b",2]])", R"({"b":[1,{"z":true,"y":null}],"a":1,"b":{"c":2}})"}) {
    EXPECT_EQ(json_or_null(text).dump(), nlohmann::json::parse(text).dump());
    EXPECT_EQ(ordered_json_or_null(text).dump(), nlohmann::ordered_json::parse(text).dump());
  }
  EXPECT_TRUE(json_or_null("1").is_number_unsigned());
}

TEST(JsonText, DepthIsLimited) {
  EXPECT_TRUE(read_json(arrays(100)));
  for (const std::size_t depth : {101U, 200'000U}) {
    EXPECT_EQ(read_json(arrays(depth)).refusal().text, "exceeded max depth: JSON may be nested at most 100 deep");
    EXPECT_FALSE(read_ordered_json(arrays(depth)));
  }
  EXPECT_TRUE(read_json(arrays(200), kStoredJson));
  EXPECT_FALSE(read_json(arrays(201), kStoredJson));
}

TEST(JsonText, BracketsAndQuotesInCommentsAndStringsDoNotCount) {
  const JsonLimits limits{.comments = true};
  EXPECT_THAT(read_json("/* \" ]]]] */" + arrays(101), limits).refusal().text, HasSubstr("max depth"));
  EXPECT_TRUE(read_json("// " + std::string(200, '[') + "\n1", limits));
  EXPECT_TRUE(read_json("\"" + std::string(200, '[') + "\""));
  EXPECT_FALSE(read_json("/* a */ 1"));
}

TEST(JsonText, BytesAndValuesAreLimited) {
  EXPECT_TRUE(read_json("[1,2]", {.bytes = 5, .values = 3}));
  EXPECT_EQ(read_json("[1,2] ", {.bytes = 5}).refusal().text, "too large: JSON may have at most 5 bytes");
  EXPECT_EQ(read_json("[1,{},2]", {.values = 3}).refusal().text, "too many values: JSON may have at most 3");
  EXPECT_FALSE(read_json(R"({"a":1,"a":1,"a":1})", {.values = 3}));
}

TEST(JsonText, AnObjectWithAsManyKeysAsAllowedKeepsTheirOrder) {
  std::string text = "{";
  for (std::size_t key = JsonLimits{}.values - 1; key > 0; --key) text += "\"" + std::to_string(key) + "\":0,";
  text.back() = '}';
  EXPECT_TRUE(ordered_json_or_null(text).dump() == text);
}

TEST(JsonText, AFaultSaysWhereAndDoesNotQuote) {
  JsonFault fault;
  EXPECT_THAT(read_json(R"({"password":"secret)", {}, &fault).refusal().text, Not(HasSubstr("secret")));
  EXPECT_FALSE(read_json("[1,]", {}, &fault));
  EXPECT_EQ(fault.kind, JsonFault::Kind::syntax);
  EXPECT_EQ(fault.byte, 4U);
  EXPECT_EQ(read_json("1e999", {}, &fault).refusal().text, "a number is out of range");
  EXPECT_TRUE(json_or_null("").is_null());
}

}  // namespace
}  // namespace skein
