// Dockerfiles: their instructions, words and variables.
#include "runtime/build/build_words.h"
#include "runtime/build/dockerfile.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

SKEIN_FUZZ(dockerfile,
           "# escape=`\nFROM a AS b\nARG X=1\nRUN --mount=x echo $X `\n && y\nCOPY --from=b [\"a b\", \"/\"]\n",
           "FROM scratch\nENV a=b \"c=d e\" f\nONBUILD RUN x\nHEALTHCHECK NONE\n") {
  const auto file = build::parse_dockerfile(std::string{input});
  if (!file) return;
  build::WordExpander words{file->escape};
  for (const build::Instruction& one : file->instructions) {
    (void)build::name_values(one.keyword, one.arguments, file->escape);
    for (const std::string& word : build::split_words(one.arguments, file->escape))
      (void)words.expand(word, {{"X", "1"}, {"empty", ""}});
  }
}
SKEIN_FUZZ_LARGE(dockerfile, "COPY" + fuzz::repeated(" --a") + " a b", "ENV" + fuzz::repeated(" a=$X"),
                 "RUN " + fuzz::repeated("a\\\n"), fuzz::repeated("ARG a\n"), fuzz::repeated("ONBUILD ") + "RUN a")

SKEIN_FUZZ(build_variables, "${a:-${b:+x}}$c'$d'\"$e\"\\$f", "${a?why}") {
  const auto once = build::WordExpander{}.expand(std::string{input}, {{"a", "1"}});
  CHECK(once || once.refusal().code == Errc::invalid);
}
SKEIN_FUZZ_LARGE(build_variables, fuzz::nested("${b:-", "$a", "}"), fuzz::repeated("$a"))

}  // namespace
}  // namespace skein
