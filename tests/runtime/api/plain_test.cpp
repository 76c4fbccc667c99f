// What `docker run` sends becomes a container of this node alone, or is refused by name.
#include <gtest/gtest.h>

#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/containers/standalone_ports.h"
#include "runtime/containers/oci/run_options.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

Result<StandaloneSpec> read_plain(const char* host_config) {
  const auto body = nlohmann::json::parse(std::string{R"({"Image":"bb:1","Cmd":["sh"],"ExposedPorts":{"53/udp":{}},)"} +
                                          R"("Volumes":{"/cache":{}},"HostConfig":)" + host_config + "}");
  ReadFault fault;
  StandaloneWanted wanted = standalone_from_json(JsonReader{body, "ContainerConfig", fault});
  if (auto fine = fault.result(); !fine) return fine.refusal();
  settle_ports(wanted);
  return std::move(wanted.spec);
}

std::string refused(const char* host_config) {
  const auto task = read_plain(host_config);
  return task ? "" : task.refusal().text;
}

TEST(StandaloneContainer, BadRestartPoliciesAreRefusedInDockersWords) {
  EXPECT_THAT(refused(R"({"RestartPolicy":{"Name":"sometimes"}})"), testing::HasSubstr("unknown policy 'sometimes'"));
  EXPECT_THAT(refused(R"({"RestartPolicy":{"Name":"always","MaximumRetryCount":3}})"),
              testing::EndsWith("invalid restart policy: maximum retry count can only be used with 'on-failure'"));
  EXPECT_THAT(refused(R"({"RestartPolicy":{"Name":"always"},"AutoRemove":true})"),
              testing::EndsWith("can't create 'AutoRemove' container with restart policy"));
  EXPECT_EQ(refused(R"({"RestartPolicy":{"Name":"on-failure","MaximumRetryCount":3}})"), "");
}

TEST(StandaloneContainer, IsReadFromWhatRunSends) {
  const auto task = read_plain(R"({"AutoRemove":true,"NetworkMode":"bridge","RestartPolicy":{"Name":"no"},
      "Binds":["/a:/b:ro","data:/c"],"Memory":8388608,"ExtraHosts":["db:10.0.0.9"],"PublishAllPorts":true,
      "PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8080"}]}})");
  ASSERT_TRUE(task) << task.refusal().text;
  const ContainerSpec& spec = task->common.spec().container();
  EXPECT_TRUE(task->auto_remove);
  EXPECT_EQ(spec.hosts(0), "10.0.0.9 db");
  ASSERT_EQ(spec.mounts_size(), 3);
  EXPECT_EQ(spec.mounts(0).type(), Mount::BIND);
  EXPECT_TRUE(spec.mounts(0).read_only());
  EXPECT_EQ(spec.mounts(0).target(), "/b");
  EXPECT_EQ(spec.mounts(1).source(), "data");
  EXPECT_EQ(spec.mounts(1).type(), Mount::VOLUME);
  EXPECT_EQ(spec.mounts(2).target(), "/cache");
  ASSERT_EQ(task->common.endpoint().ports_size(), 2);
  EXPECT_EQ(task->common.endpoint().ports(0).published_port(), 8080U);
  EXPECT_EQ(task->common.endpoint().ports(1).protocol(), PortConfig::UDP);
  EXPECT_EQ(task->common.endpoint().ports(1).published_port(), 0U);
  EXPECT_EQ(task->common.spec().resources().limits().memory_bytes(), 8388608);
}

TEST(StandaloneContainer, WhatHasNoMeaningHereIsRefusedByName) {
  EXPECT_NE(refused(R"({"RestartPolicy":{"Name":"often"}})").find("unknown policy 'often'"), std::string::npos);
  EXPECT_NE(refused(R"({"StorageOpt":{"size":"1G"}})").find("StorageOpt"), std::string::npos);
  EXPECT_NE(refused(R"({"DeviceRequests":[{"Count":-1}]})").find("DeviceRequests"), std::string::npos);
  EXPECT_NE(refused(R"({"PortBindings":{"80/sctp":[{"HostIp":"::1"}]}})").find("only on IPv4"), std::string::npos);
  EXPECT_NE(refused(R"({"PortBindings":{"80/tcp":[{"HostIp":"fe80::1"}]}})").find("link-local"), std::string::npos);
  EXPECT_NE(refused(R"({"PortBindings":{"80/tcp":[{"HostIp":"1.2.3.400"}]}})").find("invalid HostIp"),
            std::string::npos);
  EXPECT_NE(refused(R"({"Binds":["nonsense"]})").find("invalid volume specification"), std::string::npos);
  EXPECT_NE(refused(R"({"CpuCount":2})").find("CpuCount"), std::string::npos);
  EXPECT_EQ(
      refused(R"({"CpuShares":0,"VolumeDriver":"","Devices":[],"Links":null,"PidMode":"","NetworkMode":"default"})"),
      "");
}

