// Logins that a credential helper of Docker's keeps.
#include "tools/skein/flags/credentials.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <cstdlib>
#include <sstream>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "tests/support/scratch_directory.h"

namespace skein::cli {
namespace {

TEST(Credentials, AHelperGetsTheRegistryOnItsInput) {
  const ScratchDirectory folder;
  const std::string helper = folder.path() + "/docker-credential-test", path = std::getenv("PATH");
  ASSERT_TRUE(replace_file(folder.path() + "/config.json", R"({"credsStore":"test"})"));
  ASSERT_TRUE(
      replace_file(helper, "#!/bin/sh\nprintf '{\"Username\":\"%s %s\",\"Secret\":\"s\"}' \"$1\" \"$(cat)\"\n"));
  ASSERT_EQ(::chmod(helper.c_str(), 0700), 0);
  std::stringstream unused;
  const auto environment = [&](const std::string& name) { return name == "DOCKER_CONFIG" ? folder.path() : ""; };
  const Terminal terminal{
      .in = unused, .out = unused, .err = unused, .now = {}, .pause = {}, .environment = environment};
  EXPECT_EQ(registry_auth_for(terminal, "localhost:5000/app"), "") << "the helper is not installed";
  ::setenv("PATH", (folder.path() + ":" + path).c_str(), 1);
  const std::string header = registry_auth_for(terminal, "localhost:5000/app");
  ::setenv("PATH", path.c_str(), 1);
  EXPECT_THAT(from_base64url(header).value_or(""), testing::HasSubstr(R"("get localhost:5000")"));
}

}  // namespace
}  // namespace skein::cli
