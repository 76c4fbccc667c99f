// Parts of `skein machine` that need no host: the store, flags and their sources, certificates, settings, shells.
#include <gtest/gtest.h>

#include <filesystem>

#include "events/base/files.h"
#include "runtime/identity/tls_certificate.h"
#include "tests/support/scratch_directory.h"
#include "tools/skein/machine/commands/shell_env.h"
#include "tools/skein/machine/flag_sources.h"
#include "tools/skein/machine/machine_certs.h"
#include "tools/skein/machine/machine_store.h"
#include "tools/skein/machine/provision/daemon_settings.h"

namespace skein::cli {
namespace {

constexpr WallTime kToday{1'800'000'000 * kSecondNs};
constexpr std::int64_t kDay = 24 * 3600 * kSecondNs;

// What docker-machine 0.16 writes, with the fields that matter here.
const char* const kForeignRecord = R"({"ConfigVersion": 3, "Driver": {"IPAddress": "192.0.2.9", "MachineName": "old",
  "SSHUser": "docker", "SSHPort": 22, "SSHKeyPath": "/gone/machines/old/id_rsa", "StorePath": "/gone"},
  "DriverName": "generic", "HostOptions": {"EngineOptions": {"Labels": null, "RegistryMirror": ["https://m"]}},
  "Name": "old"})";

MachineSurroundings still_surroundings(WallTime& now) {
  return {.say = [](const std::string&, const Printable&) {},
          .status = [](const std::string&, const Printable&) {},
          .now = [&now] { return now; },
          .pause = [&now](std::chrono::milliseconds time) { now.ns += std::chrono::nanoseconds{time}.count(); },
          .environment = [](const std::string&) { return std::string{}; },
          .interrupted = [] { return false; }};
}

TEST(MachineStoreTest, ListsMachinesInNaturalOrderAndReadsThoseOfDockerMachine) {
  const ScratchDirectory scratch;
  const MachineStore store{scratch.path()};
  EXPECT_TRUE(store.names().empty());
  for (const std::string name : {"n10", "n2"}) {
    ASSERT_TRUE(store.make_folder(name));
    ASSERT_TRUE(replace_file(store.folder_of(name) + "/config.json", kForeignRecord));
  }
  ASSERT_TRUE(store.make_folder("begun"));  // without config.json: nothing was made
  EXPECT_EQ(store.names(), (std::vector<std::string>{"n2", "n10"}));
  const auto record = store.load("n2");
  ASSERT_TRUE(record);
  EXPECT_TRUE(record->is_complete());
  EXPECT_EQ(record->field("SSHUser"), "docker");
  EXPECT_EQ(store.load("n3").refusal().code, Errc::not_found);
  EXPECT_FALSE(MachineStore::check_name("../n2"));
  EXPECT_FALSE(store.has("../machines/n2"));
}

TEST(MachineStoreTest, OneCommandAtATimeChangesAMachine) {
  const ScratchDirectory scratch;
  const MachineStore store{scratch.path()};
  ASSERT_TRUE(store.make_folder("n1"));
  {
    const auto first = store.lock("n1");
    ASSERT_TRUE(first);
    EXPECT_EQ(store.lock("n1").refusal().code, Errc::conflict);
  }
  EXPECT_TRUE(store.lock("n1"));
}

TEST(MachineWorkTest, AStepIsCarriedOutOnceAndAKeyIsFoundInAMovedStore) {
  const ScratchDirectory scratch;
  WallTime now = kToday;
  auto record = *MachineRecord::parse(kForeignRecord);
  MachineWork work{record, scratch.path(), still_surroundings(now)};
  int calls = 0;
  const auto action = [&]() -> Result<void> {
    return ++calls == 1 ? Result<void>{Refusal{Errc::fault, "no disk"}} : Result<void>{};
  };
  EXPECT_EQ(work.step("disk", "Adding a disk", action).refusal().text, "Adding a disk: no disk");
  EXPECT_TRUE(work.step("disk", "Adding a disk", action));
  EXPECT_TRUE(work.step("disk", "Adding a disk", action));
  EXPECT_EQ(calls, 2);
  EXPECT_EQ(work.path_of(work.field("SSHKeyPath")), "/gone/machines/old/id_rsa");
  ASSERT_TRUE(replace_file(scratch.path("id_rsa"), "key"));
  EXPECT_EQ(read_text(work.path_of(work.field("SSHKeyPath"))), "key");
}

