#include "runtime/acme/dns_program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>

#include "events/base/text_file.h"
#include "runtime/acme/acme_answers.h"
#include "tests/support/scratch_directory.h"

namespace skein::acme {
namespace {

TEST(DnsProgram, RunsOnlyProtectedFilesOfItsFolderAndKeepsTheirOutputOutOfErrors) {
  const ScratchDirectory folder;
  DnsPrograms programs{folder.path(), folder.path("output")};
  const auto run_as = [&](const std::string& name, const std::string& script, mode_t mode = 0755) {
    std::ofstream{folder.path("hook")} << "#!/bin/sh\n" << script << "\n";
    ::chmod(folder.path("hook").c_str(), mode);
    DnsProof proof;
    proof.set_program(name);
    proof.set_name("_acme-challenge.a.test.");
    proof.set_value("-v");
    const Result<void> done = run_dns_program(programs, "present", proof, [] { return false; });
    return done ? "done" : done.refusal().text;
  };
  using testing::HasSubstr;
  EXPECT_EQ(run_as("hook", "test \"$*\" = 'present _acme-challenge.a.test. -v'"), "done");
  EXPECT_THAT(run_as("hook", "echo hunter2 >&2; exit 3"), AllOf(HasSubstr("exit code 3"), Not(HasSubstr("hunter2"))));
  EXPECT_EQ(*read_bytes(programs.output_path), "hunter2\n");
  EXPECT_THAT(run_as("hook", "", 0777), HasSubstr("others than root can write"));
  EXPECT_THAT(run_as("hook", "", 0644), HasSubstr("no executable"));
  EXPECT_THAT(run_as("./hook", ""), HasSubstr("must be the name of a file"));
  programs.limit = std::chrono::milliseconds{50};
  EXPECT_THAT(run_as("hook", "sleep 600"), HasSubstr("did not end in time"));
}

TEST(AcmeAnswers, RetryAfterIsSecondsOrADate) {
  const WallTime now = *parse_rfc3339("2015-10-21T07:00:00Z");
  EXPECT_EQ(read_retry_after("120", now), 120 * kSecondNs);
  EXPECT_EQ(read_retry_after("Wed, 21 Oct 2015 07:28:00 GMT", now), 28 * 60 * kSecondNs);
  for (const char* none : {"", "-5", "soon", "Tue, 20 Oct 2015 07:28:00 GMT"})
    EXPECT_EQ(read_retry_after(none, now), 0);
}

}  // namespace
}  // namespace skein::acme
