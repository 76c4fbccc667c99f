// What the program says to somebody who mistypes, leaves something out, or asks how a command is used.
#include <gmock/gmock.h>

#include "tests/runtime/control/control_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class Typing : public ControlFixture {};

TEST_F(Typing, ATypoGetsASuggestion) {
  const Ran command = skein({"service", "updat"});
  EXPECT_EQ(command.code, 1);
  EXPECT_THAT(command.err, StartsWith("skein: unknown command: skein service updat; did you mean \"update\"?\n"));
  EXPECT_THAT(skein({"service", "frobnicate"}).err, StartsWith("skein: unknown command: skein service frobnicate\n"));
  const Ran flag = skein({"service", "ls", "--fromat", "json"});
  EXPECT_EQ(flag.code, 125);
  EXPECT_THAT(flag.err, StartsWith("unknown flag: --fromat; did you mean \"--format\"?\n"));
}

TEST_F(Typing, WhatIsMissingIsNamedAndEndsWith125) {
  using Words = std::vector<std::string>;
  const std::vector<std::pair<Words, const char*>> typed{
      {{"service", "rm"}, "specify at least one service\n\nUsage:  skein service rm [OPTIONS] SERVICE [SERVICE...]\n"},
      {{"service", "scale"}, "specify at least one service=replicas\n"},
      {{"service", "create"}, "missing argument: IMAGE\n"},
      {{"run"}, "missing argument: IMAGE\n\nUsage:  skein run [OPTIONS] IMAGE [COMMAND] [ARG...]\n"},
      {{"exec", "web"}, "missing argument: COMMAND\n"},
      {{"access", "create", "bob"}, "missing flag: --read-only\n"},
      {{"container", "top"}, "missing argument: CONTAINER\n"},
      {{"image", "tag", "a"}, "missing argument: TARGET\n"},
      {{"why"}, "specify what to explain\n"},
      {{"cp", "a", "b"}, "either source or target must be in a container, for example web:/etc/hosts\n"},
      {{"service", "ls", "--at"}, "--at needs a time or a log index\n"},
      {{"service", "ls", "--at", ""}, "--at needs a time or a log index\n"},
      {{"stop", "--time", "soon", "web"}, "invalid argument \"soon\" for --time\n"},
      {{"log", "show", "x"}, "\"x\" is not a log index\n"},
      {{"run", "--frob", "bb:1"}, "unknown flag: --frob\n"},
      {{"volume", "ls", "more"}, "unexpected argument: more\n"}};
  for (const auto& [words, told] : typed) {
    const Ran ran = skein(words);
    EXPECT_EQ(ran.code, 125) << ran.err;
    EXPECT_THAT(ran.err, StartsWith(told));
  }
}

TEST_F(Typing, HelpNamesTheArguments) {
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"service", "rm", "--help"}, {"help", "service", "rm"}}) {
    const Ran help = skein(words);
    EXPECT_EQ(help.code, 0) << help.err;
    EXPECT_THAT(help.out, HasSubstr("Usage:  skein service rm [OPTIONS] SERVICE [SERVICE...]\n"));
  }
  EXPECT_THAT(skein({"help"}).out, HasSubstr("Usage:  skein [OPTIONS] COMMAND\n"));
  EXPECT_THAT(skein({"help", "servcie"}).err, HasSubstr("did you mean \"service\"?"));
}

TEST_F(Typing, PruneAsksUnlessForced) {
  skein({"volume", "create", "data"});
  for (const char* answer : {"", "n\n"})
    EXPECT_THAT(skein({"volume", "prune", "--all"}, answer).err, HasSubstr("add --force")) << "without a terminal";
  columns_ = 80;
  const Ran asked = skein({"volume", "prune", "--all"}, "n\n");
  EXPECT_THAT(asked.out, HasSubstr("WARNING! This will remove all volumes not used by at least one container.\n"));
  EXPECT_EQ(skein({"volume", "ls", "-q"}).out, "data\n");
  EXPECT_THAT(skein({"volume", "prune", "--all"}, "y\n").out, HasSubstr("Deleted Volumes:\ndata\n"));
  EXPECT_EQ(skein({"volume", "prune", "--force"}).out, "Total reclaimed space: 0B\n");
}

TEST_F(Typing, CompletionOffersVerbsFlagsAndNames) {
  for (const char* shell : {"bash", "zsh", "fish"})
    EXPECT_THAT(skein({"completion", shell}).out, HasSubstr("__complete"));
  EXPECT_EQ(skein({"completion", "tcsh"}).code, 125);
}

}  // namespace
}  // namespace skein
