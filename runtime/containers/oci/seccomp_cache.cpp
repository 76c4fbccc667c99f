#include "runtime/containers/oci/seccomp_cache.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/oci/capabilities.h"
#include "runtime/containers/oci/seccomp.h"
#include "runtime/containers/oci/seccomp_filter.h"

namespace skein {
namespace {

constexpr const char* kFilterAnnotation = "run.oci.seccomp_bpf_data";
constexpr std::size_t kCachedFiltersMax = 16;
constexpr std::size_t kCachedProfileBytesMax = std::size_t{64} * 1024;

// With these, a user chooses the filter.
bool has_seccomp_annotation(const nlohmann::json& config) {
  const auto annotations = config.find("annotations");
  if (annotations == config.end()) return false;
  const auto& all = annotations->get_ref<const nlohmann::json::object_t&>();
  const auto first = all.lower_bound("run.oci.seccomp");
  return first != all.end() && first->first.starts_with("run.oci.seccomp");
}

// Empty: crun compiles it, or says what is wrong with it.
std::string encoded_filter(const nlohmann::json& profile) {
  const BpfProgram program = with_merged_ranges(compiled_seccomp_filter(profile));
  return base64({reinterpret_cast<const char*>(program.data()), program.size() * sizeof(sock_filter)});
}

// All that the filter depends on, apart from the machine.
std::string filter_key(const std::string& runtime_version, const Privileges& privileges,
                       const std::vector<std::string>& capabilities) {
  return fmt::format("{:?} {:?} {}\n{}", runtime_version, privileges.seccomp_mode(), fmt::join(capabilities, ","),
                     privileges.seccomp_profile());
}

}  // namespace

Result<std::string> SeccompCache::apply(const ContainerSpec& spec, const std::string& runtime_version,
                                        nlohmann::json& config) {
  nlohmann::json& linux_part = config.at("linux");
  if (!linux_part.contains("seccomp")) return std::string{};
  const auto capabilities = effective_capabilities({spec.cap_add().begin(), spec.cap_add().end()},
                                                   {spec.cap_drop().begin(), spec.cap_drop().end()});
  if (!capabilities) return capabilities.refusal();
  const Privileges& privileges = spec.privileges();
  const bool is_users = has_seccomp_annotation(config);
  const bool is_cached = privileges.seccomp_profile().size() <= kCachedProfileBytesMax && !is_users;
  const std::string key = is_cached ? filter_key(runtime_version, privileges, *capabilities) : std::string{};
  const auto filters = filters_.get();
  const auto known = filters->find(key);
  if (known != filters->end() && known->second.is_accepted) {
    config["annotations"][kFilterAnnotation] = known->second.encoded;
    return std::string{};
  }
  Result<nlohmann::json> profile = seccomp_profile(privileges, *capabilities);
  if (!profile) return profile.refusal();
  if (profile->is_null()) {
    linux_part.erase("seccomp");
    return std::string{};
  }
  linux_part["seccomp"] = *profile;
  if (is_users) return std::string{};
  const std::string encoded = known != filters->end() ? known->second.encoded : encoded_filter(*profile);
  if (encoded.empty()) return std::string{};
  config["annotations"][kFilterAnnotation] = encoded;
  if (is_cached && known == filters->end()) {
    Filters more = filters->size() < kCachedFiltersMax ? *filters : Filters{};
    more[key].encoded = encoded;
    filters_.set(std::move(more));
  }
  return profile->contains("flags") ? std::string{} : key;  // these are no part of the filter
}

void SeccompCache::learn(const std::string& key, const std::string& state_folder) {
  if (key.empty()) return;
  Filters filters = *filters_.get();
  const auto known = filters.find(key);
  if (known == filters.end() || known->second.encoded != base64(read_text(state_folder + "/seccomp.bpf"))) return;
  known->second.is_accepted = true;
  filters_.set(std::move(filters));
}

}  // namespace skein
