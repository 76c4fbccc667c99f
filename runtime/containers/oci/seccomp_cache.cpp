#include "runtime/containers/oci/seccomp_cache.h"

#include <fmt/format.h>

#include <cstring>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/oci/capabilities.h"
#include "runtime/containers/oci/seccomp.h"
#include "runtime/containers/oci/seccomp_ranges.h"

namespace skein {
namespace {

constexpr std::size_t kCachedFiltersMax = 16;
constexpr std::size_t kCachedProfileBytesMax = std::size_t{64} * 1024;

// With these, a user decides what crun leaves in its folder. No other container may get that.
bool has_seccomp_annotation(const nlohmann::json& config) {
  const auto annotations = config.find("annotations");
  if (annotations == config.end()) return false;
  const auto& all = annotations->get_ref<const nlohmann::json::object_t&>();
  const auto first = all.lower_bound("run.oci.seccomp");
  return first != all.end() && first->first.starts_with("run.oci.seccomp");
}

std::string shortened_filter(std::string bytes) {
  BpfProgram program(bytes.size() / sizeof(sock_filter));
  std::memcpy(program.data(), bytes.data(), bytes.size());
  program = with_merged_ranges(program);
  bytes.resize(program.size() * sizeof(sock_filter));
  std::memcpy(bytes.data(), program.data(), bytes.size());
  return bytes;
}

// All that the filter depends on, apart from the machine.
std::string filter_key(const std::string& runtime_version, const Privileges& privileges,
                       const std::vector<std::string>& capabilities) {
  return fmt::format("{:?} {:?} {}\n{}", runtime_version, privileges.seccomp_mode(), fmt::join(capabilities, ","),
                     privileges.seccomp_profile());
}

}  // namespace

Result<std::string> SeccompCache::apply(const ContainerSpec& spec, const std::string& runtime_version,
                                        nlohmann::json& config) const {
  nlohmann::json& linux_part = config.at("linux");
  if (!linux_part.contains("seccomp")) return std::string{};
  const auto capabilities = effective_capabilities({spec.cap_add().begin(), spec.cap_add().end()},
                                                   {spec.cap_drop().begin(), spec.cap_drop().end()});
  if (!capabilities) return capabilities.refusal();
  const Privileges& privileges = spec.privileges();
  const bool is_cached =
      privileges.seccomp_profile().size() <= kCachedProfileBytesMax && !has_seccomp_annotation(config);
  const std::string key = is_cached ? filter_key(runtime_version, privileges, *capabilities) : std::string{};
  const auto filters = filters_.get();
  const auto known = filters->find(key);
  if (known != filters->end()) {
    config["annotations"]["run.oci.seccomp_bpf_data"] = known->second.encoded;
    if (known->second.is_accepted) return std::string{};
  }
  Result<nlohmann::json> profile = seccomp_profile(privileges, *capabilities);
  if (!profile) return profile.refusal();
  if (profile->is_null()) {
    linux_part.erase("seccomp");
    return std::string{};
  }
  const bool stays = known != filters->end() && profile->contains("flags");  // these are no part of the filter
  linux_part["seccomp"] = *std::move(profile);
  return stays ? std::string{} : key;
}

void SeccompCache::learn(const std::string& key, const std::string& state_folder) {
  const std::string used = key.empty() ? std::string{} : read_text(state_folder + "/seccomp.bpf");
  if (used.empty() || used.size() % sizeof(sock_filter) != 0) return;
  Filters filters = *filters_.get();
  if (const auto known = filters.find(key); known != filters.end()) {
    // Only a shortened filter can be told from one that crun has compiled again.
    if (!known->second.is_shortened || known->second.encoded != base64(used)) return;
    known->second.is_accepted = true;
  } else {
    if (filters.size() >= kCachedFiltersMax) filters.clear();
    const std::string shortened = shortened_filter(used);
    filters[key] = {.encoded = base64(shortened), .is_shortened = shortened != used};
  }
  filters_.set(std::move(filters));
}

}  // namespace skein
