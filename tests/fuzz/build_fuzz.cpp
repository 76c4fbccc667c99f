// Dockerfiles with their instructions, flags and variables; ignore rules; what else a build is sent.
#include "runtime/build/build_extras.h"
#include "runtime/build/build_plan.h"
#include "runtime/build/build_words.h"
#include "runtime/build/dockerfile.h"
#include "runtime/build/ignore_rules.h"
#include "runtime/build/mode_change.h"
#include "runtime/build/remote_source.h"
#include "runtime/build/run_mount.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

SKEIN_FUZZ(dockerfile,
           "# escape=`\nFROM a AS b\nARG X=1\nRUN --mount=x echo $X `\n && y\nCOPY --from=b [\"a b\", \"/\"]\n",
           "FROM scratch\nENV a=b \"c=d e\" f\nONBUILD RUN x\nHEALTHCHECK NONE\n",
           "ARG B=a\nFROM --platform=$BUILDPLATFORM $B AS b\nFROM b\nRUN --mount=from=0,target=/a <<A cat "
           "<<-'B'\na\nA\n\tB\n") {
  const auto file = build::parse_dockerfile(std::string{input});
  if (!file) return;
  build::WordExpander words{file->escape};
  (void)build::plan_build(*file, {"", "", {}}, words);
  for (const build::Instruction& one : file->instructions) {
    (void)build::name_values(one.keyword, one.arguments, file->escape);
    for (const std::string& word : build::split_words(one.arguments, file->escape))
      (void)words.expand(word, {{"X", "1"}, {"empty", ""}});
  }
}
SKEIN_FUZZ_LARGE(dockerfile, "COPY" + fuzz::repeated(" --a") + " a b", "ENV" + fuzz::repeated(" a=$X"),
                 "RUN " + fuzz::repeated("a\\\n"), fuzz::repeated("ARG a\n"), fuzz::repeated("ONBUILD ") + "RUN a")

SKEIN_FUZZ(build_variables, "${a:-${b:+x}}$c'$d'\"$e\"\\$f", "${a?why}", "${a##*?}${a%\\*}${a//1/$a}") {
  const auto once = build::WordExpander{}.expand(std::string{input}, {{"a", "1"}});
  CHECK(once || once.refusal().code == Errc::invalid);
}
SKEIN_FUZZ_LARGE(build_variables, fuzz::nested("${b:-", "$a", "}"), fuzz::repeated("$a"),
                 "${a%" + fuzz::repeated("*?") + "}")

SKEIN_FUZZ(ignore_rules, "# a\n**/*.[a-c]\r\n!sub/**\n[^\\]]?\n", "**.txt\n/a/../b/") {
  const auto rules = build::IgnoreRules::parse(input);
  build::GlobMatcher matcher{1'000'000};
  if (rules) (void)(rules->excludes(input, matcher) || rules->may_keep_below("sub", matcher));
}
SKEIN_FUZZ_LARGE(ignore_rules, fuzz::repeated("*a"), fuzz::repeated("**/"), fuzz::repeated("!a\n"))

SKEIN_FUZZ(build_flags, "type=cache,id=a,\"target=/a,b\",uid=1,mode=0755,sharing=locked,ro", "u=rwX,g+u-w,+t", "0755",
           "https://a:b@host/a%20b.git#main:sub", "git://host/a?tag=v1&submodules=0&subdir=a",
           R"({"Dockerfile":"YQ==","Secrets":{"a":"Yg=="},"Logins":{}})") {
  const std::string text{input};
  if (const auto fields = build::mount_fields(text)) (void)build::read_mount(*fields);
  if (const auto change = build::ModeChange::parse(text)) CHECK(change->apply(0644) <= 07777);
  if (build::is_git_url(text)) (void)build::git_address(text);
  CHECK(build::with_hidden_logins(build::with_hidden_logins(text)) == build::with_hidden_logins(text));
  CHECK(build::file_name_in(text).find('/') == std::string::npos);
  (void)build::read_extras(text);
}

}  // namespace
}  // namespace skein
