#include "runtime/containers/oci/seccomp_filter.h"

#include <linux/seccomp.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <set>
#include <stdexcept>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

constexpr std::uint32_t kCallNumbersEnd = 1024;  // higher ones are private to an architecture, or those of x32

// `errno_key`: where `from` has the number that the action returns.
std::optional<std::uint32_t> seccomp_action(const nlohmann::json& from, const char* key, const char* errno_key) {
  const auto number = from.value(errno_key, std::uint32_t{EPERM});
  const std::map<std::string, std::uint32_t> actions{
      {"SCMP_ACT_ALLOW", SCMP_ACT_ALLOW},         {"SCMP_ACT_LOG", SCMP_ACT_LOG},
      {"SCMP_ACT_ERRNO", SCMP_ACT_ERRNO(number)}, {"SCMP_ACT_TRACE", SCMP_ACT_TRACE(number)},
      {"SCMP_ACT_TRAP", SCMP_ACT_TRAP},           {"SCMP_ACT_KILL_PROCESS", SCMP_ACT_KILL_PROCESS},
      {"SCMP_ACT_KILL", SCMP_ACT_KILL},           {"SCMP_ACT_KILL_THREAD", SCMP_ACT_KILL_THREAD}};
  const auto found = actions.find(from.at(key).get<std::string>());
  return found == actions.end() ? std::nullopt : std::optional{found->second};
}

// Conditions hold together, unless two are about one argument: then each is a rule of its own.
std::vector<std::vector<scmp_arg_cmp>> seccomp_conditions(const nlohmann::json& rule) {
  static const std::map<std::string, scmp_compare> kOperators{{"SCMP_CMP_NE", SCMP_CMP_NE},
                                                              {"SCMP_CMP_LT", SCMP_CMP_LT},
                                                              {"SCMP_CMP_LE", SCMP_CMP_LE},
                                                              {"SCMP_CMP_EQ", SCMP_CMP_EQ},
                                                              {"SCMP_CMP_GE", SCMP_CMP_GE},
                                                              {"SCMP_CMP_GT", SCMP_CMP_GT},
                                                              {"SCMP_CMP_MASKED_EQ", SCMP_CMP_MASKED_EQ}};
  std::vector<scmp_arg_cmp> all;
  std::set<unsigned> indexes;
  for (const nlohmann::json& each : rule.value("args", nlohmann::json::array())) {
    all.push_back({each.at("index").get<unsigned>(), kOperators.at(each.at("op").get<std::string>()),
                   each.at("value").get<std::uint64_t>(), each.value("valueTwo", std::uint64_t{0})});
    indexes.insert(all.back().arg);
  }
  if (indexes.size() == all.size()) return {all};
  std::vector<std::vector<scmp_arg_cmp>> single;
  single.reserve(all.size());
  for (const scmp_arg_cmp& each : all) single.push_back({each});
  return single;
}

bool add_seccomp_rule(scmp_filter_ctx context, const nlohmann::json& rule, std::uint32_t otherwise) {
  const std::optional<std::uint32_t> action = seccomp_action(rule, "action", "errnoRet");
  if (!action || *action == otherwise) return action.has_value();
  for (const std::vector<scmp_arg_cmp>& conditions : seccomp_conditions(rule))
    for (const nlohmann::json& name : rule.at("names"))
      if (const int call = ::seccomp_syscall_resolve_name(name.get<std::string>().c_str());
          call != __NR_SCMP_ERROR &&
          ::seccomp_rule_add_array(context, *action, call, static_cast<unsigned>(conditions.size()),
                                   conditions.data()) != 0)
        return false;
  return true;
}

// Instructions that fall through, except for the newer calls of this architecture.
BpfProgram newer_calls_stub(const nlohmann::json& profile, std::uint32_t architecture) {
  std::uint32_t newest = 0;
  for (const nlohmann::json& rule : profile.at("syscalls"))
    for (const nlohmann::json& name : rule.at("names")) {
      const int call = ::seccomp_syscall_resolve_name_arch(architecture, name.get<std::string>().c_str());
      if (call >= 0 && std::cmp_less(call, kCallNumbersEnd))
        newest = std::max(newest, static_cast<std::uint32_t>(call));
    }
  if (newest == 0) return {};
  return {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, arch)},
          {BPF_JMP | BPF_JEQ | BPF_K, 0, 4, architecture},
          {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
          {BPF_JMP | BPF_JGT | BPF_K, 0, 2, newest},
          {BPF_JMP | BPF_JGE | BPF_K, 1, 0, kCallNumbersEnd},
          {BPF_RET | BPF_K, 0, 0, SCMP_ACT_ERRNO(ENOSYS)}};
}

BpfProgram exported_filter(scmp_filter_ctx context) {
  const UniqueFd file{::memfd_create("seccomp", MFD_CLOEXEC)};
  if (!file || ::seccomp_export_bpf(context, file.get()) != 0 || ::lseek(file.get(), 0, SEEK_SET) != 0) return {};
  const std::string bytes = read_all(file.get()).value_or("");
  BpfProgram program(bytes.size() / sizeof(sock_filter));
  std::ranges::copy(bytes | std::views::take(program.size() * sizeof(sock_filter)),
                    reinterpret_cast<char*>(program.data()));
  return program;
}

BpfProgram compile_profile(const nlohmann::json& profile) {
  constexpr std::size_t kPrefixSize = std::string_view{"SCMP_ARCH_"}.size();
  const std::optional<std::uint32_t> otherwise = seccomp_action(profile, "defaultAction", "defaultErrnoRet");
  if (!otherwise) return {};
  const std::unique_ptr<void, void (*)(void*)> context{::seccomp_init(*otherwise), ::seccomp_release};
  std::set<std::uint32_t> architectures{::seccomp_arch_native()};
  for (const std::string& name : profile.value("architectures", std::vector<std::string>{})) {
    const std::uint32_t architecture = ::seccomp_arch_resolve_name(lower_case(name.substr(kPrefixSize)).c_str());
    if (architectures.insert(architecture).second && ::seccomp_arch_add(context.get(), architecture) != 0) return {};
  }
  for (const nlohmann::json& rule : profile.at("syscalls"))
    if (!add_seccomp_rule(context.get(), rule, *otherwise)) return {};
  const BpfProgram rules = exported_filter(context.get());
  const bool is_permissive = *otherwise == SCMP_ACT_ALLOW || *otherwise == SCMP_ACT_LOG ||
                             (*otherwise & SECCOMP_RET_ACTION_FULL) == SECCOMP_RET_TRACE;
  BpfProgram program;
  if (!rules.empty() && !is_permissive)
    for (const std::uint32_t each : architectures) program.append_range(newer_calls_stub(profile, each));
  program.append_range(rules);
  return program;
}

}  // namespace

BpfProgram compiled_seccomp_filter(const nlohmann::json& profile) {
  try {
    return compile_profile(profile);
  } catch (const nlohmann::json::exception&) {
    return {};
  } catch (const std::out_of_range&) {  // an unknown operator or architecture
    return {};
  }
}

}  // namespace skein
