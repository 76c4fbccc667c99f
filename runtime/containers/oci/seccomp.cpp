#include "runtime/containers/oci/seccomp.h"

#include <sys/utsname.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/containers/oci/seccomp_default.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using nlohmann::json;
using Names = std::vector<std::string>;

Names names_at(const json& object, const char* key) {
  const auto found = object.find(key);
  return found == object.end() || found->is_null() ? Names{} : found->get<Names>();
}

const json& object_at(const json& rule, const char* key) {
  static const json kEmpty = json::object();
  const auto found = rule.find(key);
  return found == rule.end() || found->is_null() ? kEmpty : *found;
}

bool has(const Names& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

struct Kernel {
  int major = 0, minor = 0;
  bool read(const std::string& text) { return std::sscanf(text.c_str(), "%d.%d", &major, &minor) == 2; }
};

bool is_at_least(const SeccompMachine& machine, const json& minimum) {
  Kernel kernel;
  return kernel.read(minimum.get<std::string>()) &&
         std::pair{machine.kernel_major, machine.kernel_minor} >= std::pair{kernel.major, kernel.minor};
}

bool is_excluded(const json& rule, const Names& capabilities, const SeccompMachine& machine) {
  const json& excludes = object_at(rule, "excludes");
  const Names caps = names_at(excludes, "caps");
  return has(names_at(excludes, "arches"), machine.name) ||
         std::any_of(caps.begin(), caps.end(), [&](const auto& cap) { return has(capabilities, cap); }) ||
         (excludes.contains("minKernel") && is_at_least(machine, excludes["minKernel"]));
}

bool is_included(const json& rule, const Names& capabilities, const SeccompMachine& machine) {
  const json& includes = object_at(rule, "includes");
  const Names caps = names_at(includes, "caps"), arches = names_at(includes, "arches");
  return (arches.empty() || has(arches, machine.name)) &&
         std::all_of(caps.begin(), caps.end(), [&](const auto& cap) { return has(capabilities, cap); }) &&
         (!includes.contains("minKernel") || is_at_least(machine, includes["minKernel"]));
}

// Refuses invalid profiles in Docker's words.
Result<void> check(const json& profile) {
  const auto refuse = [](const char* one, const char* other) {
    const std::string both = std::string{"'"} + one + "' and '" + other + "'";
    return Refusal{Errc::invalid, "both " + both + " are specified in the seccomp profile, use either '" + one +
                                      "' or '" + other + "'"};
  };
  if (!profile.value("architectures", json::array()).empty() && !profile.value("archMap", json::array()).empty())
    return refuse("architectures", "archMap");
  for (const json& rule : profile.value("syscalls", json::array())) {
    if (!rule.value("name", "").empty() && !names_at(rule, "names").empty()) return refuse("name", "names");
    for (const char* side : {"includes", "excludes"}) {
      const std::string kernel = object_at(rule, side).value("minKernel", "0.0");
      if (!Kernel{}.read(kernel)) return Refusal{Errc::invalid, "invalid kernel version: \"" + kernel + "\""};
    }
  }
  return {};
}

// If the list were empty, the runtime would allow only the native architecture, and kill programs of the others.
json architectures(const json& profile, const SeccompMachine& machine) {
  json out = profile.value("architectures", json::array());
  for (const json& entry : profile.value("archMap", json::array())) {
    if (entry.at("architecture") != machine.architecture) continue;
    out.push_back(machine.architecture);
    for (const auto& other : names_at(entry, "subArchitectures")) out.push_back(other);
    break;
  }
  return out;
}

json converted_rule(const json& rule) {
  json kept = {{"names", names_at(rule, "names")}, {"action", rule.at("action")}};
  if (const std::string name = rule.value("name", ""); !name.empty()) kept["names"] = {name};
  for (const char* key : {"args", "errnoRet"})
    if (rule.contains(key) && !rule[key].is_null()) kept[key] = rule[key];
  return kept;
}

json converted(const json& profile, const Names& capabilities, const SeccompMachine& machine) {
  const json no_rules = json::array();
  const json& rules = profile.contains("syscalls") ? profile.at("syscalls") : no_rules;
  const std::string action = profile.value("defaultAction", "");
  if (action.empty() && rules.empty()) return nullptr;
  json out = {{"defaultAction", action}, {"syscalls", json::array()}};
  for (const char* key : {"defaultErrnoRet", "flags"})
    if (profile.contains(key) && !profile[key].is_null()) out[key] = profile[key];
  if (json all = architectures(profile, machine); !all.empty()) out["architectures"] = std::move(all);
  for (const json& rule : rules)
    if (!is_excluded(rule, capabilities, machine) && is_included(rule, capabilities, machine))
      out["syscalls"].push_back(converted_rule(rule));
  return out;
}

SeccompMachine look_at_machine() {
#if defined(__x86_64__)
  SeccompMachine machine{"amd64", "SCMP_ARCH_X86_64"};
#elif defined(__aarch64__)
  SeccompMachine machine{"arm64", "SCMP_ARCH_AARCH64"};
#elif defined(__riscv) && __riscv_xlen == 64
  SeccompMachine machine{"riscv64", "SCMP_ARCH_RISCV64"};
#elif defined(__s390x__)
  SeccompMachine machine{"s390x", "SCMP_ARCH_S390X"};
#else
  SeccompMachine machine{"ppc64le", "SCMP_ARCH_PPC64LE"};
#endif
  struct utsname names = {};
  ::uname(&names);
  std::sscanf(names.release, "%d.%d", &machine.kernel_major, &machine.kernel_minor);
  return machine;
}

}  // namespace

const SeccompMachine& this_machine() {
  static const SeccompMachine machine = look_at_machine();
  return machine;
}

Result<json> seccomp_profile(const Privileges& privileges, const std::vector<std::string>& capabilities,
                             const SeccompMachine& machine) {
  if (privileges.seccomp_mode() == "unconfined") return json(nullptr);
  static const std::string kFailed = "decoding seccomp profile failed: ";
  const Refusal malformed = invalid(kFailed + "not a profile in Docker's JSON format");
  try {
    if (privileges.seccomp_mode() != "custom") return converted(default_seccomp_profile(), capabilities, machine);
    JsonFault fault;
    const auto profile = read_json(privileges.seccomp_profile(), {}, &fault);
    if (fault.kind == JsonFault::Kind::limit) return invalid(kFailed + profile.refusal().text);
    if (!profile) return malformed;
    if (auto fine = check(*profile); !fine) return fine.refusal();
    return converted(*profile, capabilities, machine);
  } catch (const json::exception&) {
    return malformed;
  }
}

}  // namespace skein
