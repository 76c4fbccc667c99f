// Dockerfiles and their parts: directives, comments, continued lines, words and variables.
#include "runtime/build/dockerfile.h"

#include <gmock/gmock.h>

#include "runtime/build/build_words.h"

namespace skein::build {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

std::vector<std::string> texts_of(const std::string& file) {
  const auto parsed = parse_dockerfile(file);
  if (!parsed) return {parsed.refusal().text};
  std::vector<std::string> out;
  for (const Instruction& one : parsed->instructions) out.push_back(one.text);
  return out;
}

TEST(DockerfileTest, ReadsContinuedLinesWithCommentsInThem) {
  EXPECT_THAT(texts_of("# a comment\nFROM a\n\nRUN one \\\n  # not part of it\n\n  && two\n"),
              ElementsAre("FROM a", "RUN one   && two"));
}

TEST(DockerfileTest, ReadsFilesFromWindows) {
  EXPECT_THAT(texts_of("\xEF\xBB\xBF# escape=`\r\nfrom a\r\nRUN dir `\r\n c:\\\r\n"),
              ElementsAre("FROM a", "RUN dir  c:\\"));
}

TEST(DockerfileTest, ReadsUtf16AndNamesOtherEncodings) {
  const std::string utf8 = "FROM a\nRUN \xC3\xA9\n";
  const std::string_view utf16{
      "\xFF\xFE"
      "F\0R\0O\0M\0 \0a\0\n\0R\0U\0N\0 \0\xE9\0\n\0",
      28};
  EXPECT_EQ(texts_of(std::string{utf16}), texts_of(utf8));
  EXPECT_THAT(texts_of("FROM a\n# \xE9\nRUN \xE9\n").front(), HasSubstr("line 3: it is not UTF-8"));
}

TEST(DockerfileTest, NamesTheLineThatIsWrong) {
  EXPECT_THAT(texts_of("FROM a\n\nFOO b\n"), ElementsAre("dockerfile parse error line 3: unknown instruction: FOO"));
  EXPECT_THAT(texts_of("FROM a\nRUN\n").front(), HasSubstr("line 2: RUN requires at least one argument"));
  EXPECT_THAT(texts_of("# escape=x\nFROM a\n").front(), HasSubstr("invalid escape token 'x'"));
  EXPECT_THAT(texts_of("  \n# nothing\n"), ElementsAre("file with no instructions"));
}

TEST(DockerfileTest, ReadsHereDocuments) {
  const auto file = parse_dockerfile("FROM a\r\nRUN <<A cat 3<<-'B'\r\n# a \\\r\n\r\nA\r\n\t\tb\r\n\tB\r\nUSER u\r\n");
  ASSERT_TRUE(file);
  const std::vector<HereDocument>& documents = file->instructions.at(1).documents;
  ASSERT_EQ(documents.size(), 2);
  EXPECT_EQ(documents[0].content, "# a \\\n\n");
  EXPECT_FALSE(documents[0].is_literal);
  EXPECT_EQ(documents[1].content, "b\n");
  EXPECT_TRUE(documents[1].is_literal);
  EXPECT_EQ(file->instructions.at(2).line, 8);
}

TEST(DockerfileTest, FindsNoHereDocumentInOtherUsesOfItsSign) {
  for (const char* run : {"RUN cat<<x", "RUN echo $((1 << 2))", "RUN echo \"a <<EOF\"", "RUN cat <<<a", "CMD a <<EOF",
                          R"(RUN ["a", " <<EOF "])"})
    EXPECT_THAT(texts_of(run), ElementsAre(run));
}

TEST(DockerfileTest, RefusesFlagsAndSyntaxesByName) {
  EXPECT_THAT(texts_of("ADD --from=a b c").front(), HasSubstr("unknown flag: --from"));
  EXPECT_THAT(texts_of("ENV --a=b c").front(), HasSubstr("unknown flag: --a"));
  EXPECT_THAT(texts_of("COPY --chown=1 --chown=2 a b").front(), HasSubstr("duplicate flag specified: chown"));
  EXPECT_THAT(texts_of("COPY --link=yes a b").front(), HasSubstr("expecting boolean value for flag link"));
  EXPECT_THAT(texts_of("COPY --chown a b").front(), HasSubstr("missing a value on flag: chown"));
  EXPECT_THAT(texts_of("# syntax=other/language\nFROM a").front(), HasSubstr("other/language is not supported"));
}

TEST(DockerfileTest, TakesFlagsApart) {
  const auto copy = parse_instruction("COPY --from=base --chown='1:2' a b", 1);
  ASSERT_TRUE(copy);
  EXPECT_EQ(copy->flag("from"), "base");
  EXPECT_EQ(copy->flag("chown"), "1:2");
  EXPECT_EQ(copy->arguments, "a b");
}

std::string expanded(const std::string& text) {
  const auto out = WordExpander{}.expand(text, {{"a", "x"}, {"empty", ""}, {"s", "foobarbaz"}});
  return out ? *out : "refused: " + out.refusal().text;
}

TEST(BuildWordsTest, ExpandsVariables) {
  EXPECT_EQ(expanded("$a-${a}b$none."), "x-xb.");
  EXPECT_EQ(expanded("${none:-y} ${empty:-y} ${empty-y} ${a:+z}${none:+z}"), "y y  z");
  EXPECT_EQ(expanded("${none:-${a}2}"), "x2");
  EXPECT_EQ(expanded(R"(\$a '$a' "$a" a\ b)"), "$a $a x a b");
  EXPECT_EQ(expanded("100$"), "100$");
  EXPECT_EQ(expanded("${none:?is missing}"), "refused: none: is missing");
  EXPECT_THAT(expanded("${a"), HasSubstr("refused: syntax error"));
  EXPECT_THAT(expanded("'a"), HasSubstr("matching single-quote"));
}

// The first six are the examples of the Dockerfile reference.
TEST(BuildWordsTest, RemovesAndReplacesPatterns) {
  EXPECT_EQ(expanded("${s#f*b} ${s##f*b} ${s%b*} ${s%%b*}"), "arbaz az foobar foo");
  EXPECT_EQ(expanded("${s/ba/fo} ${s//ba/fo}"), "fooforbaz fooforfoz");
  EXPECT_EQ(expanded("${s#x} ${s%?} ${s//o/} ${s//*/$a} ${s/\\*/y}${none#a}"),
            "foobarbaz foobarba fbarbaz x foobarbaz");
  EXPECT_THAT(expanded("${s:1:2}"), HasSubstr("unsupported modifier (:1)"));
}

TEST(BuildWordsTest, PatternsHaveALimitOfWork) {
  const Variables variables{{"a", std::string(100'000, 'x')}};
  EXPECT_THAT(WordExpander{}.expand("${a%*y}", variables).refusal().text, HasSubstr("patterns take too long"));
}

TEST(BuildWordsTest, RefusesVariablesWithoutEnd) {
  std::string text = "x";
  for (int i = 0; i < 200; ++i) text = "${none:-" + text + "}";
  EXPECT_THAT(expanded(text), HasSubstr("nested too deep"));
}

TEST(BuildWordsTest, AWordGrowsToALimitUnlessItWasTypedLonger) {
  const Variables variables{{"a", std::string(kWordBytesMax - 1, 'x')}};
  EXPECT_TRUE(WordExpander{}.expand("${a}1", variables));
  EXPECT_THAT(WordExpander{}.expand("${a}12", variables).refusal().text, HasSubstr("the limit is 131071 bytes"));
  EXPECT_TRUE(WordExpander{}.expand(std::string(2 * kWordBytesMax, 'x'), variables));
}

TEST(BuildWordsTest, ValuesThatAreNotUsedCountToo) {
  const Variables variables{{"a", std::string(100'000, 'x')}};
  WordExpander words;
  for (std::size_t i = 0; i < kInsertedBytesMax / 100'000; ++i) ASSERT_EQ(*words.expand("${none:+$a}", variables), "");
  EXPECT_THAT(words.expand("$a", variables).refusal().text, HasSubstr("the limit is 8388608 bytes"));
}

TEST(DockerfileTest, HasALimitOfInstructions) {
  std::string text;
  for (std::size_t i = 0; i < kInstructionsMax; ++i) text += "ARG a\n";
  EXPECT_TRUE(parse_dockerfile(text + "# the end\n"));
  EXPECT_THAT(parse_dockerfile(text + "ARG a").refusal().text, HasSubstr("too many instructions: the limit is 10000"));
}

TEST(BuildWordsTest, ReadsPairsOfBothForms) {
  EXPECT_THAT(*name_values("ENV", R"(a=1 b="two words" c=d\ e)", '\\'),
              ElementsAre(Pair("a", "1"), Pair("b", "\"two words\""), Pair("c", "d\\ e")));
  EXPECT_THAT(*name_values("ENV", "PATH  /a b", '\\'), ElementsAre(Pair("PATH", "/a b")));
  EXPECT_FALSE(name_values("ENV", "a=1 b", '\\'));
}

}  // namespace
}  // namespace skein::build