TEST(MachineWorkTest, WaitingEndsWithTheLastReason) {
  const ScratchDirectory scratch;
  WallTime now = kToday;
  MachineRecord record{"n1", "none"};
  MachineWork work{record, scratch.path(), still_surroundings(now)};
  int tries = 0;
  const auto waited = work.wait_for({.what = "SSH", .limit = std::chrono::seconds{5}}, [&]() -> Result<void> {
    return Refusal{Errc::unavailable, "try " + std::to_string(++tries)};
  });
  EXPECT_EQ(waited.refusal().text, "waited 5 s in vain for SSH: try 6");
  EXPECT_EQ(work.wait_for({.what = "SSH"}, [] { return Result<void>{invalid("wrong key")}; }).refusal().text,
            "wrong key");
}

TEST(FlagSourcesTest, TypedWinsOverVariableOverFileOverDefault) {
  const ScratchDirectory scratch;
  const DriverFlag port{.name = "x-port", .variable = "X_PORT", .initial = "22", .kind = DriverFlag::Kind::number};
  const DriverFlag secret{.name = "x-key", .variable = "X_KEY", .secret = true};
  std::map<std::string, std::string> variables;
  std::string warning;
  const FlagSources sources{[&](const std::string& name) { return variables[name]; },
                            [&](const Printable& line) { warning = line.text(); }};
  const auto port_with = [&](const TypedFlags& typed) { return read_options({port}, typed, sources); };
  EXPECT_EQ(port_with({})->number("x-port"), 22);
  variables["X_PORT"] = "23";
  EXPECT_EQ(port_with({})->number("x-port"), 23);
  EXPECT_EQ(port_with({{"x-port", {"24"}}})->number("x-port"), 24);
  EXPECT_EQ(port_with({{"x-port", {"high"}}}).refusal().text, "--x-port needs a number from 0 up");
  variables["X_PORT"] = "high";
  EXPECT_EQ(port_with({})->number("x-port"), 22);
  EXPECT_EQ(warning, "X_PORT is ignored: it needs a number from 0 up");

  ASSERT_TRUE(replace_file(scratch.path("key"), "s3cret\n"));
  variables["X_KEY_FILE"] = scratch.path("key");
  EXPECT_EQ(read_options({secret}, {}, sources)->text("x-key"), "s3cret");
  ASSERT_TRUE(replace_file(scratch.path("key"), "\uFEFFs3cret\r\n"));
  EXPECT_EQ(read_options({secret}, {}, sources)->text("x-key"), "s3cret") << "as Windows saves it";
  std::filesystem::permissions(scratch.path("key"), std::filesystem::perms{0644});
  EXPECT_NE(read_options({secret}, {}, sources).refusal().text.find("chmod 600"), std::string::npos);
}

TEST(MachineCertsTest, ServerCertificatesNameTheirHostsAndClientsAreRenewedInTime) {
  const ScratchDirectory scratch;
  const MachineStore store{scratch.path()};
  const MachineCerts certs{store, {}, "tester"};
  WallTime now = kToday;
  ASSERT_TRUE(certs.prepare(now));
  ASSERT_TRUE(store.make_folder("n1"));
  MachineRecord record{"n1", "generic"};
  MachineWork work{record, store.folder_of("n1"), still_surroundings(now)};
  ASSERT_TRUE(certs.certify(work, {"192.0.2.9", "2001:db8::1", "n1"}));
  const std::string authority = read_text(scratch.path("certs/ca.pem")),
                    server = read_text(work.folder() + "/server.pem");
  EXPECT_TRUE(is_certificate_for(server, authority, {"192.0.2.9", "2001:db8::1", "n1"}));
  EXPECT_FALSE(is_certificate_for(server, authority, {"192.0.2.8"}));
  EXPECT_FALSE(is_certificate_for(server, make_tls_authority("other", now)->cert_pem, {}));

  ASSERT_TRUE(certs.certify(work, {"192.0.2.9"}));
  EXPECT_EQ(read_text(work.folder() + "/server.pem"), server);  // it is still good
  const std::string client = read_text(scratch.path("certs/cert.pem"));
  now.ns += 1060 * kDay;
  ASSERT_TRUE(certs.prepare(now));
  EXPECT_NE(read_text(scratch.path("certs/cert.pem")), client);
  ASSERT_TRUE(certs.client_files(work));
  EXPECT_EQ(read_text(work.folder() + "/cert.pem"), read_text(scratch.path("certs/cert.pem")));
  now.ns += 30 * kDay;
  EXPECT_EQ(certs.prepare(now).refusal().code, Errc::failed_precondition);
}