TEST(StandaloneContainer, PortsAreOnTheAddressThatWasTyped) {
  const auto address = [](const std::string& typed) {
    const auto task = read_plain((R"({"PortBindings":{"80/tcp":[{"HostIp":")" + typed + R"("}]}})").c_str());
    return task ? task->common.endpoint().ports(0).host_ip() : task.refusal().text;
  };
  for (const char* typed : {"", "0.0.0.0", "127.0.0.1", "::", "::1"}) EXPECT_EQ(address(typed), typed);
  EXPECT_EQ(address("FD00:0:0::0005"), "fd00::5");
  EXPECT_EQ(address("::ffff:10.0.0.1"), "10.0.0.1");
}

TEST(StandaloneContainer, ShortFormsOfMountsHaveTheirOptions) {
  const auto task = read_plain(R"({"Binds":["/a:/b:ro,rslave,z"],"Tmpfs":{"/t":"rw,noexec,size=64k,mode=1770"},
      "LogConfig":{"Type":"","Config":{"max-size":"1m"}}})");
  ASSERT_TRUE(task) << task.refusal().text;
  const ContainerSpec& spec = task->common.spec().container();
  EXPECT_TRUE(spec.mounts(0).read_only());
  EXPECT_EQ(spec.mounts(0).propagation(), "rslave");
  EXPECT_EQ(spec.mounts(1).tmpfs_size_bytes(), 64 << 10);
  EXPECT_EQ(spec.mounts(1).tmpfs_mode(), 01770U);
  EXPECT_EQ(task->common.spec().log_driver().options(0).value(), "1m") << "of whatever driver is the node's";
  EXPECT_NE(refused(R"({"Binds":["/a:/b:r0"]})").find("invalid mode: r0"), std::string::npos);
  EXPECT_NE(refused(R"({"Tmpfs":{"/t":"exce"}})").find("tmpfs option \"exce\""), std::string::npos);
}

TEST(StandaloneContainer, KeepsForTheRuntimeWhatWasAskedFor) {
  const auto task = read_plain(R"({"CpuShares":512,"Privileged":false,"PidMode":"host","MemorySwappiness":-1,
      "Devices":[{"PathOnHost":"/dev/x","PathInContainer":"","CgroupPermissions":""}],"ConsoleSize":[0,0]})");
  ASSERT_TRUE(task) << task.refusal().text;
  EXPECT_EQ(task->options, nlohmann::json::parse(R"({"CpuShares":512,"PidMode":"host","ExposedPorts":{"53/udp":{}},
      "Devices":[{"PathOnHost":"/dev/x","PathInContainer":"/dev/x","CgroupPermissions":"rwm"}],
      "NetworkMode":"default","Volumes":{"/cache":{}}})"));
}

TEST(StandaloneContainer, LimitsAreCheckedAsDockerDoes) {
  EXPECT_EQ(refused(R"({"Memory":4096})"), "Minimum memory limit allowed is 6MB");
  EXPECT_EQ(refused(R"({"Memory":8388608,"MemorySwap":7340032})"),
            "Minimum memoryswap limit should be larger than memory limit, see usage");
  EXPECT_EQ(refused(R"({"NanoCpus":1,"CpuPeriod":5000})"),
            "Conflicting options: Nano CPUs and CPU Period or CPU Quota cannot both be set");
  EXPECT_EQ(refused(R"({"DeviceCgroupRules":["c 1:x r"]})"), "invalid device cgroup rule format: 'c 1:x r'");
}

