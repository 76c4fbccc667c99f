// What programs read of an engine before they use it, and of a container: limits that the node has, the runtime's name,
// counters, options of endpoints.
#include <gmock/gmock.h>

#include "runtime/api/json/containers/host_config_json.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/containers/usage_json.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/oci/run_options.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(EngineFacts, InfoTellsWhichLimitsTheNodeHas) {
  ApiWorld world;
  const auto info = world.ask("GET", "/info").json();
  EXPECT_EQ(info["MemoryLimit"], true);
  EXPECT_EQ(info["SwapLimit"], true);
  EXPECT_EQ(info["OomKillDisable"], false) << "with cgroups v2";
  EXPECT_FALSE(info.contains("KernelMemoryTCP"));
  EXPECT_EQ(info["RuncCommit"]["ID"], info["RuncCommit"]["Expected"]);
}

TEST(EngineFacts, TheRuntimeHasDockersNameAndItsOwnProgram) {
  ApiWorld world;
  const auto info = world.ask("GET", "/info").json();
  EXPECT_EQ(info["DefaultRuntime"], "runc");
  for (const char* name : {"runc", "io.containerd.runc.v2", "crun"}) {
    EXPECT_EQ(info["Runtimes"][name]["path"], "crun") << name;
    const std::string body = R"({"Image":"bb:1","HostConfig":{"Runtime":")" + std::string{name} + R"("}})";
    const auto made = world.ask("POST", "/containers/create", body);
    ASSERT_EQ(made.status, 201) << made.body;
    EXPECT_EQ(world.plain.created.back().options["Runtime"], name);
  }
  const auto refused = world.ask("POST", "/containers/create", R"({"Image":"bb:1","HostConfig":{"Runtime":"runsc"}})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("unknown or invalid runtime name: runsc"));
  EXPECT_EQ(host_config_json({}, "bridge")["Runtime"], "runc");
}

StandaloneWanted wanted_on(const CgroupSupport& cgroups, const char* host_config) {
  const auto body = nlohmann::json::parse(std::string{R"({"Image":"bb:1","HostConfig":)"} + host_config + "}");
  ReadFault fault;
  StandaloneWanted wanted = standalone_from_json(JsonReader{body, "ContainerConfig", fault}, cgroups);
  EXPECT_TRUE(fault.result()) << fault.result().refusal().text;
  return wanted;
}

constexpr const char* kLimited = R"({"Memory":8388608,"PidsLimit":7,"CpusetCpus":"0","CpusetMems":"0","CpuShares":9})";

TEST(EngineFacts, LimitsThatTheNodeLacksAreDiscardedWithAWarning) {
  CgroupSupport some;
  some.swap = some.cpuset = some.pids = false;
  const StandaloneWanted wanted = wanted_on(some, kLimited);
  EXPECT_THAT(wanted.warnings,
              ElementsAre("Your kernel does not support swap limit capabilities or the cgroup is not mounted. "
                          "Memory limited without swap.",
                          "Your kernel does not support cpuset or the cgroup is not mounted. Cpuset discarded.",
                          "Your kernel does not support PIDs limit capabilities or the cgroup is not mounted. "
                          "PIDs limit discarded."));
  EXPECT_EQ(wanted.spec.common.spec().resources().limits().memory_bytes(), 8388608);
  EXPECT_EQ(wanted.spec.common.spec().resources().limits().pids(), 0);
  EXPECT_EQ(wanted.spec.options["MemorySwap"], -1);
  EXPECT_EQ(wanted.spec.options["CpuShares"], 9);
  EXPECT_FALSE(wanted.spec.options.contains("CpusetCpus") || wanted.spec.options.contains("CpusetMems"));
  EXPECT_THAT(wanted_on({}, kLimited).warnings, IsEmpty());
}

TEST(EngineFacts, WithoutMemoryLimitsNothingIsLimited) {
  CgroupSupport none;
  none.memory = none.swap = none.oom_kill_disable = false;
  const StandaloneWanted wanted = wanted_on(none, R"({"Memory":8388608,"MemorySwap":9388608,"OomKillDisable":true})");
  EXPECT_EQ(wanted.spec.common.spec().resources().limits().memory_bytes(), 0);
  EXPECT_FALSE(wanted.spec.options.contains("MemorySwap") || wanted.spec.options.contains("OomKillDisable"));
  EXPECT_EQ(wanted.warnings.size(), 2U);
  EXPECT_THAT(wanted_on({}, R"({"OomKillDisable":true})").warnings,
              ElementsAre(HasSubstr("OOM killer is disabled for the container, but no memory limit is set")));
}

TEST(EngineFacts, StatsHaveAllCounters) {
  ContainerRecord container;
  container.id = "c1", container.name = "web";
  Usage usage;
  usage.at.ns = 1;
  usage.throttling = {7, 3, 5000};
  usage.memory_counters = {{"cache", 1}, {"total_cache", 2}};
  usage.disk_bytes = {{8, 0, "Read", 10}};
  const Json stats = usage_to_json(container, usage, {});
  EXPECT_EQ(stats["memory_stats"]["stats"], Json::parse(R"({"cache":1,"total_cache":2})"));
  EXPECT_EQ(stats["cpu_stats"]["throttling_data"],
            Json::parse(R"({"periods":7,"throttled_periods":3,"throttled_time":5000})"));
  EXPECT_EQ(stats["blkio_stats"]["io_service_bytes_recursive"],
            Json::parse(R"([{"major":8,"minor":0,"op":"Read","value":10}])"));
  EXPECT_EQ(stats["blkio_stats"]["sectors_recursive"], Json::array());
  EXPECT_FALSE(stats.contains("networks")) << "with the node's network";
  EXPECT_EQ(usage_to_json(container, {}, {})["blkio_stats"]["io_service_bytes_recursive"], nullptr);
  EXPECT_EQ(usage_to_json(container, {}, {})["memory_stats"], Json::object());
}

Result<InterfaceSettings> interface_of(const char* endpoint) {
  return interface_settings(nlohmann::json::parse(endpoint));
}

TEST(EndpointOptions, SetTheInterface) {
  const auto settings = interface_of(R"({"DriverOpts":{"com.docker.network.endpoint.ifname":"lan0","any":"x",
      "com.docker.network.endpoint.sysctls":"net.ipv4.conf.IFNAME.log_martians=1,net.ipv6.conf.ifname.mtu=1300"},
      "LinkLocalIPs":["169.254.9.9","FE80::0009"],"GwPriority":3})");
  ASSERT_TRUE(settings) << settings.refusal().text;
  EXPECT_EQ(settings->name, "lan0");
  ASSERT_EQ(settings->sysctls.size(), 2U);
  EXPECT_EQ(settings->sysctls[1].key(), "net.ipv6.conf.IFNAME.mtu");
  EXPECT_EQ(settings->sysctls[1].value(), "1300");
  EXPECT_THAT(settings->addresses, ElementsAre("169.254.9.9/16", "fe80::9/64"));
  EXPECT_EQ(settings->gateway_priority, 3);
}

