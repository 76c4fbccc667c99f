// Seccomp profiles in Docker's format, and AppArmor's where a host has it.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <fstream>

#include "runtime/containers/oci/apparmor.h"
#include "runtime/containers/oci/seccomp.h"
#include "runtime/containers/oci/seccomp_default.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;
using ::testing::HasSubstr;
using Strings = std::vector<std::string>;

const SeccompMachine kAmd{"amd64", "SCMP_ARCH_X86_64", 6, 1};
const SeccompMachine kArm{"arm64", "SCMP_ARCH_AARCH64", 6, 1};

// The rules that a profile has for a call.
json rules_for(const json& profile, const std::string& call) {
  json out = json::array();
  for (const json& rule : profile.at("syscalls"))
    if (std::find(rule["names"].begin(), rule["names"].end(), call) != rule["names"].end()) out.push_back(rule);
  return out;
}

bool allows(const Strings& capabilities, const std::string& call, const SeccompMachine& machine = kAmd) {
  const json rules = rules_for(*seccomp_profile({}, capabilities, machine), call);
  return std::any_of(rules.begin(), rules.end(),
                     [](const json& rule) { return rule["action"] == "SCMP_ACT_ALLOW" && !rule.contains("args"); });
}

Privileges custom(const std::string& profile) {
  Privileges privileges;
  privileges.set_seccomp_mode("custom");
  privileges.set_seccomp_profile(profile);
  return privileges;
}

TEST(Seccomp, TheDefaultAllowsWhatItListsOnly) {
  const json profile = *seccomp_profile({}, {"CAP_KILL"}, kAmd);
  EXPECT_EQ(profile["defaultAction"], "SCMP_ACT_ERRNO");
  EXPECT_TRUE(allows({}, "read"));
  EXPECT_TRUE(allows({}, "arch_prctl"));
  EXPECT_FALSE(allows({}, "arch_prctl", kArm));
  for (const char* call : {"mount", "keyctl", "kexec_load", "io_uring_setup", "a_call_of_tomorrow", "personality"})
    EXPECT_FALSE(allows({}, call)) << call;
  EXPECT_EQ(rules_for(profile, "personality").size(), 5U) << "by argument";
  EXPECT_EQ(rules_for(profile, "clone3")[0]["errnoRet"], ENOSYS) << "so that libc falls back to clone";
}

TEST(Seccomp, CapabilitiesOpenTheirCalls) {
  EXPECT_FALSE(allows({"CAP_KILL"}, "mount"));
  EXPECT_TRUE(allows({"CAP_SYS_ADMIN"}, "mount"));
  EXPECT_TRUE(allows({"CAP_SYS_ADMIN"}, "clone3"));
  EXPECT_TRUE(allows({"CAP_BPF"}, "bpf"));
  EXPECT_FALSE(allows({"CAP_SYS_ADMIN"}, "kexec_load"));
}

// Else the kernel kills every 32-bit program.
TEST(Seccomp, TheOtherArchitecturesOfAMachineAreFilteredAlike) {
  EXPECT_EQ((*seccomp_profile({}, {}, kAmd))["architectures"],
            json({"SCMP_ARCH_X86_64", "SCMP_ARCH_X86", "SCMP_ARCH_X32"}));
  EXPECT_EQ((*seccomp_profile({}, {}, kArm))["architectures"], json({"SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"}));
}

TEST(Seccomp, CustomProfilesAreFilteredByCapabilityArchitectureAndKernel) {
  const Privileges privileges = custom(R"({"defaultAction":"SCMP_ACT_ERRNO","architectures":["SCMP_ARCH_X86_64"],
    "syscalls":[
    {"names":["read"],"action":"SCMP_ACT_ALLOW","args":null,"includes":{},"excludes":{}},
    {"names":["mount"],"action":"SCMP_ACT_ALLOW","includes":{"caps":["CAP_SYS_ADMIN","CAP_KILL"]}},
    {"name":"clone","action":"SCMP_ACT_ALLOW","excludes":{"caps":["CAP_SYS_ADMIN"],"arches":["s390x"]}},
    {"names":["clone"],"action":"SCMP_ACT_ALLOW","includes":{"arches":["s390x"]}},
    {"names":["ptrace"],"action":"SCMP_ACT_ALLOW","includes":{"minKernel":"4.8"}},
    {"names":["later"],"action":"SCMP_ACT_ALLOW","includes":{"minKernel":"6.2"}},
    {"names":["earlier"],"action":"SCMP_ACT_ALLOW","excludes":{"minKernel":"5.19"}}]})");
  const auto calls = [&](const Strings& capabilities) {
    std::string names;
    const json profile = *seccomp_profile(privileges, capabilities, kAmd);
    for (const json& rule : profile["syscalls"]) names += rule["names"][0].get<std::string>() + " ";
    return names;
  };
  EXPECT_EQ(calls({}), "read clone ptrace ");
  EXPECT_EQ(calls({"CAP_SYS_ADMIN"}), "read ptrace ") << "all capabilities are needed, and one excludes";
  EXPECT_EQ(calls({"CAP_SYS_ADMIN", "CAP_KILL"}), "read mount ptrace ");
  EXPECT_EQ((*seccomp_profile(privileges, {}, kAmd))["architectures"], json({"SCMP_ARCH_X86_64"}));
}

