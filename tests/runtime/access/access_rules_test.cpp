// Rules that deny: whom, what, and on which labels; and what is wrong with a file, in words that help.
#include "runtime/access/access_rules.h"

#include <gtest/gtest.h>

#include <array>

namespace skein {
namespace {

constexpr std::array<std::string_view, 4> kWords{"container exec", "node rm", "service rm", "volume rm"};

constexpr const char* kRules = R"({"rules": [
  {"except": ["alice", "%ops"], "deny": ["service *", "container exec"], "labels": ["tier=prod"],
   "message": "ask the on-call engineer"},
  {"users": ["bob"], "deny": "node rm"}]})";

// -> the refusal; "": it is allowed
std::string asked(const std::string& who, const std::string& action, const LabelMap& labels = {}) {
  const auto rules = AccessRules::parse(kRules, kWords);
  if (!rules) return rules.refusal().text;
  const auto in_group = [](const std::string& user, const std::string& group) {
    return user == "olga" && group == "ops";
  };
  const auto may = rules->check(
      who, action, [&] { return labels; }, in_group);
  return may ? "" : may.refusal().text;
}

std::string wrong(const char* json) {
  const auto rules = AccessRules::parse(json, kWords);
  return rules ? "" : rules.refusal().text;
}

TEST(AccessRulesTest, DenyWhomWhatAndWhere) {
  const LabelMap prod{{"tier", "prod"}}, test{{"tier", "test"}};
  EXPECT_EQ(asked("bob (uid 1001)", "service rm", prod),
            "a rule of this node does not let bob do \"service rm\" on what has the label tier=prod: ask the on-call "
            "engineer");
  EXPECT_EQ(asked("bob (uid 1001)", "service rm", test), "");
  EXPECT_EQ(asked("bob (uid 1001)", "service rm"), "");
  EXPECT_EQ(asked("bob (uid 1001)", "volume rm", prod), "");
  EXPECT_EQ(asked("alice (uid 1000)", "service rm", prod), "");
  EXPECT_NE(asked("alice (token)", "service rm", prod), "");
  EXPECT_NE(asked("olga (token)", "service rm", prod), "");
  EXPECT_EQ(asked("olga (uid 1002)", "container exec", prod), "");
  EXPECT_EQ(asked("carol (TLS certificate)", "node rm"), "");
  EXPECT_EQ(asked("bob (TLS certificate)", "node rm"), "a rule of this node does not let bob do \"node rm\"");
}

TEST(AccessRulesTest, AUserMayBeWrittenAsTheLogShowsIt) {
  const auto rules = AccessRules::parse(R"json({"rules": [{"users": "bob (uid 7)", "deny": "node rm"}]})json", kWords);
  ASSERT_TRUE(rules);
  EXPECT_FALSE(rules->check("bob (uid 7)", "node rm", {}, {}));
  EXPECT_TRUE(rules->check("bob (token)", "node rm", {}, {}));
}

TEST(AccessRulesTest, TheNameInACertificateMayHaveBrackets) {
  const auto rules = AccessRules::parse(R"json({"rules": [{"users": "Ann (ops)", "deny": "node rm"}]})json", kWords);
  ASSERT_TRUE(rules);
  EXPECT_FALSE(rules->check("Ann (ops) (TLS certificate)", "node rm", {}, {}));
  EXPECT_TRUE(rules->check("Ann (dev) (TLS certificate)", "node rm", {}, {}));
}

TEST(AccessRulesTest, LabelsAreOnlyLookedForIfARuleNeedsThem) {
  const auto rules = AccessRules::parse(kRules, kWords);
  ASSERT_TRUE(rules);
  int looks = 0;
  const auto labels = [&] { return ++looks, LabelMap{}; };
  const auto in_group = [](const std::string&, const std::string&) { return false; };
  EXPECT_FALSE(rules->check("bob", "node rm", labels, in_group));
  EXPECT_TRUE(rules->check("bob", "volume rm", labels, in_group));
  EXPECT_EQ(looks, 0);
}

TEST(AccessRulesTest, AFileThatMeansNothingIsRefusedByWhatIsWrong) {
  EXPECT_EQ(wrong("{"), "not JSON: syntax error at byte 2");
  EXPECT_EQ(wrong("[]"), "the file must hold {\"rules\": [...]}");
  EXPECT_EQ(wrong(R"({"rules": [1]})"), "rule 1: it must be an object: {\"deny\": [...], ...}");
  EXPECT_EQ(wrong(R"({"rules": [{"deny": ["node rm"]}, {"users": ["bob"]}]})"),
            "rule 2: \"deny\" must name at least one command, such as \"service rm\"");
  EXPECT_NE(wrong(R"({"rules": [{"deny": ["service remove"]}]})").find("unknown command \"service remove\"; known are"),
            std::string::npos);
  EXPECT_NE(wrong(R"({"rules": [{"deny": ["*"], "allow": []}]})").find("unknown key \"allow\""), std::string::npos);
  EXPECT_EQ(wrong(R"({"rules": [{"deny": ["*"], "users": [7]}]})"), "rule 1: \"users\" must be a list of texts");
  EXPECT_EQ(wrong(R"({"rules": [{"deny": ["*"], "message": 3}]})"), "rule 1: \"message\" must be a text");
  EXPECT_EQ(wrong("{\"rules\": [ /* none */ ]}"), "");
}

}  // namespace
}  // namespace skein