TEST(EndpointOptions, ThatCannotBeSetAreRefused) {
  for (const char* sysctl : {"net.ipv4.conf.eth0.log_martians=1", "kernel.x.y.IFNAME.z=1", "net.ipv4.conf.IFNAME.x",
                             "net.ipv4.conf.IFNAME.../x=1"}) {
    const std::string endpoint =
        R"({"DriverOpts":{"com.docker.network.endpoint.sysctls":")" + std::string{sysctl} + R"("}})";
    const auto settings = interface_of(endpoint.c_str());
    ASSERT_FALSE(settings) << sysctl;
    EXPECT_THAT(settings.refusal().text, HasSubstr("unrecognised network interface sysctl '" + std::string{sysctl}));
  }
  EXPECT_FALSE(interface_of(R"({"DriverOpts":{"com.docker.network.endpoint.ifname":"a/b"}})"));
  EXPECT_FALSE(interface_of(R"({"DriverOpts":{"com.docker.network.endpoint.ifname":"sixteen-letters-"}})"));
  EXPECT_FALSE(interface_of(R"({"LinkLocalIPs":["169.254.1"]})"));
}

TEST(EndpointOptions, AreStoredWithTheContainerAndShown) {
  ApiWorld world;
  const auto made =
      world.ask("POST", "/containers/create?name=tool", R"({"Image":"bb:1","HostConfig":{"NetworkMode":"shop"},
      "NetworkingConfig":{"EndpointsConfig":{"shop":{"DriverOpts":{"any":"x"},
                                                     "IPAMConfig":{"LinkLocalIPs":["169.254.9.9"]}}}}})");
  ASSERT_EQ(made.status, 201) << made.body;
  const auto shown = world.ask("GET", "/containers/tool/json").json();
  const auto& endpoint = shown["NetworkSettings"]["Networks"]["shop"];
  EXPECT_EQ(endpoint["DriverOpts"], nlohmann::json::parse(R"({"any":"x"})"));
  EXPECT_EQ(endpoint["IPAMConfig"]["LinkLocalIPs"], nlohmann::json{"169.254.9.9"});
  EXPECT_FALSE(shown["HostConfig"].contains("Endpoints"));
}

TEST(EndpointOptions, TwoInterfacesCannotHaveOneName) {
  StandaloneSpec task;
  for (const char* network : {"a", "b"}) {
    task.common.add_networks()->set_network_id(network);
    set_endpoint_options(task, network, {{"DriverOpts", {{"com.docker.network.endpoint.ifname", "lan0"}}}});
  }
  EXPECT_FALSE(check_endpoint_options(task));
  set_endpoint_options(task, "b", {});
  EXPECT_TRUE(check_endpoint_options(task));
}

}  // namespace
}  // namespace skein
