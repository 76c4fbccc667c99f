#include "runtime/containers/processes/systemd_stub.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "runtime/system/process.h"

namespace skein {
namespace {

class SystemdStubTest : public ::testing::Test {
 protected:
  ~SystemdStubTest() override { std::filesystem::remove_all(folder_); }
  void install(const std::string& name) {
    std::filesystem::remove(program_);
    std::filesystem::create_symlink(find_program(name), program_);
  }

  const std::string folder_ = ::mkdtemp((::testing::TempDir() + "stub-XXXXXX").data());
  const std::string program_ = folder_ + "/program";
  const SystemdStub stub_{{find_program("conmon"), program_, ""}};
};

TEST_F(SystemdStubTest, IsUsedOnlyWhileAllProgramsRunWithIt) {
  install("crun");
  EXPECT_THAT(stub_.environment(), ::testing::ElementsAre(::testing::StartsWith("LD_PRELOAD=")));
  install("ps");  // imports sd_pid_get_unit
  EXPECT_THAT(stub_.environment(), ::testing::IsEmpty());
  install("crun");
  EXPECT_THAT(stub_.environment(), ::testing::SizeIs(1));
}

TEST_F(SystemdStubTest, IsNotGivenToAScript) {
  std::ofstream{program_} << "#!/bin/sh\nexec crun \"$@\"\n";
  std::filesystem::permissions(program_, std::filesystem::perms::owner_all);
  EXPECT_THAT(stub_.environment(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace skein
