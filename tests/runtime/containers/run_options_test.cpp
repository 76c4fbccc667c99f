// What only `docker run` can ask for: each option is in config.json, and real containers have it.
#include <gmock/gmock.h>

#include "runtime/containers/oci/devices.h"
#include "runtime/containers/oci/run_options.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

// As oci_spec() makes it, in short.
json small_config() {
  return json::parse(R"({"hostname":"h","process":{"terminal":true,"apparmorProfile":"a","capabilities":{}},
    "mounts":[{"destination":"/dev/shm","type":"tmpfs","source":"shm","options":["nosuid"]},
              {"destination":"/sys","type":"sysfs","source":"sysfs","options":["nosuid","ro"]},
              {"destination":"/t","type":"tmpfs","source":"tmpfs","options":["noexec"]}],
    "linux":{"resources":{"devices":[]},"seccomp":{},"maskedPaths":["/a"],"readonlyPaths":["/b"],
             "namespaces":[{"type":"pid"},{"type":"ipc"},{"type":"uts"},{"type":"cgroup"}]}})");
}

json applied(const json& options) {
  json config = small_config();
  const auto done = apply_run_options(options, true, config);
  EXPECT_TRUE(done) << done.refusal().text;
  return config;
}

TEST(RunOptions, EachHasItsPlaceInTheConfiguration) {
  const auto at = [](const char* options, const char* pointer) {
    return applied(json::parse(options)).value(json::json_pointer{pointer}, json{});
  };
  EXPECT_EQ(at(R"({"CpuShares":512})", "/linux/resources/cpu/shares"), 512);
  EXPECT_EQ(at(R"({"CpuQuota":5000,"CpuPeriod":10000})", "/linux/resources/cpu/period"), 10000);
  EXPECT_EQ(at(R"({"CpusetCpus":"0-1"})", "/linux/resources/cpu/cpus"), "0-1");
  EXPECT_EQ(at(R"({"MemorySwap":-1})", "/linux/resources/memory/swap"), -1);
  EXPECT_EQ(at(R"({"Domainname":"example.org"})", "/linux/sysctl/kernel.domainname"), "example.org");
  EXPECT_EQ(at(R"({"MaskedPaths":[]})", "/linux/maskedPaths"), json::array());
  EXPECT_EQ(at(R"({"Annotations":{"k":"v"}})", "/annotations/k"), "v");
  EXPECT_EQ(at(R"({"ConsoleSize":[24,80]})", "/process/consoleSize/width"), 80);
  EXPECT_EQ(at(R"({"BlkioDeviceReadBps":[{"Path":"/dev/null","Rate":7}]})",
               "/linux/resources/blockIO/throttleReadBpsDevice/0/rate"),
            7);
  EXPECT_EQ(at(R"({"Tmpfs":{"/t":"exec,size=64k"}})", "/mounts/2/options"),
            json({"nosuid", "nodev", "exec", "size=64k"}));
}

TEST(RunOptions, NamespacesAreLeftToTheNode) {
  const json config =
      applied({{"PidMode", "host"}, {"UTSMode", "host"}, {"CgroupnsMode", "host"}, {"IpcMode", "none"}});
  EXPECT_EQ(config["linux"]["namespaces"], json::array({{{"type", "ipc"}}}));
  EXPECT_FALSE(config.contains("hostname"));
  EXPECT_THAT(config["mounts"].dump(), Not(HasSubstr("/dev/shm")));
}

TEST(RunOptions, PrivilegesConfineNothing) {
  const json config = applied({{"Privileged", true}});
  for (const char* confining : {"seccomp", "maskedPaths", "readonlyPaths"})
    EXPECT_FALSE(config["linux"].contains(confining)) << confining;
  EXPECT_FALSE(config["process"].contains("apparmorProfile"));
  EXPECT_EQ(config["linux"]["resources"]["devices"], json::array({{{"allow", true}, {"access", "rwm"}}}));
  const json typed = applied({{"Privileged", true}, {"SecurityOpt", {"seccomp={}"}}});
  EXPECT_TRUE(typed["linux"].contains("seccomp")) << "a profile that was typed is used in any case";
}

TEST(RunOptions, DevicesAreThoseOfTheNode) {
  const json config = applied(json::parse(
      R"({"Devices":[{"PathOnHost":"/dev/zero","PathInContainer":"/dev/nil","CgroupPermissions":"r"}],
          "DeviceCgroupRules":["c 42:* rmw"]})"));
  const json& device = config["linux"]["devices"][0];
  EXPECT_EQ(device["path"], "/dev/nil");
  EXPECT_EQ(device["major"], 1);
  EXPECT_EQ(device["minor"], 5);
  EXPECT_EQ(config["linux"]["resources"]["devices"][0]["access"], "r");
  EXPECT_EQ(config["linux"]["resources"]["devices"][1],
            json({{"allow", true}, {"type", "c"}, {"major", 42}, {"access", "rmw"}}));
  json unused = small_config();
  const auto missing = apply_run_options(
      json::parse(R"({"Devices":[{"PathOnHost":"/dev/nosuch","PathInContainer":"/d","CgroupPermissions":"r"}]})"), true,
      unused);
  EXPECT_EQ(missing.refusal().text,
            "error gathering device information while adding custom device \"/dev/nosuch\": No such file or directory");
  EXPECT_FALSE(is_device_rule("c 42:*"));
}

class RunOptionsTest : public ExecutorTest {
 protected:
  std::string said(const json& options, const std::string& script, bool read_only = false) {
    AssignedTask task = script_task(script);
    if (const json tmpfs = options.value("Tmpfs", json::object()); !tmpfs.empty()) {
      Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
      mount.set_type(Mount::TMPFS);
      mount.set_target(tmpfs.items().begin().key());
    }
    task.mutable_spec()->mutable_container()->set_read_only(read_only);
    StandaloneSpec spec;
    spec.name = task.id();
    spec.common = task;
    spec.common.clear_service_id();
    spec.options = options;
    return output_of(spec);
  }
};

TEST_F(RunOptionsTest, ARealContainerHasWhatWasAskedFor) {
  EXPECT_EQ(said({{"Domainname", "example.org"}}, "cat /proc/sys/kernel/domainname"), "example.org\n");
  EXPECT_EQ(said({{"Tmpfs", {{"/t", "exec"}}}}, "cp /bin/busybox /t/echo; /t/echo ran"), "ran\n");
  EXPECT_EQ(said({{"Tmpfs", {{"/t", "ro"}}}}, "touch /t/f 2>/dev/null || echo kept"), "kept\n");
  EXPECT_EQ(said({{"CpusetCpus", "0"}}, "grep Cpus_allowed_list /proc/self/status"), "Cpus_allowed_list:\t0\n");
  EXPECT_NE(said({{"PidMode", "host"}}, "echo $$"), "1\n");
  EXPECT_EQ(said({{"IpcMode", "none"}}, "test -e /dev/shm/. && grep ' /dev/shm ' /proc/mounts || echo none"), "none\n");
}

}  // namespace
}  // namespace skein
