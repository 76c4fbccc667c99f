#include "runtime/containers/oci/seccomp_cache.h"

#include <cstring>
#include <nlohmann/json.hpp>
#include <utility>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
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

}  // namespace

std::string SeccompCache::apply(nlohmann::json& config, const std::string& runtime_version) const {
  const nlohmann::json& linux_part = config.at("linux");
  const auto profile = linux_part.find("seccomp");
  if (profile == linux_part.end() || has_seccomp_annotation(config)) return {};
  std::string key = runtime_version + profile->dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  const auto filters = filters_.get();
  const auto known = filters->find(key);
  if (known == filters->end()) return key.size() <= kCachedProfileBytesMax ? key : std::string{};
  config["annotations"]["run.oci.seccomp_bpf_data"] = known->second;
  return {};
}

void SeccompCache::learn(const std::string& key, const std::string& state_folder) {
  const std::string filter = key.empty() ? std::string{} : read_text(state_folder + "/seccomp.bpf");
  if (filter.empty() || filter.size() % sizeof(sock_filter) != 0) return;
  Filters filters = *filters_.get();
  if (filters.size() >= kCachedFiltersMax) filters.clear();
  filters[key] = base64(shortened_filter(filter));
  filters_.set(std::move(filters));
}

}  // namespace skein