TEST(StandaloneContainer, WhatCannotGoTogetherIsRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"NetworkMode":"container:db"})", "port exposing and the container type network mode"},
      {R"({"NetworkMode":"container:db","Dns":["1.1.1.1"]})", "dns and the network mode"},
      {R"({"NetworkMode":"host","Links":["db"]})", "host type networking can't be used with links"},
      {R"({"Binds":["/a:/"]})", "'/a:/': invalid mount config for type \"bind\": invalid specification: destination"},
      {R"({"Binds":["a:/b:rslave"]})", "type \"volume\": field BindOptions must not be specified"},
      {R"({"Binds":["/a:/b:nocopy"]})", "type \"bind\": field VolumeOptions must not be specified"},
      {R"({"Mounts":[{"Type":"tmpfs","Source":"a","Target":"/b"}]})", "field Source must not be specified"},
      {R"({"Tmpfs":{"b":""}})", "'b' mount path must be absolute"},
      {R"({"OomScoreAdj":1001})", "range for oom score adj is [-1000, 1000]"},
      {R"({"IpcMode":"mine"})", "invalid IPC mode: mine"},
      {R"({"PidMode":"container"})", "invalid PID mode: container"},
      {R"({"Annotations":{"":"a"}})", "the empty string is not permitted as an annotation key"},
      {R"({"PortBindings":{"80/tcp":[{"HostPort":"82-80"}]}})", "invalid port specification: \"82-80\""}};
  for (const auto& [options, why] : cases) EXPECT_NE(refused(options).find(why), std::string::npos) << refused(options);
}

// Newer clients name the default network so, and put --mac-address there.
TEST(StandaloneContainer, TheDefaultNetworkHasItsSettings) {
  const auto body = nlohmann::json::parse(R"({"Image":"bb:1","HostConfig":{"NetworkMode":"default"},
      "NetworkingConfig":{"EndpointsConfig":{"default":{"MacAddress":"02:00:00:00:00:07"}}}})");
  ReadFault fault;
  const StandaloneWanted wanted = standalone_from_json(JsonReader{body, "ContainerConfig", fault});
  ASSERT_EQ(wanted.spec.common.networks_size(), 1);
  EXPECT_EQ(wanted.spec.common.networks(0).mac(), "02:00:00:00:00:07");
}

TEST(StandaloneContainer, APortIsChosenFromARange) {
  const auto task = read_plain(R"({"PortBindings":{"80/tcp":[{"HostPort":"8000-8002"}]}})");
  ASSERT_TRUE(task) << task.refusal().text;
  EXPECT_EQ(task->common.endpoint().ports(0).published_port(), 0U);
  EXPECT_EQ(task->common.endpoint().ports(0).name(), "8000-8002");
}

// `docker run --volumes-from`, `-P` and `--link`.
TEST(StandaloneContainer, TakesFromItsImageAndFromOthers) {
  ApiWorld world;
  world.images.images[0].config.exposed_ports = {"80/tcp"};
  ContainerRecord db = container_of(kTask1, 1, 1);
  db.name = "db";
  Mount& data = db.mounts.emplace_back();
  data.set_type(Mount::VOLUME), data.set_source("data"), data.set_target("/data");
  world.containers.containers = {db};
  const auto made = world.ask("POST", "/containers/create?name=backup", R"({"Image":"bb:1","Volumes":{"/data":{}},
      "HostConfig":{"VolumesFrom":["db:ro"],"PublishAllPorts":true}})");
  ASSERT_EQ(made.status, 201) << made.body;
  const AssignedTask& task = *world.containers.containers.back().task;
  ASSERT_EQ(task.spec().container().mounts_size(), 1);
  EXPECT_EQ(task.spec().container().mounts(0).source(), "data");
  EXPECT_TRUE(task.spec().container().mounts(0).read_only());
  EXPECT_EQ(task.endpoint().ports(0).target_port(), 80U);
  const auto linked = [&](const std::string& host) {
    return world.ask("POST", "/containers/create", R"({"Image":"bb:1","HostConfig":{)" + host + "}}");
  };
  EXPECT_EQ(linked(R"("Links":["db"],"NetworkMode":"back")").status, 201);
  EXPECT_EQ(linked(R"("Links":["db:store"])").status, 201);
  EXPECT_EQ(typed_links(&world.plain.created.back()), nlohmann::json{"db:store"});
  EXPECT_EQ(linked(R"("Links":["nosuch"])").status, 400);
  EXPECT_EQ(linked(R"("PidMode":"container:nosuch")").message(), "No such container: nosuch");
}