// What people start from when they write a profile of their own.
TEST(Seccomp, TheDefaultAsACustomProfileIsTheDefault) {
  const Privileges privileges = custom(default_seccomp_profile().dump());
  EXPECT_EQ(*seccomp_profile(privileges, {"CAP_KILL"}, kAmd), *seccomp_profile({}, {"CAP_KILL"}, kAmd));
}

TEST(Seccomp, WhatIsNoProfileIsRefusedInDockersWords) {
  const auto refused = [](const std::string& profile) { return seccomp_profile(custom(profile), {}).refusal().text; };
  EXPECT_THAT(refused("{"), HasSubstr("decoding seccomp profile failed"));
  EXPECT_THAT(refused(R"({"architectures":["A"],"archMap":[{"architecture":"A"}]})"),
              HasSubstr("use either 'architectures'"));
  EXPECT_THAT(refused(R"({"syscalls":[{"name":"a","names":["b"],"action":"X"}]})"), HasSubstr("use either 'name'"));
  EXPECT_THAT(refused(R"({"syscalls":[{"names":["b"],"action":"X","includes":{"minKernel":"new"}}]})"),
              HasSubstr("invalid kernel version"));
  EXPECT_TRUE(seccomp_profile(custom("{}"), {})->is_null()) << "an empty one means no filter";
}

class AppArmorTest : public ::testing::Test {
 protected:
  AppArmorTest() {
    std::string pattern = (fs::temp_directory_path() / "skein-apparmor-XXXXXX").string();
    dir_ = ::mkdtemp(pattern.data());
  }
  ~AppArmorTest() override { fs::remove_all(dir_); }

  // A host with AppArmor, whose parser notes what it is given.
  void make_host(const std::string& loaded, int status = 0) {
    fs::create_directories(dir_ / "kernel");
    std::ofstream{dir_ / "kernel/profiles"} << loaded;
    std::ofstream{dir_ / "parser"} << "#!/bin/sh\ncat > " << (dir_ / "given").string() << "\nexit " << status << "\n";
    ::chmod((dir_ / "parser").c_str(), 0755);
  }
  Result<std::string> profile(const std::string& mode, const std::string& name = {}) {
    Privileges privileges;
    privileges.set_apparmor_mode(mode);
    privileges.set_apparmor_profile(name);
    return AppArmor{{dir_ / "kernel", dir_ / "parser", dir_ / "macros"}}.profile_for(privileges);
  }
  fs::path dir_;
};

TEST_F(AppArmorTest, AHostWithoutItConfinesNobody) {
  EXPECT_EQ(*profile(""), "");
  EXPECT_EQ(*profile("custom", "mine"), "");
}

TEST_F(AppArmorTest, WithoutTheParserOnlyANamedProfileIsApplied) {
  make_host("mine (enforce)\n");
  fs::remove(dir_ / "parser");
  EXPECT_EQ(*profile(""), "");
  EXPECT_EQ(*profile("custom", "mine"), "mine");
}

TEST_F(AppArmorTest, TheDefaultIsLoadedWhenItIsMissing) {
  make_host("other (enforce)\n");
  EXPECT_EQ(*profile(""), "docker-default");
  const std::string given = read_text(dir_ / "given");
  EXPECT_THAT(given, HasSubstr("profile docker-default flags="));
  EXPECT_THAT(given, HasSubstr("deny mount,"));
  EXPECT_THAT(given, HasSubstr("@{PROC}=/proc/")) << "without the system's macros";
}

TEST_F(AppArmorTest, WhatIsLoadedIsUsedAndCanBeChosen) {
  make_host("docker-default (enforce)\n");
  EXPECT_EQ(*profile("default"), "docker-default");
  EXPECT_EQ(*profile("disabled"), "");
  EXPECT_EQ(*profile("custom", "mine"), "mine");
  EXPECT_FALSE(fs::exists(dir_ / "given"));
}

TEST_F(AppArmorTest, ADefaultThatCannotBeLoadedRefusesTheContainer) {
  make_host("", 1);
  EXPECT_EQ(profile("").refusal().text,
            "AppArmor enabled on system but the docker-default profile could not be loaded");
}

}  // namespace
}  // namespace skein
