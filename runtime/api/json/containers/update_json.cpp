#include "runtime/api/json/containers/update_json.h"

#include <algorithm>
#include <array>

#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/unsupported.h"

namespace skein {
namespace {

using nlohmann::json;

// Fields of HostConfig that are stored among the run options.
constexpr std::array kKept{"CpuShares",  "CpuPeriod",         "CpuQuota",  "CpusetCpus",
                           "CpusetMems", "MemoryReservation", "MemorySwap"};

json limits_of(const StandaloneSpec& spec) {
  const Resources& limits = spec.common.spec().resources().limits();
  json out = {{"Memory", limits.memory_bytes()}, {"NanoCpus", limits.nano_cpus()}, {"PidsLimit", limits.pids()}};
  out["RestartPolicy"] = {{"Name", spec.restart.name}, {"MaximumRetryCount", spec.restart.tries_max}};
  const json& options = spec.options;
  for (const char* key : kKept)
    if (options.contains(key)) out[key] = options[key];
  return out;
}

Result<void> check_restart_policy(const StandaloneSpec& spec, const json& body) {
  const json policy = body.value("RestartPolicy", json::object());
  const std::string name = policy.is_object() ? policy.value("Name", json{}).dump() : "";
  if (!spec.auto_remove || name == "null" || name == R"("")" || name == R"("no")") return {};
  return Refusal{Errc::invalid, "Restart policy cannot be updated because AutoRemove is enabled for the container"};
}

// Refuses other fields by name, and says what to do instead.
Result<void> check_changeable(const json& body) {
  constexpr std::array kOthers{"Memory", "NanoCpus", "PidsLimit", "RestartPolicy"};
  for (const auto& [key, value] : body.items()) {
    const auto is_key = [&name = key](const char* each) { return name == each; };
    if (asks_for_nothing(value) || std::any_of(kKept.begin(), kKept.end(), is_key) ||
        std::any_of(kOthers.begin(), kOthers.end(), is_key))
      continue;
    return Refusal{Errc::invalid, key + " cannot be changed: it is set when a container is created"};
  }
  return {};
}

Result<void> check_memory(const json& before, const json& after) {
  const std::int64_t swap = before.value("MemorySwap", std::int64_t{0});
  const bool same_swap = after.value("MemorySwap", std::int64_t{0}) == swap;
  if (swap <= 0 || !same_swap || after.value("Memory", std::int64_t{0}) <= swap) return {};
  return Refusal{
      Errc::invalid,
      "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time"};
}

}  // namespace

Result<ContainerUpdate> updated_spec(const ContainerRecord& container, const json& body, const CgroupSupport& cgroups) {
  const json before = limits_of(*container.standalone);
  json wanted = before;
  for (const auto& [key, value] : body.items())
    if (!asks_for_nothing(value) || (key == "PidsLimit" && !value.is_null())) wanted[key] = value;
  const auto fail = [&](const Refusal& why) {
    return Refusal{why.code, "Cannot update container " + container.id + ": " + why.text};
  };
  if (auto fine = check_changeable(body); !fine) return fail(fine.refusal());
  if (auto fine = check_memory(before, wanted); !fine) return fail(fine.refusal());
  if (auto fine = check_restart_policy(*container.standalone, body); !fine) return fail(fine.refusal());
  wanted["AutoRemove"] = container.standalone->auto_remove;
  const json config = {{"HostConfig", wanted}};
  ReadFault fault;
  const StandaloneWanted read = standalone_from_json(JsonReader{config, "UpdateConfig", fault}, cgroups);
  if (auto fine = fault.result(); !fine) return fail(fine.refusal());
  ContainerUpdate out{*container.standalone, read.warnings};
  *out.spec.common.mutable_spec()->mutable_resources() = read.spec.common.spec().resources();
  out.spec.restart = read.spec.restart;
  json& options = out.spec.options;
  for (const char* key : kKept) {
    options.erase(key);
    if (read.spec.options.contains(key)) options[key] = read.spec.options[key];
  }
  if (const std::int64_t pids = out.spec.common.spec().resources().limits().pids();
      pids == 0 && before["PidsLimit"] != 0)
    options["PidsLimit"] = 0;  // shown as such: the limit has been removed
  else if (pids != 0)
    options.erase("PidsLimit");
  return out;
}

}  // namespace skein