TEST(StandaloneContainer, LivesByItsRoutes) {
  ApiWorld world;
  Image image;
  image.id = "sha256:" + std::string(64, 'a');
  image.tags = {"bb:1"};
  world.images.images = {image};
  EXPECT_EQ(world.ask("POST", "/containers/create", R"({"Image":"nosuch"})").status, 404);
  EXPECT_EQ(world.ask("POST", "/containers/create?name=a%20b", R"({"Image":"bb:1"})").status, 400);
  world.images.images[0].os = "linux", world.images.images[0].architecture = "amd64";
  for (const char* other : {"linux/arm64", "linux/amd64x", "arm64"})
    EXPECT_EQ(world.ask("POST", std::string{"/containers/create?platform="} + other, R"({"Image":"bb:1"})").status,
              404);
  for (const char* env : {"", "=", "=foo"})
    EXPECT_EQ(
        world.ask("POST", "/containers/create", R"({"Image":"bb:1","Env":[")" + std::string{env} + "\"]}").message(),
        "invalid environment variable: " + std::string{env});
  const auto made = world.ask("POST", "/containers/create?name=tool", R"({"Image":"bb:1"})");
  ASSERT_EQ(made.status, 201) << made.body;
  const std::string path = "/containers/" + made.json()["Id"].get<std::string>();
  EXPECT_EQ(world.ask("POST", path + "/start").status, 204);
  EXPECT_EQ(world.ask("POST", path + "/start").status, 304);
  EXPECT_EQ(world.ask("GET", path + "/json").json()["Config"]["Labels"], nlohmann::json::object());
  EXPECT_EQ(world.ask("POST", path + "/wait?condition=next-exit").json()["StatusCode"], 3);
  EXPECT_EQ(world.ask("DELETE", path).status, 409) << "it runs";
  world.live.on_stop = [&](const std::string&) { world.containers.containers.back().running = false; };
  EXPECT_EQ(world.ask("POST", path + "/stop?t=soon").status, 400);
  EXPECT_EQ(world.ask("POST", path + "/stop?signal=NOPE").message(), "invalid signal: NOPE");
  EXPECT_EQ(world.ask("POST", path + "/stop").status, 204);
  EXPECT_EQ(world.ask("POST", path + "/stop").status, 304);
  EXPECT_EQ(world.ask("POST", path + "/restart").status, 204) << "one that has ended is started";
  EXPECT_EQ(world.ask("POST", path + "/restart?t=-1&signal=QUIT").status, 204);
  ASSERT_EQ(world.live.stops.size(), 2U);
  EXPECT_EQ(world.live.stops[0].signal, 0) << "the container's own";
  EXPECT_EQ(world.live.stops[0].grace_ms, 10'000);
  EXPECT_EQ(world.live.stops[1].signal, 3);
  EXPECT_EQ(world.live.stops[1].grace_ms, -1000);
  EXPECT_EQ(world.ask("DELETE", path + "?force=1").status, 204);
  EXPECT_EQ(world.ask("GET", path + "/json").status, 404);
}

TEST(StandaloneContainer, IsInspectedAsDockerShowsIt) {
  ApiWorld world;
  const auto made = world.ask("POST", "/containers/create?name=web", R"({"Image":"bb:1","Volumes":{"/cache":{}},
      "HostConfig":{"Tmpfs":{"/t":""},"Mounts":[{"Type":"volume","Target":"/data"}],"Annotations":{"a":"b"},
        "SecurityOpt":["seccomp=unconfined"]},
      "NetworkingConfig":{"EndpointsConfig":{"bridge":{"MacAddress":"02:00:00:00:00:07"}}}})");
  ASSERT_EQ(made.status, 201) << made.body;
  const auto shown = world.ask("GET", "/containers/web/json").json();
  EXPECT_EQ(shown["Config"]["Volumes"], nlohmann::json::parse(R"({"/cache":{}})"));
  EXPECT_EQ(shown["Config"]["MacAddress"], "02:00:00:00:00:07");
  EXPECT_EQ(shown["HostConfig"]["Mounts"], nlohmann::json::parse(R"([{"Type":"volume","Target":"/data"}])"));
  EXPECT_EQ(shown["HostConfig"]["SecurityOpt"], nlohmann::json{"seccomp=unconfined"});
  for (const auto& mount : shown["Mounts"]) EXPECT_NE(mount["Type"], "tmpfs");
  const auto host = [&](const char* version) {
    return world.ask("GET", std::string{version} + "/containers/json?all=1").json()[0]["HostConfig"];
  };
  EXPECT_EQ(host("/v1.46")["Annotations"]["a"], "b");
  EXPECT_FALSE(host("/v1.45").contains("Annotations"));
}

