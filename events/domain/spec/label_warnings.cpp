#include "events/domain/spec/label_warnings.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/nearest_word.h"
#include "events/domain/spec/dependency.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::service {
namespace {

constexpr std::string_view kOwnPrefix = "skein.";
constexpr std::string_view kAlsoOfContainers = "skein.failure-output";
constexpr std::size_t kLabelWarningsMax = 10;

using LabelList = google::protobuf::RepeatedPtrField<Label>;

const std::vector<std::string>& own_label_keys() {
  static const std::vector<std::string> kKeys{"skein.backup.skip",
                                              "skein.canary",
                                              "skein.canary.low-traffic",
                                              "skein.canary.max-errors",
                                              "skein.canary.max-slowdown",
                                              "skein.cron",
                                              "skein.depends-on",
                                              "skein.failover-after",
                                              "skein.failure-output",
                                              "skein.rebalance",
                                              "skein.volumes"};
  return kKeys;
}

bool is_own_label_key(const std::string& key) {
  return key.starts_with(route::kLabelPrefix) || std::ranges::count(own_label_keys(), key) > 0;
}

std::vector<std::string> changed_keys_with_prefix(const LabelList& present, const LabelList& wanted) {
  std::set<std::pair<std::string_view, std::string_view>> before;
  for (const Label& label : present) before.emplace(label.key(), label.value());
  std::vector<std::string> keys;
  for (const Label& label : wanted)
    if (lower_case(label.key().substr(0, kOwnPrefix.size())) == kOwnPrefix &&
        !before.contains({label.key(), label.value()}))
      keys.push_back(label.key());
  return keys;
}

// Empty: none.
std::string fault_of_service_label(const std::string& key, const ServiceSpec& spec) {
  if (!is_own_label_key(key)) return "is not known, and has no effect" + did_you_mean(key, own_label_keys());
  if (const auto schedule = key == "skein.cron" ? cron_of(spec) : std::nullopt; schedule && !schedule->next({}))
    return "names a date that does not exist, so the job never runs";
  const auto is_itself = [&spec, prefix = stack_prefix(spec)](const Dependency& other) {
    return prefix + other.name == spec.name() || other.name == spec.name();
  };
  if (key == "skein.depends-on" && std::ranges::any_of(dependencies(spec), is_itself))
    return "names this service, so its first task waits for itself";
  return {};
}

}  // namespace

std::vector<std::string> warnings_of_labels(const ServiceSpec& present, const ServiceSpec& wanted) {
  std::vector<std::string> warnings;
  const auto add = [&](const std::string& key, const std::string& fault) {
    if (!fault.empty()) warnings.push_back("label " + key + " of service " + wanted.name() + " " + fault);
    return warnings.size() < kLabelWarningsMax;
  };
  for (const std::string& key : changed_keys_with_prefix(present.labels(), wanted.labels()))
    if (!add(key, fault_of_service_label(key, wanted))) return warnings;
  for (const std::string& key :
       changed_keys_with_prefix(present.task().container().labels(), wanted.task().container().labels()))
    if (is_own_label_key(key) && key != kAlsoOfContainers &&
        !add(key, "is on the container, where it has no effect: use --label, or deploy.labels"))
      break;
  return warnings;
}

}  // namespace skein::service
