// Wildcards, ignore rules and modes, compared with the C library and with chmod where these have the same rules.
#include <fnmatch.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <random>
#include <string>
#include <vector>

#include "runtime/build/glob.h"
#include "runtime/build/ignore_rules.h"
#include "runtime/build/mode_change.h"

namespace skein::build {
namespace {

TEST(GlobTest, MatchesAsFnmatch) {
  std::mt19937 random{1};
  const auto some_of = [&random](const std::vector<std::string>& parts) {
    std::string text;
    for (auto count = random() % 6; count > 0; --count) text += parts[random() % parts.size()];
    return text;
  };
  GlobMatcher matcher;
  for (int turn = 0; turn < 50'000; ++turn) {
    const std::string pattern = some_of({"a", "b", "/", "*", "*", "?", "[a-b]", "[^a]", "\\*"});
    const std::string text = some_of({"a", "a", "b", "c", "/", "*"});
    ASSERT_EQ(matcher.matches(*Glob::parse(pattern, Glob::Syntax::path), text),
              ::fnmatch(pattern.c_str(), text.c_str(), FNM_PATHNAME) == 0)
        << pattern << " " << text;
  }
}

TEST(GlobTest, CountsCharactersAndRefusesOpenClasses) {
  GlobMatcher matcher;
  EXPECT_TRUE(matcher.matches(*Glob::parse("?[\xC3\xA0-\xC3\xBF]", Glob::Syntax::path), "\xE2\x82\xAC\xC3\xA9"));
  for (const char* pattern : {"[", "[]", "[a-]", "a\\"}) EXPECT_FALSE(Glob::parse(pattern, Glob::Syntax::path));
}

bool is_excluded(const std::string& rules, const std::string& path) {
  GlobMatcher matcher;
  return IgnoreRules::parse(rules)->excludes(path, matcher);
}

// The first five are the examples of Docker's manual.
TEST(IgnoreRulesTest, TheLastPatternThatAppliesDecides) {
  EXPECT_TRUE(is_excluded("*/temp*", "somedir/temporary.txt"));
  EXPECT_FALSE(is_excluded("*/temp*", "somedir/subdir/temporary.txt"));
  EXPECT_TRUE(is_excluded("**/*.go", "main.go"));
  EXPECT_TRUE(is_excluded("*.md\n!README*.md\nREADME-secret.md", "README-secret.md"));
  EXPECT_FALSE(is_excluded("*.md\nREADME-secret.md\n!README*.md", "README-secret.md"));
  EXPECT_TRUE(is_excluded(" /a/./b/ \r\n", "a/b/c"));
  EXPECT_FALSE(is_excluded("a\n#ab\n.\n", "ab"));
  EXPECT_FALSE(is_excluded("a/**", "a"));
  EXPECT_TRUE(is_excluded("**.txt", "a/b.txt"));
}

// The values are those of BSD's chmod(1) with the umask 0.
TEST(ModeChangeTest, ReadsNumbersAndClauses) {
  const auto changed = [](const char* text, mode_t mode) { return ModeChange::parse(text)->apply(mode); };
  EXPECT_EQ(changed("0440", S_IFREG | 04755), 0440);
  EXPECT_EQ(changed("+x", S_IFREG | 0640), 0751);
  EXPECT_EQ(changed("u=rwX,go=rX", S_IFREG | 0600), 0644);
  EXPECT_EQ(changed("u=rwX,go=rX", S_IFDIR | 0600), 0755);
  EXPECT_EQ(changed("g=u-w,u+s,+t,o-t", S_IFREG | 0700), 05750);
  for (const char* text : {"8", "17777", "u", "x+u", "u+q", "-1"}) EXPECT_FALSE(ModeChange::parse(text)) << text;
}

}  // namespace
}  // namespace skein::build