TEST(DaemonSettingsTest, KeepWhatTheHostHadAndAddWhatWasAsked) {
  const HostSurvey facts = parse_facts(
      "machine=x86_64\nname=old-name\nversion=0.1.0\ndocker=yes\nsettings:\n"
      "{\"labels\": [\"disk=ssd\"], \"mtu\": 1400, \"log-driver\": \"local\"}\n");
  EXPECT_EQ(facts.name, "old-name");
  EXPECT_EQ(facts.version, "0.1.0");
  EXPECT_TRUE(facts.has_docker);
  MachineRecord record{"n1", "generic"};
  record.engine()["Labels"] = {"zone=a"};
  record.engine()["RegistryMirror"] = {"https://mirror.example.com"};
  record.engine()["ArbitraryFlags"] = {"log-opt=max-size=1m", "log-opt=max-file=2", "log-driver=json-file", "debug"};
  const Json settings = daemon_settings(record, "tcp://[2001:db8::1]:2377", facts);
  EXPECT_EQ(settings["labels"], Json({"disk=ssd", "provider=generic", "zone=a"}));
  EXPECT_EQ(settings["mtu"], 1400);
  EXPECT_EQ(settings["hosts"], Json({"unix:///run/skein/docker.sock", "tcp://[::]:2377"}));
  EXPECT_EQ(settings["log-opts"], Json({"max-size=1m", "max-file=2"}));
  EXPECT_EQ(settings["log-driver"], Json({"json-file"}));
  EXPECT_EQ(settings["debug"], Json({"true"}));
  EXPECT_EQ(settings["registry-mirrors"], Json({"https://mirror.example.com"}));
  EXPECT_EQ(daemon_settings(record, "tcp://192.0.2.1:2376", parse_facts(""))["hosts"].back(),
            "unix:///var/run/docker.sock");
}

TEST(DaemonSettingsTest, TheEnvironmentIsQuotedForShellAndSystemd) {
  MachineRecord record{"n1", "generic"};
  record.engine()["Env"] = {"HTTP_PROXY=http://a b$c", "EMPTY="};
  EXPECT_EQ(*daemon_environment(record), "HTTP_PROXY='http://a b$c'\nEMPTY=''\n");
  record.engine()["Env"] = {"A=it's"};
  EXPECT_FALSE(daemon_environment(record));
}

TEST(ShellEnvTest, EachShellHasItsForm) {
  const Variables variables{{"DOCKER_HOST", "tcp://192.0.2.1:2376"}, {"DOCKER_CERT_PATH", "/a \"$b"}};
  EXPECT_EQ(shell_exports("bash", variables, "skein machine env n1"),
            "export DOCKER_HOST=\"tcp://192.0.2.1:2376\"\nexport DOCKER_CERT_PATH=\"/a \\\"\\$b\"\n"
            "# Run this command to configure your shell: \n# eval $(skein machine env n1)\n");
  EXPECT_EQ(shell_exports("fish", {variables[0]}, "x").substr(0, 45),
            "set -gx DOCKER_HOST \"tcp://192.0.2.1:2376\";\n#");
  EXPECT_EQ(shell_unsets("tcsh", {"A"}, "x").substr(0, 12), "unsetenv A;\n");
  EXPECT_EQ(shell_exports("cmd", {variables[0]}, "x").substr(0, 37), "SET DOCKER_HOST=tcp://192.0.2.1:2376\n");
  EXPECT_EQ(shell_unsets("powershell", {"A"}, "x").substr(0, 20), "Remove-Item Env:\\\\A\n");
  EXPECT_EQ(*detected_shell("/usr/bin/fish"), "fish");
  EXPECT_FALSE(detected_shell(""));
  EXPECT_EQ(no_proxy_with("a,b", "b"), "a,b");
  EXPECT_EQ(no_proxy_with("a", "b"), "a,b");
}

}  // namespace
}  // namespace skein::cli