TEST(StandaloneContainer, LinksAreShownWithBothNames) {
  ApiWorld world;
  ASSERT_EQ(world.ask("POST", "/containers/create?name=db", R"({"Image":"bb:1"})").status, 201);
  const char* const body = R"({"Image":"bb:1","HostConfig":{"Links":["db:store"]}})";
  ASSERT_EQ(world.ask("POST", "/containers/create?name=web", body).status, 201);
  EXPECT_EQ(world.ask("GET", "/containers/web/json").json()["HostConfig"]["Links"], nlohmann::json{"/db:/web/store"});
}

// API 1.40 and 1.44 changed what is meant by leaving something out.
TEST(StandaloneContainer, OlderClientsMeanWhatTheyDid) {
  ApiWorld world;
  const auto options = [&](const std::string& version) {
    const auto made = world.ask("POST", version + "/containers/create", R"({"Image":"bb:1","HostConfig":{
        "Binds":["/a:/b:ro","/c:/d"]}})");
    EXPECT_EQ(made.status, 201) << made.body;
    return world.plain.created.back().options;
  };
  EXPECT_EQ(options("/v1.39")["IpcMode"], "shareable");
  EXPECT_FALSE(options("/v1.40").contains("IpcMode"));
  EXPECT_EQ(options("/v1.43")["ReadOnlyNonRecursive"], nlohmann::json{"/b"});
  EXPECT_FALSE(options("/v1.44").contains("ReadOnlyNonRecursive"));
}

TEST(StandaloneContainer, ItsLimitsCanBeLifted) {
  ApiWorld world;
  ASSERT_EQ(world
                .ask("POST", "/containers/create?name=web", R"({"Image":"bb:1","HostConfig":{"PidsLimit":32,
      "AutoRemove":true}})")
                .status,
            201);
  const auto limit = [&](const std::string& version, const char* body) {
    EXPECT_EQ(world.ask("POST", version + "/containers/web/update", body).status, 200);
    return world.ask("GET", "/containers/web/json").json()["HostConfig"]["PidsLimit"];
  };
  EXPECT_EQ(limit("/v1.39", R"({"PidsLimit":16})"), 32) << "unknown to that version";
  EXPECT_EQ(limit("", R"({"PidsLimit":16})"), 16);
  EXPECT_EQ(limit("", R"({"CpuShares":7})"), 16);
  EXPECT_EQ(limit("", R"({"PidsLimit":-1})"), 0);
  const auto restart = world.ask("POST", "/containers/web/update", R"({"RestartPolicy":{"Name":"always"}})");
  EXPECT_NE(restart.message().find("Restart policy cannot be updated because AutoRemove is enabled"),
            std::string::npos);
}

// Until its first start it has the network's name as it was typed.
TEST(StandaloneContainer, LeavesANetworkThatItHasByName) {
  ApiWorld world;
  world.found_swarm();
  Event back = event_about("networkidnetworkidnetwor1");
  back.mutable_network_created()->mutable_spec()->set_name("back");
  back.mutable_network_created()->mutable_spec()->set_driver("overlay");
  world.gateway->append(back);
  const char* const body = R"({"Image":"bb:1","HostConfig":{"NetworkMode":"back"}})";
  ASSERT_EQ(world.ask("POST", "/containers/create?name=web", body).status, 201);
  const auto left = world.ask("POST", "/networks/back/disconnect", R"({"Container":"web"})");
  EXPECT_EQ(left.status, 200) << left.body;
}

}  // namespace
}  // namespace skein
