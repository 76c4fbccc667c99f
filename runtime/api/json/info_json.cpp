#include "runtime/api/json/info_json.h"

#include <algorithm>

#include "runtime/api/api_version.h"
#include "runtime/api/json/cluster_json.h"
#include "runtime/api/json/service_spec_json.h"
#include "runtime/containers/runtime_names.h"

namespace skein {
namespace {

constexpr const char* kIndexServer = "https://index.docker.io/v1/";
constexpr const char* kTwoManagers =
    "WARNING: Running Swarm in a two-manager configuration. This configuration provides\n"
    "         no fault tolerance, and poses a high risk to lose control over the cluster.\n"
    "         Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the\n"
    "         Swarm for fault-tolerance.";

// `docker version` has Go's name for the processor, and `docker info` the kernel's.
std::string go_architecture(const std::string& machine) {
  if (machine == "x86_64") return "amd64";
  return machine == "aarch64" ? "arm64" : machine;
}

struct ClusterFacts {
  ClusterPtr cluster;
  std::vector<NodePtr> nodes;
};

void put_managers(Json& out, const LocalState& state, const ClusterFacts& facts) {
  Json managers = Json::array();
  for (const LocalState::Manager& each : state.remote_managers)
    managers.push_back(Json{{"NodeID", each.node_id}, {"Addr", each.addr}});
  if (managers.empty())
    for (const NodePtr& node : facts.nodes)
      if (node->has_manager()) managers.push_back(Json{{"NodeID", node->id()}, {"Addr", node->manager().addr()}});
  out["RemoteManagers"] = managers.empty() ? Json(nullptr) : managers;
}

void put_cluster(Json& out, const ClusterFacts& facts) {
  if (!facts.cluster) return;
  const auto managers =
      std::count_if(facts.nodes.begin(), facts.nodes.end(), [](const NodePtr& node) { return node->has_manager(); });
  out["Nodes"] = facts.nodes.size();
  out["Managers"] = managers;
  if (managers == 2) out["Warnings"] = Json::array({kTwoManagers});
  out["Cluster"] = cluster_to_json(*facts.cluster);
}

Json swarm_json(const ApiContext& context) {
  LocalState state = context.node.state();
  const auto gateway = context.gateway();
  if (gateway && state.error.empty())
    if (auto fresh = gateway->barrier(); !fresh)
      state.error = as_rpc_error(fresh.refusal().code, fresh.refusal().text).text;
  ClusterFacts facts;
  // Without a leader the View may be old: Docker then shows no numbers, only the reason.
  if (gateway && state.error.empty())
    facts = read(*gateway, [](const View& view) { return ClusterFacts{view.joined_cluster(), view.nodes()}; });
  Json out{{"NodeID", state.node_id},
           {"NodeAddr", state.node_addr},
           {"LocalNodeState", name_of(state.kind)},
           {"ControlAvailable", gateway != nullptr},
           {"Error", state.error}};
  put_managers(out, state, facts);
  put_cluster(out, facts);
  for (const NodeWarning& warning : state.warnings) out["Warnings"].push_back("WARNING: " + warning.text());
  return out;
}

Json registry_config(const HostFacts& facts) {
  Json cidrs = Json::array(), mirrors = Json::array();
  for (const std::string& mirror : facts.registry_mirrors) mirrors.push_back(mirror + "/");
  Json indexes{{"docker.io", {{"Name", "docker.io"}, {"Mirrors", mirrors}, {"Secure", true}, {"Official", true}}}};
  for (const std::string& each : facts.insecure_registries) {
    if (each.find('/') != std::string::npos)
      cidrs.push_back(each);
    else
      indexes[each] = Json{{"Name", each}, {"Mirrors", Json::array()}, {"Secure", false}, {"Official", false}};
  }
  return Json{{"InsecureRegistryCIDRs", std::move(cidrs)},
              {"IndexConfigs", std::move(indexes)},
              {"Mirrors", std::move(mirrors)}};
}

void put_containers(Json& out, const ApiContext& context) {
  const std::vector<ContainerRecord> containers = context.containers.list();
  const auto paused = std::count_if(containers.begin(), containers.end(), [](const auto& c) { return c.paused; });
  const auto running =
      std::count_if(containers.begin(), containers.end(), [](const auto& c) { return c.running && !c.paused; });
  out["Containers"] = containers.size();
  out["ContainersRunning"] = running;
  out["ContainersPaused"] = paused;
  out["ContainersStopped"] = static_cast<std::ptrdiff_t>(containers.size()) - running - paused;
  out["Images"] = context.images.count();
}

void put_engine(Json& out, const HostFacts& facts) {
  out["Driver"] = "overlay2";
  out["DriverStatus"] = Json::array({Json::array({"Backing Filesystem", facts.file_system})});
  out["Plugins"] =
      Json{{"Volume", facts.volume_drivers},
           {"Network", facts.network_drivers},
           {"Authorization", facts.authorization_plugins.empty() ? Json(nullptr) : Json(facts.authorization_plugins)},
           {"Log", facts.log_drivers}};
  out["LoggingDriver"] = facts.default_log_driver;
  out["CgroupDriver"] = facts.cgroup_driver;
  out["CgroupVersion"] = facts.cgroup_version;
  out["DockerRootDir"] = facts.data_root;
  out["Debug"] = facts.debug;
  out["ExperimentalBuild"] = false;
  out["ServerVersion"] = facts.engine_version;
  out["IndexServerAddress"] = kIndexServer;
  out["RegistryConfig"] = registry_config(facts);
  out["HttpProxy"] = facts.http_proxy;
  out["HttpsProxy"] = facts.https_proxy;
  out["NoProxy"] = facts.no_proxy;
  out["LiveRestoreEnabled"] = true;  // containers outlive the daemon
}

void put_cgroups(Json& out, const CgroupSupport& has) {
  for (const auto& [name, there] : {std::pair{"MemoryLimit", has.memory},
                                    {"SwapLimit", has.swap},
                                    {"CpuCfsPeriod", has.cpu_quota},
                                    {"CpuCfsQuota", has.cpu_quota},
                                    {"CPUShares", has.cpu_shares},
                                    {"CPUSet", has.cpuset},
                                    {"PidsLimit", has.pids},
                                    {"OomKillDisable", has.oom_kill_disable}})
    out[name] = there;
  put(out, "KernelMemory", has.kernel_memory);
  put(out, "KernelMemoryTCP", has.kernel_memory_tcp);
}

void put_machine(Json& out, const HostFacts& facts) {
  put_cgroups(out, facts.cgroups);
  out["IPv4Forwarding"] = facts.ipv4_forwarding;
  out["BridgeNfIptables"] = facts.bridge_filters_ipv4;
  out["BridgeNfIp6tables"] = facts.bridge_filters_ipv6;
  out["NCPU"] = facts.cpus;
  out["MemTotal"] = facts.memory_bytes;
  out["KernelVersion"] = facts.kernel;
  out["OperatingSystem"] = facts.operating_system;
  out["OSVersion"] = facts.os_version;
  out["OSType"] = "linux";
  out["Architecture"] = facts.architecture;
  out["Labels"] = facts.labels;
  out["GenericResources"] = nullptr;
  if (facts.generic_resources.empty()) return;
  const google::protobuf::RepeatedPtrField<GenericResource> resources{facts.generic_resources.begin(),
                                                                      facts.generic_resources.end()};
  out["GenericResources"] = generic_resources_to_json(resources);
}

// Clients warn if the two differ.
Json commit_json(const std::string& id) { return Json{{"ID", id}, {"Expected", id}}; }

void put_runtimes(Json& out, const HostFacts& facts) {
  for (const std::string_view name : kRuntimeNames)
    out["Runtimes"][std::string{name}] = Json{{"path", kRuntimeProgram}};
  out["DefaultRuntime"] = kDefaultRuntime;
  out["InitBinary"] = "docker-init";
  for (const auto& [docker, ours] : {std::pair{"ContainerdCommit", "conmon"}, std::pair{"RuncCommit", "crun"}})
    for (const ComponentFact& each : facts.components)  // the client names Docker's programs, whatever does their work
      if (each.name == ours) out[docker] = commit_json("none (" + each.name + " " + each.version + ")");
  out["InitCommit"] = commit_json("");
  out["Isolation"] = "";  // for Windows
  out["CDISpecDirs"] = Json::array();
  out["SecurityOptions"] = facts.security_options;
  out["Warnings"] = facts.warnings;
}

}  // namespace

std::string_view name_of(LocalState::Kind kind) {
  switch (kind) {
    case LocalState::Kind::inactive:
      return "inactive";
    case LocalState::Kind::pending:
      return "pending";
    case LocalState::Kind::active:
      return "active";
    case LocalState::Kind::error:
      return "error";
    case LocalState::Kind::locked:
      return "locked";
  }
  return "error";
}

Json info_json(const ApiContext& context) {
  const HostFacts facts = context.node.facts();
  Json out{{"ID", facts.id}, {"Name", facts.hostname}};
  put_containers(out, context);
  put_engine(out, facts);
  put_machine(out, facts);
  put_runtimes(out, facts);
  out["SystemTime"] = rfc3339(context.clock.now());
  out["Swarm"] = swarm_json(context);
  for (const Json& warning : out["Swarm"].value("Warnings", Json::array())) out["Warnings"].push_back(warning);
  return out;
}

Json version_json(const ApiContext& context) {
  const HostFacts facts = context.node.facts();
  Json details{{"ApiVersion", kApiVersionText},
               {"Arch", go_architecture(facts.architecture)},
               {"BuildTime", facts.build_time},
               {"Experimental", "false"},
               {"GitCommit", facts.git_commit},
               {"GoVersion", "none (C++23)"},
               {"KernelVersion", facts.kernel},
               {"MinAPIVersion", kApiVersionMinText},
               {"Os", "linux"}};
  Json components = Json::array();
  components.push_back(Json{{"Name", "Engine"}, {"Version", facts.engine_version}, {"Details", details}});
  for (const ComponentFact& each : facts.components)
    components.push_back(
        Json{{"Name", each.name}, {"Version", each.version}, {"Details", {{"GitCommit", each.git_commit}}}});
  Json out{{"Platform", {{"Name", "Skein"}}}, {"Components", std::move(components)}, {"Version", facts.engine_version}};
  for (const char* key :
       {"ApiVersion", "MinAPIVersion", "GitCommit", "GoVersion", "Os", "Arch", "KernelVersion", "BuildTime"})
    out[key] = details[key];
  return out;
}

}  // namespace skein
