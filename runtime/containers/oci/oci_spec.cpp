#include "runtime/containers/oci/oci_spec.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "runtime/containers/oci/capabilities.h"
#include "runtime/containers/oci/masked_paths.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

using nlohmann::json;

constexpr std::int64_t kCpuPeriodUs = 100'000;

json resources(const ContainerFacts& facts) {
  json out = oci_limits(facts.task, facts.swap_accounting);
  // crun adds rules for mknod, and for the default devices of the OCI specification.
  out["devices"] = json::array({{{"allow", false}, {"access", "rwm"}}});
  return out;
}

json rlimits(const ContainerFacts& facts) {
  json out = json::array();
  const auto add = [&](const Ulimit& limit) {
    const std::string type = "RLIMIT_" + upper_case(limit.name());
    const auto value = [](std::int64_t v) { return v < 0 ? ~std::uint64_t{0} : static_cast<std::uint64_t>(v); };
    const json entry = {{"type", type}, {"soft", value(limit.soft())}, {"hard", value(limit.hard())}};
    const auto same = std::find_if(out.begin(), out.end(), [&](const json& each) { return each["type"] == type; });
    if (same == out.end())
      out.push_back(entry);
    else
      *same = entry;
  };
  for (const auto& limit : facts.defaults.ulimits) add(limit);
  for (const auto& limit : facts.task.spec().container().ulimits()) add(limit);
  return out;
}

json process(const ContainerFacts& facts, const std::vector<std::string>& capabilities) {
  const auto& spec = facts.task.spec().container();
  json user = {{"uid", facts.user.uid}, {"gid", facts.user.gid}};
  if (!facts.user.additional_gids.empty()) user["additionalGids"] = facts.user.additional_gids;
  json out = {{"terminal", spec.tty()},
              {"user", user},
              {"args", facts.process.argv},
              {"env", facts.process.env},
              {"cwd", facts.process.working_dir},
              {"capabilities", {{"bounding", capabilities}, {"effective", capabilities}, {"permitted", capabilities}}},
              {"rlimits", rlimits(facts)},
              {"noNewPrivileges", spec.privileges().no_new_privileges() || facts.defaults.no_new_privileges}};
  out["oomScoreAdj"] = spec.oom_score_adj();  // also 0: the process would inherit the daemon's
  if (!facts.apparmor_profile.empty()) out["apparmorProfile"] = facts.apparmor_profile;
  return out;
}

json namespaces(const ContainerFacts& facts) {
  json out = json::array({{{"type", "pid"}}, {{"type", "ipc"}}, {{"type", "uts"}}, {{"type", "mount"}}});
  if (!facts.netns_path.empty()) out.push_back({{"type", "network"}, {"path", facts.netns_path}});
  if (facts.private_cgroups) out.push_back({{"type", "cgroup"}});
  return out;
}

json sysctls(const ContainerFacts& facts) {
  json out = json::object();
  if (!facts.netns_path.empty() && network_owner(facts.task).empty()) {
    out["net.ipv4.ip_unprivileged_port_start"] = "0";
    out["net.ipv4.ping_group_range"] = "0 2147483647";
  }
  for (const auto& sysctl : facts.task.spec().container().sysctls()) out[sysctl.key()] = sysctl.value();
  return out;
}

// The widest that a mount asks for: the runtime first gives it to all of the host's mounts, and only then binds.
const char* root_propagation(const std::vector<OciMount>& mounts) {
  const char* widest = "rprivate";
  for (const auto& mount : mounts) {
    for (const auto& option : mount.options) {
      if (option == "shared" || option == "rshared") return "shared";
      if (option == "slave" || option == "rslave") widest = "rslave";
    }
  }
  return widest;
}

json linux_part(const ContainerFacts& facts) {
  json out = {{"resources", resources(facts)},
              {"cgroupsPath", facts.cgroups_path},
              {"namespaces", namespaces(facts)},
              {"rootfsPropagation", root_propagation(facts.mounts)}};
  if (auto set = sysctls(facts); !set.empty()) out["sysctl"] = std::move(set);
  out["maskedPaths"] = masked_paths();
  out["readonlyPaths"] = kReadOnlyPaths;
  return out;
}

json mounts_part(const std::vector<OciMount>& mounts) {
  json out = json::array();
  for (const auto& mount : mounts) {
    out.emplace_back(json::object_t{{"destination", mount.destination},
                                    {"type", mount.type},
                                    {"source", mount.source},
                                    {"options", mount.options}});
  }
  return out;
}

}  // namespace

json oci_limits(const AssignedTask& task, bool swap_accounting) {
  const auto& limits = task.spec().resources().limits();
  json out = json::object();
  if (limits.nano_cpus() > 0) {
    const auto quota = std::max<std::int64_t>(limits.nano_cpus() * kCpuPeriodUs / 1'000'000'000, 1000);
    out["cpu"] = {{"quota", quota}, {"period", kCpuPeriodUs}};
  }
  if (limits.memory_bytes() > 0) {
    out["memory"]["limit"] = limits.memory_bytes();
    if (swap_accounting) out["memory"]["swap"] = 2 * limits.memory_bytes();
  }
  if (limits.pids() > 0) out["pids"] = {{"limit", limits.pids()}};
  return out;
}

Result<json> oci_spec(const ContainerFacts& facts) {
  const auto& spec = facts.task.spec().container();
  const auto capabilities = effective_capabilities({spec.cap_add().begin(), spec.cap_add().end()},
                                                   {spec.cap_drop().begin(), spec.cap_drop().end()});
  if (!capabilities) return capabilities.refusal();
  json out = {{"ociVersion", "1.0.0"},
              {"hostname", facts.process.hostname},
              {"root", {{"path", facts.root}, {"readonly", spec.read_only()}}},
              {"process", process(facts, *capabilities)},
              {"mounts", mounts_part(facts.mounts)},
              {"linux", linux_part(facts)}};
  out["linux"]["seccomp"]["defaultAction"] = "SCMP_ACT_KILL";
  for (const auto& label : facts.annotations) out["annotations"][label.key()] = label.value();
  return out;
}

}  // namespace skein
